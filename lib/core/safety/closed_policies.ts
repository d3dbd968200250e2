/**
 * Two sites may send a security policy with the same name. When the owner removes its policy, the
 * other site's _takes over_, even while further policies of that site are blocked, because a
 * workload without any `ALLOW` policy is open to everyone. But if a blocked one is a `DENY` policy,
 * an `ALLOW` policy alone would admit callers that the site denies. It is then _closed_: served
 * without its rules, so that it admits nobody. Both kinds of receiver decide that here. No I/O.
 * https://istio.io/latest/docs/concepts/security/#implicit-enablement
 */
import { type BlockCause, keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { AUTHORIZATION_POLICY } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { SpecByKind } from "../../base/wire/istio.ts";
import { decodeObject } from "../snapshot/decode_object.ts";
import { Dependences, type ObjectChange } from "./dependence.ts";
import { referencesOfResource } from "./references.ts";
import { encode } from "./stages/encode.ts";

/** An AuthorizationPolicy, PeerAuthentication or RequestAuthentication. */
export interface Policy extends ObjectName {
  readonly resource: Resource;
}

const SERVED_CLOSED = "this policy is served without its rules meanwhile, and admits nobody";

type PolicySpec = SpecByKind[typeof AUTHORIZATION_POLICY];

/** Maps each of `policies` that must be closed to the `blocked` policy of its site that is the cause. */
export function findDenials<Own extends Policy, Blocked extends Policy>(
  policies: readonly Own[],
  blocked: readonly Blocked[],
): Map<Own, Blocked> {
  const found = new Map<Own, Blocked>();
  const denials = policies.length === 0 ? [] : blocked.filter(mayDeny);
  if (denials.length === 0) return found;
  const dependences = new Dependences(policies.filter(admitsCallers).map(asNew));
  const visited = new Set<string>();
  for (const denial of denials) {
    for (const { policy } of dependences.dependentsOf(asNew(denial), visited)) {
      if (!found.has(policy)) found.set(policy, denial);
    }
  }
  return found;
}

/** Returns the closed version of an `ALLOW` policy. */
export const withoutRules: (policy: Resource) => Resource = cachedByIdentity((policy: Resource) => {
  const decoded = decodeObject(AUTHORIZATION_POLICY, policy);
  const origin = { ...decoded, resource: policy, spec: decoded.spec as PolicySpec };
  return encode(AUTHORIZATION_POLICY, origin, { ...origin.spec, rules: [] }).resource;
});

/** Tells a site that its policy is served closed, because `denial` has lost its name. */
export function closedCause(denial: ObjectName): BlockCause {
  return {
    code: "conflict",
    reason: `the name of ${keyOf(denial)} belongs to another owner; ${SERVED_CLOSED}`,
    remedy: `give ${keyOf(denial)} another name, or have the owner remove its object`,
    waitsFor: keyOf(denial),
  };
}

/** Adds to the cause that blocks the change of an object that it is served closed, if it is. */
export function withClosedNote<Cause extends BlockCause>(
  cause: Cause,
  { kind, name, resource }: ObjectName & { readonly resource?: Resource | undefined },
  servedVersion: string | undefined,
): Cause {
  const isClosed = resource !== undefined && admitsCallers({ kind, name, resource }) &&
    withoutRules(resource).version === servedVersion;
  return isClosed ? { ...cause, reason: `${cause.reason}; ${SERVED_CLOSED}` } : cause;
}

/** Whether a policy can turn away a caller that an `ALLOW` policy admits. */
export function mayDeny(policy: Policy): boolean {
  if (policy.kind !== AUTHORIZATION_POLICY) return true;
  const { action = "ALLOW" } = specOf(policy);
  return action !== "ALLOW" && action !== "AUDIT";
}

/** Whether a policy is an `ALLOW` policy with rules. */
export function admitsCallers(policy: Policy): boolean {
  if (policy.kind !== AUTHORIZATION_POLICY) return false;
  const { action = "ALLOW", rules = [] } = specOf(policy);
  return action === "ALLOW" && rules.length > 0;
}

/** Whether a policy neither admits nor denies a caller by a rule, as a closed one does. */
export function isClosed(policy: Policy): boolean {
  return !mayDeny(policy) && !admitsCallers(policy);
}

function specOf({ resource }: Policy): Partial<PolicySpec> {
  return decodeObject(AUTHORIZATION_POLICY, resource).spec;
}

function asNew<Own extends Policy>(policy: Own): ObjectChange & { readonly policy: Own } {
  const { kind, name, resource } = policy;
  return { kind, name, policy, before: undefined, after: referencesOfResource(kind, resource) };
}
