import { assert, assertEquals } from "@std/assert";
import { Inbox, InboxPool } from "../../../lib/base/util/inbox.ts";

const bytes = (length: number) => new Uint8Array(length);
const turn = () => new Promise((resolve) => setTimeout(resolve, 0));

Deno.test("inbox: processes messages one at a time, in order", async () => {
  const inbox = new Inbox({ messages: 10, bytes: 1000 });
  const log: string[] = [];
  const steps: (() => void)[] = [];
  const done = inbox.consume(async (message) => {
    log.push(`begin ${message.length}`);
    await new Promise<void>((resolve) => steps.push(resolve));
    log.push(`end ${message.length}`);
  });
  for (const length of [1, 2]) assert(inbox.put(bytes(length)));
  await turn();
  assertEquals(log, ["begin 1"]);
  steps.shift()!();
  await turn();
  assertEquals(log, ["begin 1", "end 1", "begin 2"]);
  inbox.close();
  steps.shift()!();
  await done;
  assertEquals(log.at(-1), "end 2");
});

Deno.test("inbox: limits message count and bytes, including the message in progress", async () => {
  const inbox = new Inbox({ messages: 3, bytes: 100 });
  let finish = () => {};
  const done = inbox.consume(() => new Promise<void>((resolve) => finish = resolve));
  assert(inbox.put(bytes(60)));
  await turn();
  assert(!inbox.put(bytes(41)));
  assert(inbox.put(bytes(40)));
  assert(inbox.put(bytes(0)));
  assert(!inbox.put(bytes(0)));
  finish();
  await turn();
  assert(inbox.put(bytes(60)));
  inbox.close();
  finish();
  await done;
});

Deno.test("inbox: releases a message's bytes even if its buffer was transferred", async () => {
  const inbox = new Inbox({ messages: 3, bytes: 100 });
  const detach = (message: Uint8Array) => (message.buffer as ArrayBuffer).transfer();
  const done = inbox.consume((message) => Promise.resolve(void detach(message)));
  for (let i = 0; i < 5; i++) {
    assert(inbox.put(bytes(60)), `message ${i}`);
    await turn();
  }
  inbox.close();
  await done;
});

Deno.test("inbox: accepts a single message over the byte limit", () => {
  assert(new Inbox({ messages: 3, bytes: 100 }).put(bytes(101)));
});

Deno.test("inbox: closing drops queued messages and ends an idle consumer", async () => {
  const inbox = new Inbox({ messages: 3, bytes: 100 });
  const processed: number[] = [];
  const done = inbox.consume((message) => Promise.resolve(void processed.push(message.length)));
  await turn();
  inbox.put(bytes(1));
  inbox.close();
  await done;
  assertEquals(processed, []);
  assert(inbox.put(bytes(1)), "a put after closing is not an overflow");
});

Deno.test("inbox pool: evicts the fullest inbox when the shared limit is exceeded", async () => {
  const pool = new InboxPool(100);
  const evicted: string[] = [];
  const open = (name: string) => pool.open({ messages: 10, bytes: 90 }, () => evicted.push(name));
  const [much, little, last] = [open("much"), open("little"), open("last")];
  for (let i = 0; i < 3; i++) assert(much.put(bytes(20)));
  assert(little.put(bytes(30)));
  assertEquals([pool.bytes, evicted], [90, []]);
  assert(last.put(bytes(15)));
  assertEquals([pool.bytes, evicted], [45, ["much"]]);
  assert(much.put(bytes(80)), "a closed inbox discards the message");
  assertEquals([pool.bytes, much.closed], [45, true]);
  const processed: number[] = [];
  const done = little.consume((message) => Promise.resolve(void processed.push(message.length)));
  await turn();
  assertEquals([pool.bytes, processed], [15, [30]]);
  little.close();
  last.close();
  await done;
  assertEquals([pool.bytes, evicted], [0, ["much"]]);
});

Deno.test("inbox pool: counts a message until its processing finishes", async () => {
  const pool = new InboxPool(100);
  let finish = () => {};
  const inbox = pool.open({ messages: 10, bytes: 100 }, () => {});
  const done = inbox.consume(() => new Promise<void>((resolve) => finish = resolve));
  for (let i = 0; i < 2; i++) inbox.put(bytes(10));
  await turn();
  inbox.close();
  assertEquals(pool.bytes, 10);
  finish();
  await done;
  assertEquals(pool.bytes, 0);
});
