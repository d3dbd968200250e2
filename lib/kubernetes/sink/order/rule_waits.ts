/**
 * Three changes wait for another owner: a DestinationRule that drops a subset to which that owner
 * still routes, the rewrite of a route that the other owner may just have deleted on purpose, and
 * an entry that would rely on the TLS rule of an owner that is leaving its host. This times those
 * waits. No I/O or clock.
 */
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { ROUTE, RULE } from "../../../core/safety/resolve/host_changes.ts";
import { PAUSES } from "../../../core/safety/stages/stager.ts";
import { findTlsWaits } from "../../../core/safety/resolve/tls_waits.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isLost } from "../judge/lost_hosts.ts";
import { withReferences } from "../live/cluster_change.ts";
import type { LiveRoutes } from "./live_routes.ts";
import { isGone } from "../live/objects.ts";
import type { ClusterPlan, Write } from "../plan/plan.ts";
import { deleteStep, type WriteStep, writeStep } from "../plan/step.ts";

/** The time that an owner gets to delete a host's rules after its entry, in milliseconds. */
const DEPARTURE_TIME = 15_000;

/** The other owner may be offline, or wait for the change itself, so every wait has an end. */
export class RuleWaits {
  /** When each wait ends, by key. The time stays while the change is wanted, across its stages. */
  #ends: ReadonlyMap<string, number> = new Map();
  /** The keys of the routes that another site may evict, as of the last plan. */
  #evictable: ReadonlySet<string> = new Set();
  /** The keys of the objects that have lost a conflict, as of the last plan. */
  #lost: ReadonlySet<string> = new Set();

  /** Must get every plan of the wanted state. `pause` is `push.stagePause` in milliseconds. */
  follow(plan: ClusterPlan, routes: LiveRoutes, now: number, pause: number): void {
    const ends = new Map<string, number>();
    const wait = (change: ObjectName, length: number) =>
      ends.set(keyOf(change), this.#ends.get(keyOf(change)) ?? now + length);
    for (const step of ruleChangesOf(plan)) {
      if (routes.dropsForeignSubset(step)) wait(step, pause * PAUSES.drain);
    }
    // A route that has vanished is not restored at once, as the write that evicted it may follow.
    for (const write of plan.writes.filter(({ kind }) => kind === ROUTE)) {
      const wasEvicted = this.#evictable.has(keyOf(write)) || this.#ends.has(keyOf(write));
      if (wasEvicted && write.live === undefined) wait(write, pause * PAUSES.prepare);
    }
    const takeovers = plan.writes.filter((write) =>
      write.kind === SERVICE_ENTRY && (this.#lost.has(keyOf(write)) || this.#ends.has(keyOf(write)))
    );
    for (const entry of lackingOwnTls(takeovers, plan)) wait(entry, DEPARTURE_TIME);
    this.#ends = ends;
    this.#lost = new Set(plan.refused.filter(isLost).map(keyOf));
    this.#evictable = evictableIn(plan);
  }

  isWaiting(change: ObjectName, now: number): boolean {
    return now < (this.#ends.get(keyOf(change)) ?? now);
  }

  /** Returns when the next wait ends, or Infinity. */
  nextEnd(now: number): number {
    return this.#ends.values().filter((end) => end > now)
      .reduce((first, end) => Math.min(first, end), Infinity);
  }
}

/** Returns the entries for whose hosts the plan has a TLS rule that is not written yet. */
function lackingOwnTls(entries: readonly Write[], { writes, refused }: ClusterPlan): Write[] {
  if (entries.length === 0) return [];
  const rules = [...writes, ...refused].filter(({ kind }) => kind === RULE).map(withReferences);
  const noOthers = { rulesFor: () => [] };
  const waits = findTlsWaits([...entries.map(withReferences), ...rules], noOthers, () => true);
  return [...waits.keys()];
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
