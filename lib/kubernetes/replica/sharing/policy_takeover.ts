/**
 * A security policy that passes to another site first only gets that site's owner label (see
 * `policy_handover.ts`). The takeover is finished once the policy has the version in that site's
 * Lease. This finds the version to write next, for a connected and a disconnected site alike. No
 * I/O.
 */
import { findDenials, type Policy, withoutRules } from "../../../core/safety/closed_policies.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { isGone, type LiveObject, ownerLabel, VERSION_KEY } from "../../sink/live/objects.ts";
import { isCopyOf, type Write } from "../../sink/plan/plan.ts";

export interface PolicyTakeover {
  /** Absent if the cluster has the version that it should have for now. */
  readonly write: Write | undefined;
  /** The policy of the same site that keeps this one closed, if any. */
  readonly denial: Policy | undefined;
}

/** Whether a policy has passed to a site, and is not yet in the cluster as that site has sent it. */
export function isTakingOver(policy: Policy, site: string, objects: ObjectIndex): boolean {
  const live = presentObject(policy, objects);
  return live?.owner === ownerLabel(site) && live.isWritten && !hasVersionOf(policy, live);
}

/** Returns the policies that the cluster does not have as they are, under any owner. */
export function unservedAmong(policies: readonly Policy[], objects: ObjectIndex): Policy[] {
  return policies.filter((policy) => {
    const live = presentObject(policy, objects);
    return live === undefined || !(hasVersionOf(policy, live) || isCopyOf(policy.resource, live));
  });
}

/** `unserved` are the policies of the same site that are not in force. */
export function planTakeovers(
  policies: readonly Policy[],
  unserved: readonly Policy[],
  objects: ObjectIndex,
): Map<Policy, PolicyTakeover> {
  const denials = findDenials(policies, unserved);
  return new Map(policies.map((policy) => {
    const denial = denials.get(policy);
    const next = denial ? closed(policy) : policy;
    const live = objects.get(policy.kind, policy.name);
    const isDone = live !== undefined && !isGone(live) && hasVersionOf(next, live);
    return [policy, { denial, write: isDone ? undefined : { ...next, live, isTakeover: true } }];
  }));
}

export function closed({ kind, name, resource }: Policy): Policy {
  return { kind, name, resource: withoutRules(resource) };
}

export function presentObject(
  { kind, name }: Policy,
  objects: ObjectIndex,
): LiveObject | undefined {
  const live = objects.get(kind, name);
  return live && !isGone(live) ? live : undefined;
}

export function hasVersionOf({ resource }: Policy, live: LiveObject): boolean {
  return live.annotations[VERSION_KEY] === resource.version;
}
