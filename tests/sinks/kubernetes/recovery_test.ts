import { assertEquals } from "@std/assert";
import { Outages, RecoveryDelays } from "../../../lib/sinks/kubernetes/recovery.ts";
import { entry, indexOf, planOf, stored } from "./objects.ts";

Deno.test("recovery: it follows an outage of any length, and no other connection", () => {
  const outages = new Outages();
  assertEquals(outages.connecting(0), undefined);
  for (let now = 0; now < 900_000; now += 15_000) {
    outages.failed(now, false);
    assertEquals(outages.connecting(now), { start: now, end: now + 60_000 });
  }
  assertEquals(outages.connecting(2_000_000).start, 885_000);
});

Deno.test("recovery: one ends within five minutes on a link that keeps failing", () => {
  const outages = new Outages();
  const seconds = Array.from({ length: 9 }, (_, at) => {
    outages.failed(at * 40_000, true);
    const { start, end } = outages.connecting(at * 40_000);
    return (end - start) / 1000;
  });
  assertEquals(seconds, [60, 60, 60, 60, 60, 60, 60, 20, 60]);
});

Deno.test("recovery: a move to another namespace waits, and a rename does not", () => {
  const live = [stored(entry("shop/a"))];
  const codeOf = (name) => {
    const { hosts, writes } = planOf([entry(name, { hosts: ["a.example.org"] })], live);
    const delays = new RecoveryDelays(indexOf(live), "edge");
    delays.follow(hosts, Date.parse("2026-01-02"));
    return delays.causeOf(writes[0])?.code;
  };
  assertEquals([codeOf("depot/a"), codeOf("shop/b")], ["deferred", undefined]);
});
