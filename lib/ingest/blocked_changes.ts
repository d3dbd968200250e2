/**
 * Keeps the changes that a source has sent but that cannot enter its set. They are not stored: the
 * set's versions differ from the source's, so it sends them again after a reconnect. Does no I/O.
 */
import { withoutAddresses } from "../snapshot/endpoints.ts";
import { type BlockCause, type BlockedObject, keyOf, type ObjectName } from "../model/blocks.ts";
import type { Collections } from "../publish/source_states.ts";
import type {
  AcceptedPush,
  ReceivedResource,
  RefusedObject,
  RefusedResource,
  SourceSet,
} from "./received.ts";
import type { Resource } from "../model/resource.ts";
import { RULE_KINDS } from "../model/shared_hosts.ts";
import { addMissing, applyPush, withCollections } from "./source_set.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import { isolate, type IsolatedObject, type ResourceChange } from "../snapshot/isolation.ts";
import type { Admission } from "../snapshot/grants/admission.ts";

/** The newest state of an object at its source. It is removed if both fields are absent. */
interface SentChange extends ObjectName {
  readonly received?: ReceivedResource;
  readonly refused?: RefusedResource;
}

/** The conflicts of one source with the others. */
export interface Conflicts {
  /** The objects of its set that are not served. */
  readonly lost: readonly BlockedObject[];
  /**
   * Returns the conflict that a resource would lose. `isRemoved` tells which of the source's
   * ServiceEntries go in the same change, so that a rename is recognized.
   */
  predict(
    kind: string,
    resource: Resource,
    isRemoved?: (name: string) => boolean,
  ): BlockedObject | undefined;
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

  private constructor(
    private readonly changes: readonly SentChange[],
    readonly objects: readonly BlockedObject[],
  ) {}

  /** An estimate of the memory that the changes take, in bytes. */
  get byteLength(): number {
    return this.changes.reduce((sum, one) => sum + 1000 + (resourceOf(one)?.bytes.length ?? 0), 0);
  }

  get hasConflict(): boolean {
    return this.objects.some(({ code }) => code === "conflict");
  }

  /** Returns the blocked version of a ServiceEntry, if it is valid. */
  entry(name: string): Resource | undefined {
    return this.changes.find((one) => one.kind === SERVICE_ENTRY && one.name === name)?.received
      ?.resource;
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
    const isolated = conflicts ? judge(set.collections, sent, conflicts) : onlyRefused(sent);
    const waiting: SentChange[] = [];
    let next = set;
    for (const [kindName, changes] of Map.groupBy(sent.values(), ({ kind }) => kind)) {
      const resources: ReceivedResource[] = [];
      const removed: string[] = [];
      for (const change of changes) {
        const object = isolated.get(keyOf(change));
        if (object === undefined) {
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
    const known = new Set(this.changes);
    const changes = waiting.map((change) => known.has(change) ? change : copyOf(change));
    const objects = waiting.map((change) => isolated.get(keyOf(change))!.block);
    return { set: next, blocked: new BlockedChanges(changes, objects) };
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

/**
 * A contested object that has no served version enters the set, where it takes over as soon as its
 * rival goes. It still keeps the changes that depend on it waiting. A traffic rule that depends on a
 * change outside the set stays out too, or it would take over without that change. A security policy
 * does not, because a failover without it could open access.
 */
function judge(
  stored: Collections,
  sent: ReadonlyMap<string, SentChange>,
  { lost, predict, complete, restrict }: Conflicts,
): Map<string, IsolatedObject> {
  const unserved = new Map(lost.map((object) => [keyOf(object), object]));
  const changes: ResourceChange[] = [];
  const entering: string[] = [];
  const isRemoved = (name: string): boolean => removes(sent, name);
  for (const [key, change] of sent) {
    const { kind, name, refused } = change;
    const before = unserved.delete(key) ? undefined : stored.get(kind)?.get(name);
    const after = resourceOf(change);
    if (refused === undefined && before?.version === after?.version) continue;
    const delivered = before && complete(kind, before);
    const desired = after && complete(kind, after);
    const conflict = refused || !desired ? undefined : predict(kind, desired, isRemoved);
    if (conflict && !conflict.awaitsOtherSites && delivered === undefined) entering.push(key);
    const cause = refused?.cause ?? (conflict && causeOf(conflict));
    const hasRefusedEndpoints = refused?.hasRefusedEndpoints;
    changes.push({ kind, name, delivered, desired, cause, hasRefusedEndpoints });
  }
  for (const object of changes.length === 0 ? [] : unserved.values()) {
    const { kind, name } = object;
    const resource = stored.get(kind)?.get(name);
    const desired = resource && complete(kind, resource);
    changes.push({ kind, name, delivered: undefined, desired, cause: causeOf(object) });
  }
  const admission = changes.length === 0 ? undefined : restrict?.(stored, changes);
  const judged = admission ? changes.map((one) => withRefusal(one, admission)) : changes;
  const isolated = isolate(judged);
  if (entering.length === 0) return isolated;
  const contested = [...entering, ...unserved.keys()].filter((key) => !admission?.refused.has(key));
  const outside = isolate(withoutCauses(judged, new Set(contested)));
  for (const key of entering) {
    const waits = outside.has(key) && RULE_KINDS.includes(sent.get(key)!.kind);
    if (!waits && !admission?.refused.has(key)) isolated.delete(key);
  }
  return isolated;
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

function withRefusal(change: ResourceChange, admission: Admission): ResourceChange {
  const key = keyOf(change);
  const { cause, desired, hasRefusedEndpoints } = change;
  return {
    ...change,
    sent: desired,
    desired: desired && withoutAddresses(desired, admission.refusedAddresses.get(key)),
    cause: cause?.code === "rejected" ? cause : admission.refused.get(key) ?? cause,
    hasRefusedEndpoints: hasRefusedEndpoints || admission.refusedEndpoints.has(key) ||
      admission.frozen.has(key),
  };
}

function onlyRefused(sent: ReadonlyMap<string, SentChange>): Map<string, IsolatedObject> {
  const isolated = new Map<string, IsolatedObject>();
  for (const [key, { kind, name, refused }] of sent) {
    if (refused) isolated.set(key, { block: { kind, name, ...refused.cause }, served: undefined });
  }
  return isolated;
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
