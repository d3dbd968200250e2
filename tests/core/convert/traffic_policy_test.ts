import { assertEquals } from "@std/assert";
import { toTrafficPolicy } from "../../../lib/core/convert/traffic_policy.ts";
import { service } from "./service.ts";

/** Returns where `tls` goes beside a field that Istio has only for a whole host. */
function scopeOfTls(host: string): string[] {
  const tls = { mode: "SIMPLE", sni: "api.pay.test", insecureSkipVerify: false } as const;
  const input = service({ hosts: [host], tls, trafficPolicy: { retryBudget: { percent: 10 } } });
  const policy = toTrafficPolicy(input, input.endpoints, host)!;
  const ports = (policy.portLevelSettings ?? []).filter((one) => one.tls !== undefined);
  return [...policy.tls ? ["host"] : [], ...ports.map(({ port }) => `port ${port!.number}`)];
}

// A wildcard's rule also covers other services, whose callers may encrypt for themselves.
Deno.test("traffic policy: `tls` is never set for the whole of a wildcard host", () => {
  assertEquals(scopeOfTls("api.pay.test"), ["host"]);
  assertEquals(scopeOfTls("*.pay.test"), ["port 80"]);
});
