/**
 * Three changes wait for another owner: a DestinationRule that drops a subset to which that owner
 * still routes, the rewrite of a route that the other owner may just have deleted on purpose, and
 * an entry that would rely on the TLS rule of an owner that is leaving its host. This times those
 * waits. No I/O or clock.
 */
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { ROUTE, RULE } from "../../../core/safety/resolve/host_changes.ts";
import { PAUSES } from "../../../core/safety/stages/stager.ts";
import { findTlsOrder, isRule } from "../../../core/safety/resolve/tls_waits.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isUnserved } from "../judge/lost_hosts.ts";
import { type ClusterChange, withReferences } from "../live/cluster_change.ts";
import { ruleKey } from "../live/index_keys.ts";
import { resourceOfLive } from "../live/live_resources.ts";
import type { ClusterView } from "./cluster_destination.ts";
import { TimedWaits } from "./timed_waits.ts";
import type { LiveRoutes } from "./live_routes.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import type { ClusterPlan, Write } from "../plan/plan.ts";
import type { OwnerPlan } from "../plan/planner.ts";
import { deleteStep, type WriteStep, writeStep } from "../plan/step.ts";

/** The time that an owner gets to delete a host's rules after its entry, in milliseconds. */
const DEPARTURE_TIME = 15_000;

/** The other owner may be offline, or wait for the change itself, so every wait has an end. */
export class RuleWaits extends TimedWaits {
  /** The keys of the routes that another site may evict, as of the last plan. */
  #evictable: ReadonlySet<string> = new Set();
  /** The keys of the objects that were new and refused, as of the last plan. */
  #unserved: ReadonlySet<string> = new Set();

  /** Must get every plan of the wanted state. `pause` is `push.stagePause` in milliseconds. */
  follow(
    { plan, workloads: cluster }: Pick<OwnerPlan, "plan" | "workloads">,
    routes: LiveRoutes,
    now: number,
    pause: number,
  ): void {
    const ends = new Map<string, number>();
    const wait = (change: ObjectName, length: number) =>
      ends.set(keyOf(change), this.ends.get(keyOf(change)) ?? now + length);
    for (const step of ruleChangesOf(plan)) {
      if (routes.dropsForeignSubset(step)) wait(step, pause * PAUSES.drain);
    }
    // A route that has vanished is not restored at once, as the write that evicted it may follow.
    for (const write of plan.writes.filter(({ kind }) => kind === ROUTE)) {
      const wasEvicted = this.#evictable.has(keyOf(write)) || this.ends.has(keyOf(write));
      if (wasEvicted && write.live === undefined) wait(write, pause * PAUSES.prepare);
    }
    const mayTakeOver = (entry: Write): boolean =>
      this.#unserved.has(keyOf(entry)) || this.ends.has(keyOf(entry)) ||
      takesVacatedHost(entry, cluster);
    const takeovers = plan.writes.filter(({ kind }) => kind === SERVICE_ENTRY).filter(mayTakeOver);
    for (const entry of lackingOwnTls(takeovers, plan)) wait(entry, DEPARTURE_TIME);
    this.ends = ends;
    this.#unserved = new Set(plan.refused.filter(isUnserved).map(keyOf));
    this.#evictable = evictableIn(plan);
  }
}

/**
 * Whether an entry takes a host for which another owner has a TLS rule but no entry. A site that
 * leaves a host deletes its entry first, so that rule is probably about to go too.
 */
function takesVacatedHost({ resource }: Write, { objects, owner }: ClusterView): boolean {
  const find = (key: string) => objects.find(key).values().filter((live) => !isGone(live));
  const isOthersTls = (live: LiveObject): boolean =>
    live.rule?.encrypts === true && live.owner !== undefined && live.owner !== owner;
  return summarizeDesired(resource).hosts.some((host) =>
    find(ruleKey(host)).some(isOthersTls) && !find(host).some(({ kind }) => kind === SERVICE_ENTRY)
  );
}

/** Returns the entries for whose hosts the plan has a TLS rule that the owner has not written yet. */
function lackingOwnTls(entries: readonly Write[], plan: ClusterPlan): ObjectName[] {
  if (entries.length === 0) return [];
  const unwritten = [...plan.writes, ...plan.refused].filter(({ kind }) => kind === RULE);
  const rules = [...unwritten, ...plan.copies.flatMap(asUnwritten)];
  const waits = findTlsOrder(
    [...entries, ...rules].map(withReferences),
    ONLY_CHANGES,
    (one) => !isRule(one),
  );
  return [...waits.keys()];
}

/** A cluster without any other objects. */
const ONLY_CHANGES = {
  servedOf: ({ live }: ClusterChange) => resourceOfLive(live!),
  objectsFor: () => [],
  workloadsOf: () => [],
  rulesFor: () => [],
  ownHosts: () => [],
};

/**
 * Another site's identical rule may be deleted with that site's entry, so it counts as a rule that
 * is still to be created. One with a wildcard host belongs to no entry.
 */
function asUnwritten(copy: LiveObject): ClusterChange[] {
  if (!copy.rule?.encrypts || copy.rule.host.startsWith("*")) return [];
  return [{ kind: copy.kind, name: copy.name, live: undefined, resource: resourceOfLive(copy) }];
}

/** Returns the updates and deletions of DestinationRules. */
function ruleChangesOf({ writes, orphans, displaced }: ClusterPlan): WriteStep[] {
  return [
    ...writes.filter(({ kind, live }) => kind === RULE && live).map((one) => writeStep(one, false)),
    ...[...orphans, ...displaced].filter(({ kind }) => kind === RULE).map(deleteStep),
  ];
}

/**
 * Returns the routes that another site may delete. Only a source with `offers` in its Lease can
 * lose a host or a name to another. An identical route of another site counts too: that site
 * normally passes it on, but deletes it if this source is about to lose.
 */
function evictableIn({ offers, owned, copies, orphans, displaced }: ClusterPlan): Set<string> {
  if (!offers?.size) return new Set();
  const leaving = new Set([...orphans, ...displaced]);
  const routes = [...owned, ...copies].filter((live) =>
    live.kind === ROUTE && !isGone(live) && !leaving.has(live)
  );
  return new Set(routes.map(keyOf));
}
