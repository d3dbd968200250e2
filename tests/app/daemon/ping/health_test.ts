import { assertEquals } from "@std/assert";
import type { Delivered } from "../../../../lib/app/daemon/ping/destination.ts";
import { healthSteps } from "../../../../lib/app/daemon/ping/health.ts";
import type { EndpointReport } from "../../../../lib/app/daemon/ping/report.ts";

/** Returns the verdicts on a service whose endpoints all accept the connections of `ping`. */
function verdictsOn(...unhealthy: boolean[]): string[] {
  const endpoints = unhealthy.map((isUnhealthy) => ({ isUnhealthy, origin: { members: [] } }));
  const tested = unhealthy.map(() => ({ status: "ok" }) as EndpointReport);
  const delivered = { endpoints, origins: [] } as unknown as Delivered;
  return healthSteps("shop/orders", delivered, tested).map(({ status }) => status);
}

Deno.test("ping: the step `health` fails only if every backend fails its check", () => {
  assertEquals(verdictsOn(true, true), ["failed"]);
  assertEquals(verdictsOn(true, false), []);
  assertEquals(verdictsOn(false, false), []);
});
