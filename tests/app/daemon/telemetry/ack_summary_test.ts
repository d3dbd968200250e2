import { assertEquals } from "@std/assert";
import { type AckCounts, summariseAcks } from "../../../../lib/app/daemon/telemetry/ack_summary.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { ack, nack, peer, push } from "./session_events.ts";

const CHANGE = { bytes: 1, change: true } as const;

function setup() {
  const summaries: AckCounts[] = [];
  const clock = new FakeClock();
  const observer = summariseAcks((summary) => void summaries.push(summary), { clock });
  return { summaries, clock, observer };
}

Deno.test("ack summary: reports once all peers respond, with the slowest time", async () => {
  const { summaries, clock, observer } = setup();
  for (const key of [1, 2, 3]) observer.sent(peer(key), push("a"), CHANGE);
  observer.event(peer(1), ack("a"), 10);
  observer.event(peer(3), nack("a"), 40);
  await clock.advance(1000);
  assertEquals(summaries, []);
  observer.event(peer(2), ack("a"), 20);
  await clock.advance(100);
  assertEquals(summaries, [{ acks: 2, nacks: 1, lost: 0, waiting: 0, late: false, slowest: 40 }]);
});

Deno.test("ack summary: combines consecutive pushes into one summary", async () => {
  const { summaries, clock, observer } = setup();
  for (const key of [1, 2, 3]) {
    observer.sent(peer(key), push("a"), CHANGE);
    observer.event(peer(key), ack("a"), key);
    await clock.advance(10);
  }
  await clock.advance(100);
  assertEquals(summaries, [{ acks: 3, nacks: 0, lost: 0, waiting: 0, late: false, slowest: 3 }]);
});

Deno.test("ack summary: ignores initial responses to subscriptions", async () => {
  const { summaries, clock, observer } = setup();
  observer.sent(peer(1), push("a"), { bytes: 1, change: false });
  observer.event(peer(1), ack("a"));
  await clock.advance(60_000);
  assertEquals(summaries, []);
});

Deno.test("ack summary: does not wait for a disconnected peer", async () => {
  const { summaries, clock, observer } = setup();
  observer.sent(peer(1), push("a"), CHANGE);
  observer.sent(peer(2), push("a"), CHANGE);
  observer.sent(peer(2), push("b"), CHANGE);
  observer.event(peer(1), ack("a"), 5);
  observer.closed(peer(2));
  observer.closed(peer(1));
  await clock.advance(20_000);
  assertEquals(summaries, [{ acks: 1, nacks: 0, lost: 2, waiting: 0, late: false, slowest: 5 }]);
});

Deno.test("ack summary: reports a silent peer after 10 s and again when it disconnects", async () => {
  const { summaries, clock, observer } = setup();
  observer.sent(peer(1), push("a"), CHANGE);
  observer.sent(peer(2), push("a"), CHANGE);
  observer.event(peer(1), ack("a"), 5);
  await clock.advance(9_900);
  assertEquals(summaries, []);
  await clock.advance(200);
  assertEquals(summaries, [{ acks: 1, nacks: 0, lost: 0, waiting: 1, late: false, slowest: 5 }]);
  await clock.advance(60_000);
  assertEquals(summaries.length, 1);
  observer.closed(peer(2));
  assertEquals(summaries.slice(1), [{
    acks: 0,
    nacks: 0,
    lost: 1,
    waiting: 0,
    late: true,
    slowest: 0,
  }]);
});

Deno.test("ack summary: a silent peer does not delay later summaries", async () => {
  const { summaries, clock, observer } = setup();
  observer.sent(peer(1), push("a"), CHANGE);
  await clock.advance(11_000);
  assertEquals(summaries.map(({ waiting }) => waiting), [1]);
  for (let i = 0; i < 3; i++) {
    observer.sent(peer(2), push("a"), CHANGE);
    observer.event(peer(2), ack("a"), 7);
    await clock.advance(100);
  }
  assertEquals(summaries.slice(1).map(({ acks, waiting }) => [acks, waiting]), [
    [1, 0],
    [1, 0],
    [1, 0],
  ]);
});

Deno.test("ack summary: under continuous changes, counts only overdue peers as waiting", async () => {
  const { summaries, clock, observer } = setup();
  observer.sent(peer(1), push("a"), CHANGE); // never responds
  for (let i = 0; i < 300; i++) {
    observer.sent(peer(2 + (i % 2)), push("a"), CHANGE);
    await clock.advance(50);
    observer.event(peer(2 + ((i + 1) % 2)), ack("a"), 50);
  }
  assertEquals(summaries.map(({ waiting }) => waiting), [1]);
});

Deno.test("ack summary: reports nothing after disposal", async () => {
  const { summaries, clock, observer } = setup();
  observer.sent(peer(1), push("a"), CHANGE);
  observer[Symbol.dispose]();
  await clock.advance(20_000);
  assertEquals([summaries, clock.sleeping], [[], 0]);
});
