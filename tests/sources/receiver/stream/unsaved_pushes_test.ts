import { assertEquals } from "@std/assert";
import { RetryBackoff } from "../../../../lib/base/util/pace.ts";
import { UnsavedPushes } from "../../../../lib/sources/receiver/stream/unsaved_pushes.ts";
import { FakeClock } from "../../../core/net/fakes.ts";

function start(retries = new RetryBackoff({ initial: 1000, max: 8000 })) {
  const clock = new FakeClock();
  const controller = new AbortController();
  const ended: string[] = [];
  const end = (reason: string) => void ended.push(reason);
  const unsaved = new UnsavedPushes({ clock, retries, signal: controller.signal, end });
  return { clock, over: controller, ended, unsaved };
}

Deno.test("unsaved pushes: ends the stream once, after a delay, with the first reason", async () => {
  const { clock, ended, unsaved } = start();
  unsaved.add("A", "no space");
  unsaved.add("A", "still none");
  unsaved.add("B", "none either");
  await clock.pass(999);
  assertEquals(ended, []);
  await clock.pass(60_000);
  assertEquals(ended, ["reconnect and resend: no space"]);
});

Deno.test("unsaved pushes: keeps the stream only if every collection is saved later", async () => {
  const { clock, ended, unsaved } = start();
  unsaved.add("A", "no space");
  unsaved.add("B", "no space");
  unsaved.delete("B");
  unsaved.delete("A");
  await clock.pass(60_000);
  assertEquals(ended, []);
  unsaved.add("A", "no space");
  unsaved.delete("B"); // A is still unsaved.
  await clock.pass(60_000);
  assertEquals(ended.length, 1);
});

Deno.test("unsaved pushes: does not end a stream that has already ended", async () => {
  const { clock, over: controller, ended, unsaved } = start();
  unsaved.add("A", "no space");
  controller.abort();
  await clock.pass(60_000);
  assertEquals(ended, []);
});
