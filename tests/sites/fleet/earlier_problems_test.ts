/** The messages here are those that 0.7.0 writes. */
import { assertEquals, assertStrictEquals } from "@std/assert";
import type { SiteProblem } from "../../../lib/base/model/fleet.ts";
import { SERVICE_CLASH_REMEDY } from "../../../lib/base/model/service_clash.ts";
import { withTrueCauses } from "../../../lib/sites/fleet/earlier_problems.ts";

const HOST = "cart.shop.svc.cluster.local";

function blocked(kind: string, reason: string, remedy = "`pinnace grant fra`"): SiteProblem {
  const message = `blocked (rejected): ${reason}`;
  return { kind: "blocked", severity: "error", subject: `${kind} shop/cart`, message, remedy };
}

const RULE = blocked("DestinationRule", `the source serves no entry for its host ${HOST}`);

Deno.test("earlier problems: the cause of the entry comes first, and its rule waits for it", () => {
  const entry = blocked("ServiceEntry", "exceeded quota", "raise the quota");
  assertEquals(withTrueCauses([RULE, entry]), [
    entry,
    { ...RULE, message: "waits for ServiceEntry shop/cart", remedy: "raise the quota" },
  ]);
  assertStrictEquals(withTrueCauses([RULE])[0], RULE);
});

Deno.test("earlier problems: a clash with a Kubernetes Service gets no grant", () => {
  const clash = `its host ${HOST} belongs to a Kubernetes Service`;
  const problems = ["VirtualService", "ServiceEntry"].map((kind) => blocked(kind, clash));
  const remedies = withTrueCauses(problems).map(({ remedy }) => remedy);
  assertEquals(remedies, [SERVICE_CLASH_REMEDY, SERVICE_CLASH_REMEDY]);
});
