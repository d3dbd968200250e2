/**
 * A policy that has lost its name normally takes over when its rival goes, also while another of its
 * source's policies is blocked, because a workload without any `ALLOW` policy is open to everyone. If
 * the source has another one for these workloads, it would only add to that. Does no I/O.
 * https://istio.io/latest/docs/concepts/security/#implicit-enablement
 */
import { hasLabels } from "../model/in_service.ts";
import { namespaceOf, type Resource } from "../model/resource.ts";
import { decodeObject } from "../snapshot/decode_object.ts";
import type { StringMap } from "../wire/messages.ts";

export const AUTHORIZATION_POLICY = "AuthorizationPolicy";

interface PolicySpec {
  readonly action?: string;
  readonly selector?: { readonly matchLabels?: StringMap };
  readonly targetRef?: object;
  readonly targetRefs?: readonly object[];
}

/** Whether a policy is an `ALLOW` policy, all of whose workloads have one among `served` already. */
export function onlyWidens(policy: Resource, served: readonly Resource[]): boolean {
  const labels = allowedWorkloadsOf(policy);
  if (labels === undefined) return false;
  return served.filter(({ name }) => namespaceOf(name) === namespaceOf(policy.name))
    .map(allowedWorkloadsOf)
    .some((selector) => selector !== undefined && hasLabels({ labels }, selector));
}

/** Returns the selector of an `ALLOW` policy that is enforced, and applies to workloads by label. */
function allowedWorkloadsOf(policy: Resource): StringMap | undefined {
  const { spec, annotations } = decodeObject(AUTHORIZATION_POLICY, policy);
  const { action = "ALLOW", selector, targetRef, targetRefs = [] }: PolicySpec = spec;
  if (action !== "ALLOW" || "istio.io/dry-run" in annotations) return undefined;
  return targetRef || targetRefs.length > 0 ? undefined : selector?.matchLabels ?? {};
}
