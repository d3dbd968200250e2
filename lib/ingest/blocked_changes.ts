/**
 * Keeps the changes that a source has sent but that cannot enter its set. They are not stored: the
 * set's versions differ from the source's, so it sends them again after a reconnect. Does no I/O.
 */
import { type BlockCause, type BlockedObject, keyOf, type ObjectName } from "../model/blocks.ts";
import type { Collections } from "../publish/source_states.ts";
import type {
  AcceptedPush,
  ReceivedResource,
  RefusedObject,
  RefusedResource,
  SourceSet,
} from "./received.ts";
import { hostsOfRuleSpec } from "../model/full_host.ts";
import type { Resource } from "../model/resource.ts";
import { RULE_KINDS } from "../model/shared_hosts.ts";
import { addMissing, applyPush, withCollections } from "./source_set.ts";
import { MCP_RESOURCE_TYPE_URL } from "../model/kind.ts";
import { Collection } from "../snapshot/collection.ts";
import { isPolicy } from "../snapshot/dependence.ts";
import { type JudgedChange, RefusedHosts } from "./refused_hosts.ts";
import { findJoiningRules } from "./joining_rules.ts";
import { findPlaceholders, type SentObject } from "./placeholders.ts";
import { hostsOfEntry } from "../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import {
  type KeptObject,
  resolveChanges,
  type ResourceChange,
  type Surroundings,
} from "../snapshot/resolve/resolve_set.ts";
import { trafficObjectOf } from "../snapshot/resolve/host_changes.ts";
import { findByHost } from "../snapshot/resolve/host_index.ts";
import type { Admission } from "../snapshot/grants/admission.ts";

/** The newest state of an object at its source. It is removed if both fields are absent. */
interface SentChange extends ObjectName {
  readonly received?: ReceivedResource;
  readonly refused?: RefusedResource;
}

export interface PredictedConflict extends BlockedObject {
  /** The name of its previous version, if that is only a copy of the winner's, or blocks the winner. */
  readonly drops?: string;
  /** The hosts that the source gives up with that version. Its rules for them go too. */
  readonly yieldedHosts?: readonly string[];
}

/** The conflicts of one source with the others. */
export interface Conflicts extends Pick<Surroundings, "othersFor"> {
  /** The objects of its set that are not served. */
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
  /** Whether an equal object is served already, for any source. */
  readonly isServed?: ((kind: string, resource: Resource) => boolean) | undefined;
  /** Returns a resource as it would be served, with complete hosts. */
  complete(kind: string, resource: Resource): Resource;
  /** Applies the source's grants to changes of its set. Absent if it has no restrictions. */
  readonly restrict?: (stored: Collections, changes: readonly ResourceChange[]) => Admission;
}

export interface AppliedPushes {
  readonly set: SourceSet;
  readonly blocked: BlockedChanges;
}

/** An immutable list of the blocked changes of one stream. */
export class BlockedChanges {
  static readonly NONE: BlockedChanges = new BlockedChanges([], []);
  #entries: ReadonlyMap<string, Resource> | undefined;

  private constructor(
    private readonly changes: readonly SentChange[],
    readonly objects: readonly BlockedObject[],
    /** The changes that compete in the union, although they are not in the set. */
    readonly placeholders: readonly SentObject[] = [],
  ) {}

  /** An estimate of the memory that the changes take, in bytes. */
  get byteLength(): number {
    return this.changes.reduce((sum, one) => sum + 1000 + (resourceOf(one)?.bytes.length ?? 0), 0);
  }

  get hasConflict(): boolean {
    return this.objects.some(({ code }) => code === "conflict");
  }

  /** The blocked versions of ServiceEntries that are valid, by name. */
  get entries(): ReadonlyMap<string, Resource> {
    return this.#entries ??= new Map(
      this.changes.flatMap(({ kind, name, received }) =>
        kind === SERVICE_ENTRY && received ? [[name, received.resource]] : []
      ),
    );
  }

  /** The objects that validation has refused, by key. */
  get refused(): ReadonlyMap<string, RefusedObject> {
    return new Map(
      this.changes.flatMap((change) =>
        change.refused ? [[keyOf(change), { ...change.refused, kind: change.kind }]] : []
      ),
    );
  }

  /**
   * Applies the pushes of one change, and the earlier changes that are no longer blocked. Without
   * `conflicts`, only refused objects stay out, because the destination judges the rest.
   */
  apply(set: SourceSet, pushes: readonly AcceptedPush[], conflicts?: Conflicts): AppliedPushes {
    let merged: Map<string, SentChange> | undefined;
    const allSent = (): Map<string, SentChange> => merged ??= this.#merge(set, pushes);
    const isRemoved = (name: string): boolean => removes(allSent(), name);
    const isClean = ({ kindName = "", refused, resources }: AcceptedPush) =>
      !refused &&
      !resources.some(({ resource }) => conflicts?.predict(kindName, resource, isRemoved));
    const isFree = this.changes.length === 0 && !conflicts?.lost.length && !conflicts?.restrict;
    if (isFree && pushes.every(isClean)) {
      return { set: pushes.reduce(applyPush, set), blocked: this };
    }
    const sent = allSent();
    const { kept, entering = new Set<string>(), yielded = [] }: Judgement = conflicts
      ? judge(set.collections, sent, conflicts)
      : { kept: onlyRefused(sent) };
    const waiting: SentChange[] = [];
    let next = set;
    for (const [kindName, changes] of Map.groupBy(sent.values(), ({ kind }) => kind)) {
      const resources: ReceivedResource[] = [];
      const removed: string[] = [];
      for (const change of changes) {
        const object = kept.get(keyOf(change));
        if (object === undefined || entering.has(keyOf(change))) {
          if (change.received) resources.push(change.received);
          else removed.push(change.name);
          continue;
        }
        waiting.push(change);
        const { served } = object;
        const isUpdated = kindName === SERVICE_ENTRY &&
          served?.version !== set.collections.get(kindName)?.get(change.name)?.version;
        if (served && isUpdated) resources.push({ resource: served, upstreamVersion: "" });
      }
      next = applyPush(next, { head: { incremental: true }, kindName, resources, removed });
    }
    let held: SentChange[] = [];
    if (conflicts !== undefined) {
      next = withoutStrandedRules(next, set, waiting, yielded, conflicts);
      const added = [...entering].map((key) => sent.get(key)!)
        .filter(({ kind, name }) => !set.collections.get(kind)?.get(name));
      held = placeholdersAmong(added, waiting, next, conflicts).map((one) => sent.get(keyOf(one))!);
    }
    const known = new Set(this.changes);
    const changes = [...waiting, ...held].map((one) => known.has(one) ? one : copyOf(one));
    const objects = changes.map((change) => kept.get(keyOf(change))!.block);
    const placeholders = changes.slice(waiting.length).map(({ kind, name, received }) => {
      return { kind, name, resource: conflicts!.complete(kind, received!.resource) };
    });
    return {
      set: without(next, held),
      blocked: new BlockedChanges(changes, objects, placeholders),
    };
  }

  /**
   * Adds to the set of a site's member the objects of the site that its blocked changes replace, so
   * that a failover to it removes no service.
   */
  inherit(set: SourceSet, ofSite: SourceSet, conflicts: Conflicts): AppliedPushes {
    const { collections } = addMissing(set, ofSite.collections);
    const removals = [...collections].flatMap(([kind, all]) =>
      [...all].filter(({ name }) => !set.collections.get(kind)?.get(name))
        .map(({ name }) => ({ kind, name }))
    );
    if (removals.length === 0) return { set, blocked: this };
    return new BlockedChanges([...removals, ...this.changes], [])
      .apply(withCollections(set, collections), [], conflicts);
  }

  /** Returns the rules in the set that give way because a refused entry has another source's host. */
  rulesForRefusedHosts({ collections }: SourceSet, { predict }: Conflicts): ObjectName[] {
    const changes = this.changes
      .map((change, at) => ({ ...change, desired: resourceOf(change), cause: this.objects[at] }));
    return refusedHostsOf(changes, collections, predict).storedRules();
  }

  /** Takes objects out of the set, and judges them as if they had just been sent. */
  evict(set: SourceSet, objects: readonly ObjectName[], conflicts: Conflicts): AppliedPushes {
    const collections = new Map(set.collections);
    const sent = objects.map(({ kind, name }) => {
      const resource = set.collections.get(kind)!.get(name)!;
      collections.set(kind, collections.get(kind)!.patch([], [name]));
      return { kind, name, received: { resource, upstreamVersion: "" } };
    });
    return new BlockedChanges([...sent, ...this.changes], [])
      .apply(withCollections(set, collections), [], conflicts);
  }

  /**
   * Takes the changes that the guard holds out of the set again, if one of them has come to lose a
   * conflict. The union does not know of them, so another source may take their names and hosts.
   * `accepted` is the set that is served during the hold.
   */
  reopen(
    set: SourceSet,
    held: readonly ObjectName[],
    accepted: SourceSet,
    { predict, complete }: Conflicts,
  ): AppliedPushes {
    const servedOf = ({ kind, name }: ObjectName) => accepted.collections.get(kind)?.get(name);
    const changes = held.map((one) => changeIn(set, one))
      .filter((one) => resourceOf(one)?.version !== servedOf(one)?.version);
    const sent = new Map(changes.map((one) => [keyOf(one), one]));
    const isRemoved = (name: string): boolean => removes(sent, name);
    const loses = ({ kind, received }: SentChange): boolean =>
      received !== undefined &&
      predict(kind, complete(kind, received.resource), isRemoved) !== undefined;
    if (!changes.some(loses)) return { set, blocked: this };
    const collections = new Map(set.collections);
    for (const [kind, own] of Map.groupBy(changes, ({ kind }) => kind)) {
      const names = own.map(({ name }) => name);
      const current = collections.get(kind) ?? Collection.empty(MCP_RESOURCE_TYPE_URL);
      collections.set(kind, current.revert(names, accepted.collections.get(kind)));
    }
    const blocked = new BlockedChanges([...changes, ...this.changes], []);
    return { set: withCollections(set, collections), blocked };
  }

  #merge(set: SourceSet, pushes: readonly AcceptedPush[]): Map<string, SentChange> {
    const sent = new Map(this.changes.map((change) => [keyOf(change), change]));
    const add = (change: SentChange) => sent.set(keyOf(change), change);
    for (const { head, kindName: kind, resources, refused = [], removed } of pushes) {
      if (kind === undefined) continue;
      if (!head.incremental) {
        for (const [key, change] of sent) if (change.kind === kind) sent.delete(key);
        for (const { name } of set.collections.get(kind) ?? []) add({ kind, name });
      }
      for (const name of removed) add({ kind, name });
      for (const received of resources) add({ kind, name: received.resource.name, received });
      for (const one of refused) add({ kind, name: one.resource.name, refused: one });
    }
    return sent;
  }
}

interface Judgement {
  readonly kept: ReadonlyMap<string, KeptObject>;
  /** The keys in `kept` of the objects that enter the set nonetheless. */
  readonly entering?: ReadonlySet<string>;
  /** The hosts that the source gives up with the previous versions that are dropped. */
  readonly yielded?: readonly string[];
}

/**
 * A contested object that has no served version enters the set, where it takes over as soon as its
 * rival goes. It still keeps the changes that depend on it waiting. A traffic rule that depends on a
 * change outside the set stays out too, or it would take over without that change. A security policy
 * does not, because a failover without it could open access.
 */
function judge(
  stored: Collections,
  sent: ReadonlyMap<string, SentChange>,
  { lost, predict, complete, restrict, othersFor, isServed }: Conflicts,
): Judgement {
  const unserved = new Map(lost.map((object) => [keyOf(object), object]));
  const asStored: ResourceChange[] = [];
  const losing: string[] = [];
  const dropped = new Set<string>();
  const yields = new Map<string, readonly string[]>();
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
    if (conflict?.yieldedHosts) yields.set(key, conflict.yieldedHosts);
    if (conflict?.drops) dropped.add(keyOf({ kind, name: conflict.drops }));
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
  // Losers in the set get the quota first. Two would otherwise evict each other at every review.
  const admission = changes.length === 0
    ? undefined
    : restrict?.(stored, [...incumbents, ...changes]);
  const all = [...changes, ...incumbents];
  const admitted = admission ? all.map((one) => withRefusal(one, admission)) : all;
  const refusedHosts = refusedHostsOf(admitted, stored, predict);
  const barred = new Set<string>();
  const judged = admitted.filter((one) => !isCopyOfServed(one, isServed)).map((one) => {
    const conflict = refusedHosts.conflictOf(one);
    if (conflict === undefined) return one;
    barred.add(keyOf(one));
    return { ...one, cause: causeOf(conflict) };
  });
  const staysOut = (key: string): boolean =>
    barred.has(key) || admission?.refused.has(key) === true;
  const surroundings = { othersFor, limitsOf: admission?.limitsOf };
  const kept = resolveChanges(stored, judged, surroundings);
  if (entering.length === 0) return { kept, yielded: yieldedLater };
  const contested = [...entering, ...unserved.keys()].filter((key) => !staysOut(key));
  const outside = resolveChanges(stored, withoutCauses(judged, new Set(contested)), surroundings);
  const waits = (key: string): boolean =>
    outside.has(key) && RULE_KINDS.includes(sent.get(key)!.kind);
  const entered = new Set(entering.filter((key) => !waits(key) && !staysOut(key)));
  const yielded = [...entered].flatMap((key) => yields.get(key) ?? []);
  return { kept, entering: entered, yielded: [...yielded, ...yieldedLater] };
}

function removesEntry({ kind, desired }: ResourceChange): boolean {
  return kind === SERVICE_ENTRY && desired === undefined;
}

/** `set` has the objects of `added`, and the kept versions of `waiting`. */
function placeholdersAmong(
  added: readonly ObjectName[],
  waiting: readonly ObjectName[],
  { collections }: SourceSet,
  { complete }: Conflicts,
): ObjectName[] {
  if (added.length === 0) return [];
  const find = ({ kind, name }: ObjectName): SentObject[] => {
    const resource = collections.get(kind)?.get(name);
    return resource ? [{ kind, name, resource: complete(kind, resource) }] : [];
  };
  return findPlaceholders(added.flatMap(find), waiting.flatMap(find));
}

/**
 * Drops the outdated version of a waiting rule that is not served, or has lost or yielded its host.
 * Nothing keeps the endpoints that it needs, and it would be served as soon as its rival goes.
 * `before` is the set without the changes that have just entered it.
 */
function withoutStrandedRules(
  set: SourceSet,
  before: SourceSet,
  waiting: readonly SentChange[],
  yielded: readonly string[],
  { lost, predict, complete }: Conflicts,
): SourceSet {
  const lostKeys = new Set(lost.map(keyOf));
  const entriesFor = ({ collections }: SourceSet, hosts: readonly string[]): Resource[] => {
    const entries = collections.get(SERVICE_ENTRY);
    return entries ? hosts.flatMap((one) => findByHost(SERVICE_ENTRY, entries, one)) : [];
  };
  const wasLost = ({ name }: Resource): boolean =>
    lostKeys.has(keyOf({ kind: SERVICE_ENTRY, name }));
  const isLoser = (entry: Resource): boolean => {
    const conflict = predict(SERVICE_ENTRY, complete(SERVICE_ENTRY, entry));
    return conflict !== undefined && !conflict.awaitsOtherSites;
  };
  const isStranded = (change: SentChange): boolean => {
    const { kind, name } = change;
    if (!RULE_KINDS.includes(kind)) return false;
    const stored = set.collections.get(kind)?.get(name);
    if (stored === undefined || stored.version === resourceOf(change)?.version) return false;
    const hosts = hostsOfRuleSpec(trafficObjectOf(kind, stored).spec);
    // A delegate has no host to lose.
    if (hosts.length === 0) return false;
    if (lostKeys.has(keyOf(change)) || hosts.every((one) => yielded.includes(one))) return true;
    // The new half of a rename is in the set already if it is blocked for the host.
    const newest = change.received
      ? [change.received.resource]
      : hosts.flatMap((one) => findByHost(kind, set.collections.get(kind)!, one));
    if (newest.some((one) => predict(kind, complete(kind, one))?.drops)) return true;
    const own = entriesFor(set, hosts);
    if (own.length > 0) return own.every(isLoser);
    // A rule that equals the winner's is not among the lost ones, although its entry is.
    const left = entriesFor(before, hosts);
    return left.length > 0 && left.every(wasLost);
  };
  return without(set, waiting.filter(isStranded));
}

/** Returns the change that has brought an object to its state in the set. */
function changeIn(set: SourceSet, { kind, name }: ObjectName): SentChange {
  const resource = set.collections.get(kind)?.get(name);
  if (resource === undefined) return { kind, name };
  const upstreamVersion = set.upstreamVersions.get(kind)?.get(name) ?? "";
  return { kind, name, received: { resource, upstreamVersion } };
}

function without(set: SourceSet, objects: readonly ObjectName[]): SourceSet {
  const head = { incremental: true };
  return Map.groupBy(objects, ({ kind }) => kind).entries().reduce((rest, [kindName, all]) => {
    return applyPush(rest, { head, kindName, resources: [], removed: all.map(({ name }) => name) });
  }, set);
}

function refusedHostsOf(
  changes: readonly JudgedChange[],
  stored: Collections,
  predict: Conflicts["predict"],
): RefusedHosts {
  return new RefusedHosts(
    changes,
    stored,
    (kind, rule, hosts) => predict(kind, rule, undefined, hosts),
  );
}

/**
 * A policy that another source has had served changes nothing now, so it waits for nothing. Without
 * it in the set, that source's departure would open access.
 */
function isCopyOfServed(change: ResourceChange, isServed: Conflicts["isServed"]): boolean {
  const { kind, delivered, desired, cause } = change;
  if (!isPolicy(change) || delivered !== undefined || cause !== undefined) return false;
  return desired !== undefined && isServed?.(kind, desired) === true;
}

function withoutCauses(
  changes: readonly ResourceChange[],
  keys: ReadonlySet<string>,
): ResourceChange[] {
  return changes.map((one) => keys.has(keyOf(one)) ? { ...one, cause: undefined } : one);
}

function removes(sent: ReadonlyMap<string, SentChange>, entry: string): boolean {
  const change = sent.get(keyOf({ kind: SERVICE_ENTRY, name: entry }));
  return change !== undefined && resourceOf(change) === undefined;
}

function withRefusal(change: ResourceChange, { refused }: Admission): ResourceChange {
  if (change.cause?.code === "rejected") return change;
  return { ...change, cause: refused.get(keyOf(change)) ?? change.cause };
}

function onlyRefused(sent: ReadonlyMap<string, SentChange>): Map<string, KeptObject> {
  const kept = new Map<string, KeptObject>();
  for (const [key, { kind, name, refused }] of sent) {
    if (refused) kept.set(key, { block: { kind, name, ...refused.cause }, served: undefined });
  }
  return kept;
}

function causeOf({ code, reason, remedy }: BlockedObject): BlockCause {
  return { code, reason, remedy };
}

function resourceOf({ received, refused }: SentChange): Resource | undefined {
  return (received ?? refused)?.resource;
}

/** A received resource is a view of its whole push, which must not stay in memory. */
function copyOf(change: SentChange): SentChange {
  const { received } = change;
  if (received === undefined) return change;
  const resource = { ...received.resource, bytes: new Uint8Array(received.resource.bytes) };
  return { ...change, received: { ...received, resource } };
}
