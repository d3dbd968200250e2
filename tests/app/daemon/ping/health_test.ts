import { assertEquals } from "@std/assert";
import type { Delivered } from "../../../../lib/app/daemon/ping/destination.ts";
import { healthSteps, withCheckedCause } from "../../../../lib/app/daemon/ping/health.ts";
import type { EndpointReport } from "../../../../lib/app/daemon/ping/report.ts";
import { failure } from "../../../../lib/app/daemon/ping/verdicts.ts";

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

Deno.test("ping: a silent backend is dead if its connected site finds it unhealthy too", () => {
  const causeOf = (address: string, isConnected: boolean) => {
    const problems = [{ subject: "shop/orders", unhealthy: ["192.0.2.1"] }];
    const origin = { name: "fra", members: [{ isConnected, problems }] };
    return withCheckedCause("shop/orders", { address, origin }, failure("noRoute", "")).cause;
  };
  assertEquals(
    [causeOf("192.0.2.1", true), causeOf("192.0.2.2", true), causeOf("192.0.2.1", false)],
    ["deadBackend", "noRoute", "noRoute"],
  );
});
