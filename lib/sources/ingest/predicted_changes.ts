/**
 * The first step of a judgement (`judgement.ts`): compares what a source has sent with its stored
 * objects (its set), and gives each change the conflict that it would lose.
 */
import { type BlockedObject, keyOf } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { isClosed } from "../../core/safety/closed_policies.ts";
import type { ResourceChange } from "../../core/safety/resolve/resolve_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { findJoiningRules } from "./joining_rules.ts";
import {
  causeOf,
  type Conflicts,
  type PredictedConflict,
  removes,
  resourceOf,
  type SentChange,
} from "./judgement_terms.ts";

export interface Submission {
  /** The source's set. */
  readonly stored: Collections;
  /** By key. */
  readonly sent: ReadonlyMap<string, SentChange>;
  readonly conflicts: Conflicts;
}

export interface PredictedChanges {
  readonly changes: readonly ResourceChange[];
  /** The keys of the changes that lose a conflict, and have no previous version that stays. */
  readonly newLosers: readonly string[];
  /** The objects that have lost a conflict earlier, and have no change in `sent`. */
  readonly storedLosers: readonly BlockedObject[];
  /** By key, the conflicts in which a change gives up a previous version. */
  readonly yielding: ReadonlyMap<string, PredictedConflict>;
  /** The hosts that are given up with the old half of an earlier rename. */
  readonly yieldedLater: readonly string[];
}

interface Comparison {
  readonly change: ResourceChange;
  readonly conflict: PredictedConflict | undefined;
}

/** `unyielding` has the keys of the edits that are refused, and so give up no served entry. */
export function predictConflicts(
  submission: Submission,
  unyielding: ReadonlySet<string>,
): PredictedChanges {
  const { sent, conflicts } = submission;
  const lost = new Map(conflicts.lost.map((object) => [keyOf(object), object]));
  const storedLosers = [...lost.values()].filter((one) => !sent.has(keyOf(one)));
  const asStored: ResourceChange[] = [];
  const losing: string[] = [];
  const yielding = new Map<string, PredictedConflict>();
  const dropped = new Set<string>();
  for (const [key, one] of sent) {
    const comparison = compare(one, lost.has(key), submission);
    if (comparison === undefined) continue;
    const { change, conflict } = comparison;
    asStored.push(change);
    if (conflict && !conflict.awaitsOtherSites) losing.push(key);
    if (!conflict?.drops || unyielding.has(key)) continue;
    yielding.set(key, conflict);
    dropped.add(keyOf({ kind: change.kind, name: conflict.drops }));
  }

  const late = asStored.some(removesEntry) ? findLateRenames(storedLosers, submission) : [];
  for (const { drops } of late) dropped.add(keyOf({ kind: SERVICE_ENTRY, name: drops! }));

  // The union sets these rules aside.
  const joining = new Set(Array.from(findJoiningRules(asStored, conflicts.othersFor), keyOf));
  const changes = withoutCauses(withoutDelivered(asStored, dropped), joining);
  const keeping = new Set(changes.filter(({ delivered }) => delivered).map(keyOf));
  return {
    changes,
    newLosers: losing.filter((key) => !keeping.has(key) && !joining.has(key)),
    storedLosers,
    yielding,
    yieldedLater: late.flatMap(({ yieldedHosts = [] }) => yieldedHosts),
  };
}

/** Returns undefined if the object is served as it was sent. */
function compare(
  change: SentChange,
  isLost: boolean,
  submission: Submission,
): Comparison | undefined {
  const { stored, sent, conflicts: { complete, predict } } = submission;
  const { kind, name, refused } = change;
  const own = stored.get(kind)?.get(name);
  const after = resourceOf(change);
  // A closed policy may yet take over, so its removal waits like that of a served one.
  const removesClosed = own !== undefined && after === undefined &&
    isClosed({ kind, name, resource: own });
  const before = isLost && !removesClosed ? undefined : own;
  if (refused === undefined && before?.version === after?.version) return undefined;

  const desired = after && complete(kind, after);
  const isRemoved = (entry: string): boolean => removes(sent, entry);
  const predicted = refused || !desired ? undefined : predict(kind, desired, isRemoved);
  // If a shared entry continues under a new name, its old one is free for another service.
  const isNameFree = predicted?.awaitsOtherSites && before && isRenamed(before, submission);
  const conflict = isNameFree ? undefined : predicted;
  const delivered = before && complete(kind, before);
  const cause = refused?.cause ?? (conflict && causeOf(conflict));
  const hasRefusedEndpoints = refused?.hasRefusedEndpoints;
  return { change: { kind, name, delivered, desired, cause, hasRefusedEndpoints }, conflict };
}

/** Whether another entry of the source takes over one of this entry's hosts without a conflict. */
function isRenamed(entry: Resource, { stored, sent, conflicts }: Submission): boolean {
  const { complete, predict } = conflicts;
  const hosts = hostsOfEntry(complete(SERVICE_ENTRY, entry));
  const isGone = (name: string): boolean => name === entry.name || removes(sent, name);
  const hasHost = (one: Resource | undefined): boolean =>
    one !== undefined &&
    hostsOfEntry(complete(SERVICE_ENTRY, one)).some((host) => hosts.includes(host));
  return sent.values().some(({ kind, name, received }) => {
    if (kind !== SERVICE_ENTRY || !received || hasHost(stored.get(kind)?.get(name))) return false;
    return hasHost(received.resource) &&
      predict(kind, complete(kind, received.resource), isGone) === undefined;
  });
}

/**
 * The old half of a rename may have to give way long after its new half has entered the set.
 * Returns the conflicts of such new halves.
 */
function findLateRenames(
  storedLosers: readonly BlockedObject[],
  { stored, sent, conflicts: { complete, predict } }: Submission,
): PredictedConflict[] {
  const isRemoved = (name: string): boolean => removes(sent, name);
  return storedLosers.filter(({ kind }) => kind === SERVICE_ENTRY).flatMap(({ kind, name }) => {
    const entry = stored.get(kind)?.get(name);
    const conflict = entry && predict(kind, complete(kind, entry), isRemoved);
    return conflict?.drops !== undefined && isRemoved(conflict.drops) ? conflict : [];
  });
}

function removesEntry({ kind, desired }: ResourceChange): boolean {
  return kind === SERVICE_ENTRY && desired === undefined;
}

/**
 * `resolve` keeps only what it is given as delivered. A kept copy of an entry would hide from the
 * union that the source has lost the host. A member's kept rule would be outdated when it takes over.
 */
function withoutDelivered(
  changes: readonly ResourceChange[],
  keys: ReadonlySet<string>,
): ResourceChange[] {
  return changes.map((one) => keys.has(keyOf(one)) ? { ...one, delivered: undefined } : one);
}

export function withoutCauses(
  changes: readonly ResourceChange[],
  keys: ReadonlySet<string>,
): ResourceChange[] {
  return changes.map((one) => keys.has(keyOf(one)) ? { ...one, cause: undefined } : one);
}
