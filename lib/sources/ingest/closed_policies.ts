/**
 * If two sources send an `ALLOW` policy with the same name, the loser's policy takes over when the
 * winner's is removed. It takes over even while another policy of its source is blocked, because a
 * workload without any `ALLOW` policy is open to everyone. But if the blocked policy is a `DENY`
 * policy, the `ALLOW` policy alone would admit callers that the source denies. In that case, this
 * file _closes_ the `ALLOW` policy: it removes the rules, so that the policy admits nobody.
 * https://istio.io/latest/docs/concepts/security/#implicit-enablement
 */
import { keyOf } from "../../base/model/blocks.ts";
import { AUTHORIZATION_POLICY } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { Dependences, isPolicy } from "../../core/safety/dependence.ts";
import { referencesOfResource } from "../../core/safety/references.ts";
import type { KeptObject, ResourceChange } from "../../core/safety/resolve/resolve_set.ts";
import { encode } from "../../core/safety/stages/encode.ts";
import type { SpecByKind } from "../../base/wire/istio.ts";

type PolicySpec = SpecByKind[typeof AUTHORIZATION_POLICY];

const CLOSED = "this policy is served without its rules meanwhile, and admits nobody";

/**
 * Gives a closed version in `kept` to those of the `entering` policies that need one, and returns
 * their keys. The block of a policy that is served closed says so.
 */
export function closePolicies(
  changes: readonly ResourceChange[],
  kept: Map<string, KeptObject>,
  entering: readonly string[],
): Set<string> {
  const closed = new Set<string>();
  const candidates = new Set(entering);
  const waiting = changes.filter((one) => kept.has(keyOf(one)));
  for (const [key, policy] of findRestrictedPolicies(waiting)) {
    const { block, served } = kept.get(key)!;
    const version = withoutRules(policy);
    if (candidates.has(key)) {
      kept.set(key, { block, served: version });
      closed.add(key);
    } else if (served?.version === version.version) {
      kept.set(key, { served, block: { ...block, reason: `${block.reason}; ${CLOSED}` } });
    }
  }
  return closed;
}

/** Returns, by key, the `ALLOW` policies among `waiting` that another of them would restrict. */
function findRestrictedPolicies(waiting: readonly ResourceChange[]): Map<string, Resource> {
  const policies = waiting.filter(isPolicy).flatMap(({ kind, name, desired }) =>
    desired
      ? [{ kind, name, desired, before: undefined, after: referencesOfResource(kind, desired) }]
      : []
  );
  const dependences = new Dependences(policies);
  const restricted = policies.filter((one) => mayDeny(one.kind, one.desired))
    .flatMap((one) => [...dependences.dependentsOf(one)])
    .filter((one) => actionOf(one.kind, one.desired) === "ALLOW");
  return new Map(restricted.map((one) => [keyOf(one), one.desired]));
}

function withoutRules(policy: Resource): Resource {
  const decoded = decodeObject(AUTHORIZATION_POLICY, policy);
  const origin = { ...decoded, resource: policy, spec: decoded.spec as PolicySpec };
  return encode(AUTHORIZATION_POLICY, origin, { ...origin.spec, rules: [] }).resource;
}

/** Whether a policy can turn away a caller that an `ALLOW` policy admits. */
function mayDeny(kind: string, policy: Resource): boolean {
  const action = actionOf(kind, policy);
  return action !== "ALLOW" && action !== "AUDIT";
}

/** Returns undefined for a policy of authentication. */
function actionOf(kind: string, policy: Resource): PolicySpec["action"] | undefined {
  if (kind !== AUTHORIZATION_POLICY) return undefined;
  const { action = "ALLOW" }: Partial<PolicySpec> = decodeObject(kind, policy).spec;
  return action;
}
