/**
 * If a ServiceEntry loses its host to another owner, its traffic rules would act on the winner's
 * service. This finds such hosts in a plan, and blocks the loser's rules for them. No I/O.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { type BlockCause, type BlockCode, keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { removed } from "../../../core/safety/dependence.ts";
import { claimsOfResource } from "../../../sources/grants/claims.ts";
import { canonicalHost } from "../../../sources/grants/hosts.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { withReferences } from "../live/cluster_change.ts";
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../live/objects.ts";
import {
  type ClusterPlan,
  hasSpecOf,
  type PlanInput,
  type RefusedWrite,
  type Write,
} from "../plan/plan.ts";

const UNSERVED_CODES: readonly BlockCode[] = ["conflict", "rejected", "unwritable", "unsupported"];

const UNWATCHED: BlockCause = {
  code: "unwritable",
  reason: "the ServiceEntry cannot be written to its namespace",
  remedy: "correct the namespace, or the permissions for it",
};

/** Whether an object has lost a conflict, and has no earlier version that stays. */
export function isLost({ live, cause }: RefusedWrite): boolean {
  return live === undefined && cause?.code === "conflict";
}

/** Whether an object is new, and is refused or in a scope that cannot be watched. */
export function isUnserved({ live, cause = UNWATCHED }: RefusedWrite): boolean {
  return live === undefined && UNSERVED_CODES.includes(cause.code);
}

/**
 * Returns the hosts of an unserved entry, and the hosts that its edited rules would give up. Those
 * rules wait for the entry, and must not act on another owner's service in the meantime.
 */
export function claimedHostsOf({ resource }: Write, plan: ClusterPlan): readonly string[] {
  const { hosts } = summarizeDesired(resource);
  return [...new Set([...hosts, ...hosts.flatMap((host) => [...leftHostsIn(plan).get(host)])])];
}

/** Maps each host of an edited rule to the hosts that the edit removes from the rule. */
const leftHostsIn = cachedByIdentity(({ writes, refused }: ClusterPlan): Multimap<string> => {
  const left = new Multimap<string>();
  const edits = [...writes, ...refused].filter(({ kind, live }) =>
    live && RULE_KINDS.includes(kind)
  );
  for (const rule of edits.map(withReferences)) {
    for (const host of rule.after!.hosts) {
      for (const old of removed(rule, "hosts")) left.add(host, old);
    }
  }
  return left;
});

/** Returns the winning entry for each host that the owner has lost. An identical entry loses none. */
export function findLostHosts(
  plan: ClusterPlan,
  input: PlanInput,
  isIdentical: (sent: Resource, live: LiveObject) => boolean,
): Map<string, LiveObject> {
  const { objects, owner, clusterDomain } = input;
  const lost = new Map<string, LiveObject>();
  for (const write of plan.refused.filter(isUnserved)) {
    const { name, resource } = write;
    for (const host of claimedHostsOf(write, plan)) {
      // An entry that Pinnace does not manage holds its hosts only in its own namespace.
      const served = [...objects.find(host)]
        .filter((one) => !isGone(one) && !plan.displaced.includes(one))
        .filter((one) => one.owner !== undefined || namespaceOf(one.name) === namespaceOf(name));
      const isOwners = (entry: LiveObject): boolean =>
        entry.owner === ownerLabel(owner) ||
        isIdentical(resource, entry);
      if (served.length === 0 || served.some(isOwners)) continue;
      lost.set(canonicalHost(host, clusterDomain), served[0]!);
    }
  }
  return lost;
}

/**
 * Blocks the rules for lost hosts, for an owner that is not a replica's source. Rules that are in
 * the cluster already stay, because no Lease tells whether the winner relies on identical ones.
 */
export function withoutLosersRules(plan: ClusterPlan, input: PlanInput): ClusterPlan {
  const lost = findLostHosts(plan, input, hasSpecOf);
  if (lost.size === 0) return plan;
  const hostsOf = ({ kind, resource }: Write): readonly string[] =>
    claimsOfResource(kind, resource, input.clusterDomain).hosts.filter((host) => lost.has(host));
  const causes = new Map<string, BlockCause>();
  for (const entry of plan.refused.filter((one) => one.kind === SERVICE_ENTRY && isUnserved(one))) {
    for (const host of hostsOf(entry)) {
      causes.set(host, { ...entry.cause ?? UNWATCHED, waitsFor: keyOf(entry) });
    }
  }

  const writes: Write[] = [];
  const refused: RefusedWrite[] = [...plan.refused];
  for (const write of plan.writes) {
    const hosts = RULE_KINDS.includes(write.kind) ? hostsOf(write) : [];
    const cause = hosts.map((host) => causes.get(host)).find(Boolean);
    if (cause === undefined) writes.push(write);
    else refused.push({ ...write, cause });
  }
  return { ...plan, writes, refused };
}
