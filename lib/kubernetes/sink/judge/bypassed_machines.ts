/**
 * While the machines get all traffic, someone else's route reaches them only as heavy endpoints of
 * the Kubernetes Service. A subset or a DestinationRule for the Service can defeat that. No I/O.
 */
import { fullHost } from "../../../base/model/full_host.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import type { MoveAdvice } from "../../../base/model/service_clash.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { allPoliciesAt, encrypts, type Fields } from "../../../core/safety/rule_policies.ts";
import { RULE } from "../../../core/safety/stages/objects.ts";
import { whose } from "../findings.ts";
import { outlineOfEntry, outlineOfLive } from "../keys/outlines.ts";
import { liveRulesFor } from "../keys/tls_threats.ts";
import type { LiveObject } from "../live/objects.ts";
import type { PlanInput } from "../plan/plan.ts";
import { policyMissesMachines, subsetMissesMachines } from "./move_findings.ts";

/** `routes` are other people's VirtualServices that lead to `host`, which is that of `entry`. */
export function findBypass(
  { entry, host, share }: {
    readonly entry: Resource;
    readonly host: string;
    readonly share: number;
  },
  routes: readonly LiveObject[],
  input: Pick<PlanInput, "objects" | "clusterDomain">,
): MoveAdvice | undefined {
  const isHost = (one: string, { name }: LiveObject): boolean =>
    fullHost(one, namespaceOf(name), input.clusterDomain) === host;
  // A route for the host itself competes with the service's own, and has a warning for that.
  const applied = routes
    .filter((route) => route.isForGateways || route.ruledHosts?.some((one) => !isHost(one, route)));
  if (applied.length === 0) return undefined;
  const nameOf = (route: LiveObject): string => `${route.name} ${whose(route)}`;
  const rules = liveRulesFor(RULE, namespaceOf(entry.name), host, input);
  const subsets = rules.flatMap((rule) => outlineOfLive(rule).subsets);
  for (const route of applied) {
    const missed = route.routedSubsets?.find((to) =>
      isHost(to.host, route) &&
      !subsets.some((one) => one.name === to.subset && selects(one, entry))
    );
    if (missed !== undefined) return subsetMissesMachines(nameOf(route), missed.subset);
  }
  for (const rule of rules) {
    const field = outlineOfEntry(entry).ports
      .flatMap((port) => allPoliciesAt(outlineOfLive(rule), port))
      // Above 0, the machines stand in only while there is no pod to prefer.
      .map((policy) => encrypts(policy) ? "tls" : share === 0 && fieldAgainstWeights(policy))
      .find(Boolean);
    if (field) return policyMissesMachines(nameOf(applied[0]!), rule.name, field);
  }
  return undefined;
}

function selects({ labels = {} }: Fields, entry: Resource): boolean {
  return decodeEntry(entry)!.entry.endpoints.some((one) => hasLabels(one, labels as StringMap));
}

/** With outlier detection, Istio prefers the caller's locality, where the pods are. */
function fieldAgainstWeights({ loadBalancer, outlierDetection }: Fields): string | undefined {
  const { simple, localityLbSetting } = isMapping(loadBalancer) ? loadBalancer : {};
  if (simple === "RANDOM" || simple === "PASSTHROUGH") return `loadBalancer.simple: ${simple}`;
  const ignoresLocality = isMapping(localityLbSetting) && localityLbSetting.enabled === false;
  return outlierDetection && !ignoresLocality ? "outlierDetection" : undefined;
}
