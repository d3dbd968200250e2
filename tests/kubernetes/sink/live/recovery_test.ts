import { assertEquals } from "@std/assert";
import { Outages } from "../../../../lib/kubernetes/sink/live/recovery.ts";
import { RecoveryDelays } from "../../../../lib/kubernetes/sink/order/recovery_delays.ts";
import { entry, indexOf, planOf, stored } from "../objects.ts";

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

Deno.test("recovery: only a working service waits to move to another namespace", () => {
  const codeOf = (name, servedSpec = {}) => {
    const live = [stored(entry("shop/a", servedSpec))];
    const plan = planOf([entry(name, { hosts: ["a.example.org"] })], live);
    const delays = new RecoveryDelays(indexOf(live), "edge");
    delays.follow(plan, new Map());
    return delays.causeOf(plan.writes[0])?.code;
  };
  assertEquals(codeOf("depot/a"), "deferred");
  assertEquals(codeOf("shop/b"), undefined);
  assertEquals(codeOf("depot/a", { endpoints: [] }), undefined);
  assertEquals(codeOf("depot/a", { resolution: "DNS" }), undefined);
});
