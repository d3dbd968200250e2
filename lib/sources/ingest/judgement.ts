/**
 * Some changes of a source lose a conflict or exceed its grants, and others depend on them, as a
 * route does on its service. This file decides which changes enter the source's stored objects (its
 * set), which changes wait, and which previous versions stay served meanwhile. That decision is
 * called a judgement, and needs no I/O. `sources/hosts/README.md` defines the words for conflicts.
 */
import {
  type BlockCause,
  type BlockedObject,
  keyOf,
  type ObjectName,
} from "../../base/model/blocks.ts";
import type { ReceivedResource, RefusedResource } from "./received.ts";
import type { Resource } from "../../base/model/resource.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { isPolicy } from "../../core/safety/dependence.ts";
import { type JudgedChange, RefusedHosts } from "./refused_hosts.ts";
import { closePolicies } from "./closed_policies.ts";
import { findJoiningRules } from "./joining_rules.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import {
  type KeptObject,
  resolveChanges,
  type ResourceChange,
  type Surroundings,
} from "../../core/safety/resolve/resolve_set.ts";
import type { Admission } from "../grants/admission.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

/** The newest state of an object at its source. It is removed if both fields are absent. */
export interface SentChange extends ObjectName {
  readonly received?: ReceivedResource;
  readonly refused?: RefusedResource;
}

export interface PredictedConflict extends BlockedObject {
  /**
   * The name of the object's previous version, if that must go because it only copies the winner's
   * or blocks the winner.
   */
  readonly drops?: string;
  /** The hosts that the source gives up with the dropped version. Its rules for them go too. */
  readonly yieldedHosts?: readonly string[] | undefined;
  /** Set if the dropped version is a ServiceEntry that only copies the winner's. */
  readonly dropsCopy?: true | undefined;
}

/** The conflicts of one source with the others. */
export interface Conflicts extends Pick<Surroundings, "othersFor"> {
  /** The objects of the source's set that have lost a conflict, and are not served. */
  readonly lost: readonly BlockedObject[];
  /**
   * Returns the conflict that a resource would lose. `isRemoved` tells which of the source's
   * ServiceEntries go in the same change, so that a rename is recognized. For a rule,
   * `refusedHosts` are those of the source's new entries that are refused.
   */
  predict(
    kind: string,
    resource: Resource,
    isRemoved?: (name: string) => boolean,
    refusedHosts?: readonly string[],
  ): PredictedConflict | undefined;
  /** Whether an equal object is served already. A traffic rule must be of another source. */
  readonly isServed?: ((kind: string, resource: Resource) => boolean) | undefined;
  /** Returns a resource as it would be served, with complete hosts. */
  complete(kind: string, resource: Resource): Resource;
  /** Applies the source's grants to changes of its set. Absent if it has no restrictions. */
  readonly restrict?: (stored: Collections, changes: readonly ResourceChange[]) => Admission;
}

export interface Judgement {
  /** The objects whose change is not served, by key, each with its cause. */
  readonly kept: ReadonlyMap<string, KeptObject>;
  /** The keys in `kept` of the objects that enter the set nonetheless. */
  readonly entering?: ReadonlySet<string>;
  /** The keys in `kept` of policies that have lost their name, and enter the set without rules. */
  readonly closed?: ReadonlySet<string>;
  /** The hosts that the source gives up with the previous versions that are dropped. */
  readonly yielded?: readonly string[];
}

/**
 * Decides for each `sent` change whether it is served, only stored, or left to wait.
 *
 * A new object that loses a conflict is stored without being served, so that it takes over as soon
 * as the winner goes. The changes that depend on the object still wait. A traffic rule that depends
 * on a change that is not stored is not stored either, or it would take over without that change. A
 * security policy is stored, because a failover without it could open access; see
 * `closed_policies.ts`.
 *
 * `unyielding` has the keys of the edits that are refused, and so give up no served entry.
 */
export function judge(
  stored: Collections,
  sent: ReadonlyMap<string, SentChange>,
  conflicts: Conflicts,
  unyielding: ReadonlySet<string> = new Set(),
): Judgement {
  const { lost, predict, complete, restrict, othersFor, isServed } = conflicts;
  const unserved = new Map(lost.map((object) => [keyOf(object), object]));
  const asStored: ResourceChange[] = [];
  const losing: string[] = [];
  const dropped = new Set<string>();
  const yields = new Map<string, readonly string[]>();
  const editedCopies = new Set<string>();
  const isRemoved = (name: string): boolean => removes(sent, name);
  // If a shared entry continues under a new name, its old one is free for another service.
  const isRenamed = (entry: Resource): boolean => {
    const hosts = hostsOfEntry(complete(SERVICE_ENTRY, entry));
    const isGone = (name: string): boolean => name === entry.name || isRemoved(name);
    const hasHost = (one: Resource | undefined): boolean =>
      one !== undefined &&
      hostsOfEntry(complete(SERVICE_ENTRY, one)).some((host) => hosts.includes(host));
    return sent.values().some(({ kind, name, received }) => {
      if (kind !== SERVICE_ENTRY || !received || hasHost(stored.get(kind)?.get(name))) return false;
      return hasHost(received.resource) &&
        predict(kind, complete(kind, received.resource), isGone) === undefined;
    });
  };
  for (const [key, change] of sent) {
    const { kind, name, refused } = change;
    const before = unserved.delete(key) ? undefined : stored.get(kind)?.get(name);
    const after = resourceOf(change);
    if (refused === undefined && before?.version === after?.version) continue;
    const desired = after && complete(kind, after);
    const predicted = refused || !desired ? undefined : predict(kind, desired, isRemoved);
    const conflict = predicted?.awaitsOtherSites && before && isRenamed(before)
      ? undefined
      : predicted;
    const delivered = before && complete(kind, before);
    if (conflict && !conflict.awaitsOtherSites) losing.push(key);
    if (conflict?.drops && !unyielding.has(key)) {
      dropped.add(keyOf({ kind, name: conflict.drops }));
      if (conflict.yieldedHosts) yields.set(key, conflict.yieldedHosts);
      if (conflict.dropsCopy) editedCopies.add(key);
    }
    const cause = refused?.cause ?? (conflict && causeOf(conflict));
    const hasRefusedEndpoints = refused?.hasRefusedEndpoints;
    asStored.push({ kind, name, delivered, desired, cause, hasRefusedEndpoints });
  }
  // The old half of a rename may have to give way long after its new half has entered the set.
  const yieldedLater: string[] = [];
  for (const loser of asStored.some(removesEntry) ? unserved.values() : []) {
    const entry = loser.kind === SERVICE_ENTRY && stored.get(loser.kind)?.get(loser.name);
    const conflict = entry && predict(loser.kind, complete(loser.kind, entry), isRemoved);
    if (!conflict || conflict.drops === undefined || !isRemoved(conflict.drops)) continue;
    dropped.add(keyOf({ kind: loser.kind, name: conflict.drops }));
    yieldedLater.push(...conflict.yieldedHosts ?? []);
  }
  // `resolve` keeps only what it is given as delivered. A kept copy of an entry would hide from the
  // union that the source has lost the host. A member's kept rule would be outdated when it takes over.
  const remaining = asStored.map((one) =>
    dropped.has(keyOf(one)) ? { ...one, delivered: undefined } : one
  );
  // The union sets these rules aside.
  const joining = new Set(Array.from(findJoiningRules(asStored, othersFor), keyOf));
  const changes = withoutCauses(remaining, joining);
  const keeping = new Set(changes.filter(({ delivered }) => delivered).map(keyOf));
  const entering = losing.filter((key) => !keeping.has(key) && !joining.has(key));
  const incumbents: ResourceChange[] = [];
  for (const object of changes.length === 0 ? [] : unserved.values()) {
    const { kind, name } = object;
    const resource = stored.get(kind)?.get(name);
    const desired = resource && complete(kind, resource);
    incumbents.push({ kind, name, delivered: undefined, desired, cause: causeOf(object) });
  }
  // Removed objects that had lost a conflict are still stored, and would otherwise use the quota.
  const removedLosers = lost.filter((one) => removes(sent, one.name, one.kind))
    .map((one) => ({ ...one, delivered: undefined, desired: undefined, cause: causeOf(one) }));
  // Losers in the set get the quota first. Two would otherwise evict each other at every review.
  const admission = changes.length === 0
    ? undefined
    : restrict?.(stored, [...removedLosers, ...incumbents, ...changes]);
  const refusedYields = [...yields.keys()]
    .filter((key) => admission?.refused.has(key) && !editedCopies.has(key));
  if (refusedYields.length > 0) {
    return judge(stored, sent, conflicts, unyielding.union(new Set(refusedYields)));
  }
  const all = [...changes, ...incumbents];
  const admitted = admission ? all.map((one) => withRefusal(one, admission)) : all;
  const refusedHosts = refusedHostsOf(admitted, stored, predict);
  const barred = new Set<string>();
  // A policy that another source has had served changes nothing now, so it waits for nothing.
  // Without it in the set, that source's departure would open access.
  const isFree = (one: ResourceChange): boolean => isPolicy(one) && isCopyOfServed(one, isServed);
  const judged = admitted.filter((one) => !isFree(one)).map((one) => {
    const conflict = refusedHosts.conflictOf(one);
    if (conflict === undefined) return one;
    barred.add(keyOf(one));
    return { ...one, cause: causeOf(conflict) };
  });
  const staysOut = (key: string): boolean =>
    barred.has(key) || admission?.refused.has(key) === true;
  const surroundings = { othersFor, limitsOf: admission?.limitsOf };
  const kept = resolveChanges(stored, judged, surroundings);
  // Like a differing rule, an identical one must be in the set when its lost entry takes over.
  const copies = judged.filter((one) => RULE_KINDS.includes(one.kind) && kept.has(keyOf(one)))
    .filter((one) => isCopyOfServed(one, isServed));
  entering.push(...copies.map(keyOf));
  const closed = closePolicies(judged, kept, entering.filter((key) => !staysOut(key)));
  if (entering.length === 0) return { kept, yielded: yieldedLater };
  const contested = [...entering, ...unserved.keys()].filter((key) => !staysOut(key));
  const outside = resolveChanges(stored, withoutCauses(judged, new Set(contested)), surroundings);
  const waits = (key: string): boolean =>
    closed.has(key) || (outside.has(key) && RULE_KINDS.includes(sent.get(key)!.kind));
  const entered = new Set(entering.filter((key) => !waits(key) && !staysOut(key)));
  const yielded = [...entered].flatMap((key) => yields.get(key) ?? []);
  return { kept, entering: entered, closed, yielded: [...yielded, ...yieldedLater] };
}

function removesEntry({ kind, desired }: ResourceChange): boolean {
  return kind === SERVICE_ENTRY && desired === undefined;
}

export function refusedHostsOf(
  changes: readonly JudgedChange[],
  stored: Collections,
  predict: Conflicts["predict"],
): RefusedHosts {
  // The copy that a refused edit leaves in the set may take over, but holds no host until then.
  const entries = stored.get(SERVICE_ENTRY);
  const copies = changes.filter(({ kind, name, desired, cause }) =>
    kind === SERVICE_ENTRY && cause?.code === "rejected" && desired && entries?.get(name) &&
    predict(kind, desired)?.dropsCopy
  );
  const holding = copies.length === 0
    ? stored
    : new Map(stored).set(SERVICE_ENTRY, entries!.patch([], copies.map(({ name }) => name)));
  return new RefusedHosts(
    changes,
    holding,
    (kind, rule, hosts) => predict(kind, rule, undefined, hosts),
  );
}

function isCopyOfServed(change: ResourceChange, isServed: Conflicts["isServed"]): boolean {
  const { kind, delivered, desired, cause } = change;
  if (delivered !== undefined || cause !== undefined) return false;
  return desired !== undefined && isServed?.(kind, desired) === true;
}

function withoutCauses(
  changes: readonly ResourceChange[],
  keys: ReadonlySet<string>,
): ResourceChange[] {
  return changes.map((one) => keys.has(keyOf(one)) ? { ...one, cause: undefined } : one);
}

export function removes(
  sent: ReadonlyMap<string, SentChange>,
  name: string,
  kind: string = SERVICE_ENTRY,
): boolean {
  const change = sent.get(keyOf({ kind, name }));
  return change !== undefined && resourceOf(change) === undefined;
}

function withRefusal(change: ResourceChange, { refused }: Admission): ResourceChange {
  if (change.cause?.code === "rejected") return change;
  return { ...change, cause: refused.get(keyOf(change)) ?? change.cause };
}

function causeOf({ code, reason, remedy }: BlockedObject): BlockCause {
  return { code, reason, remedy };
}

export function resourceOf({ received, refused }: SentChange): Resource | undefined {
  return (received ?? refused)?.resource;
}
