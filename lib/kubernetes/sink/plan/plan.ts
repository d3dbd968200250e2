/**
 * Compares one owner's desired objects with the live ones in the cluster. The result is a plan: the
 * objects to write, to delete and to refuse. Does no I/O.
 */
import { withEitherExport } from "../../../core/snapshot/default_export.ts";
import { DRY_RUN_KEY, namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { clusterShareOf } from "../../../base/model/cluster_move.ts";
import { type Scope, SERVICE } from "../../api/resources.ts";
import {
  addressConflict,
  blockCauseOf,
  invalidMetadata,
  mutated,
  nameConflict,
  oneSiteConflict,
  problem,
  RULES,
  serviceHost,
  type SinkProblem,
  switchRouteConflict,
  terminating,
  unmanagedCopy,
} from "../findings.ts";
import type { Departure } from "./departure.ts";
import { mustLoseLabel } from "./emptied_entries.ts";
import { AddressCollisions } from "../judge/address_collisions.ts";
import {
  type ConflictInput,
  findHostConflict,
  oneSiteKeyBetween,
} from "../judge/host_conflicts.ts";
import {
  hasMetadata,
  isAsStored,
  isCreatedDuringHold,
  isGone,
  type LiveObject,
  ownerLabel,
  parentOf,
  summarizeDesired,
  UNFINISHED_KEY,
} from "../live/objects.ts";
import { type BlockCause, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import type { RefusedObject } from "../../../sources/ingest/received.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import type { Policy } from "../../../core/safety/closed_policies.ts";
import { ROUTE } from "../../../core/safety/stages/objects.ts";
import { onlySwitches } from "../../../core/safety/switch_weights.ts";

/** Creates an object, or updates it if `live` is set. */
export interface Write {
  readonly kind: string;
  readonly name: string;
  readonly resource: Resource;
  readonly live: LiveObject | undefined;
  /** See `ObjectChange.isTakeover`. */
  readonly isTakeover?: boolean;
}

/**
 * A write that is not attempted. `live` is the version that stays served: the owner's object, or
 * another source's rule that was identical to the owner's.
 */
export interface RefusedWrite extends Write {
  /** Absent if its scope cannot be watched. */
  readonly cause?: BlockCause;
  readonly hasRefusedEndpoints?: boolean;
}

export interface ClusterPlan {
  readonly writes: readonly Write[];
  readonly refused: readonly RefusedWrite[];
  /** Writes that would only remove the annotation of an object that was created during a hold. */
  readonly marked: readonly Write[];
  /** The owner's objects that are no longer desired. */
  readonly orphans: readonly LiveObject[];
  /** The owner's objects whose host another owner is entitled to. They are deleted. */
  readonly displaced: readonly LiveObject[];
  /** By key, the causes of the writes and joins that would do harm if they were made now. */
  readonly waits?: ReadonlyMap<string, BlockCause>;
  /** The objects of other sources that are identical to desired ones. */
  readonly copies: readonly LiveObject[];
  /**
   * On a replica, the hashes that the owner's Lease is to show other sites, most important first.
   */
  readonly offers?: ReadonlySet<string>;
  /** On a replica, the security policies that the owner's Lease is to keep until they take over. */
  readonly policies?: readonly Policy[];
  /** On a replica, whether a write waits for a source whose Lease may expire without an event. */
  readonly awaitsOtherSites?: boolean;
  /** On a replica, the keys of the refused rules that equal the goal of their owner's stages. */
  readonly inOwnerStages?: ReadonlySet<string> | undefined;
  /** On a replica, the orphans and displaced objects that stay for other sources. */
  readonly departures?: ReadonlyMap<LiveObject, Departure>;
  /** On a replica, the entry of another owner for each displaced rule of a host. */
  readonly evictedBy?: ReadonlyMap<LiveObject, LiveObject>;
  /** All objects of the owner, and the other owners' entries to which it adds endpoints. */
  readonly owned: readonly LiveObject[];
  /** The hosts of all desired entries. */
  readonly hosts: ReadonlySet<string>;
  readonly problems: readonly SinkProblem[];
}

/** Another owner's entry to which this owner adds endpoints. */
export interface Membership {
  readonly entry: LiveObject;
  /** The entry under this owner's name for it. The guard, grants and blocks treat it as its own. */
  readonly asOwn: LiveObject;
  readonly workloads: readonly LiveObject[];
}

export interface PlanInput extends ConflictInput {
  /** Objects of a kind that is missing here are left alone. */
  readonly desired: Collections;
  /** The objects that a receiver has refused, by key. They override those in `desired`. */
  readonly refused?: ReadonlyMap<string, RefusedObject> | undefined;
  /** The objects that must go, whatever is desired, and the problems that are known already. */
  readonly evicted?: readonly LiveObject[];
  readonly problems?: readonly SinkProblem[];
  /** The keys of the desired objects for which an object of another owner serves. */
  readonly satisfied?: ReadonlySet<string>;
  /** By the owner's name for the entry. */
  readonly memberships?: ReadonlyMap<string, Membership>;
  /** Resources in any other scope are skipped. */
  readonly isWatched: (scope: Scope) => boolean;
  /** Whether the grants let an entry share a host with a Kubernetes Service. Default: true. */
  readonly mayMove?: ((entry: ObjectName, host: string) => boolean) | undefined;
  /** The suffix that completes short hosts, such as `svc.cluster.local`. */
  readonly clusterDomain: string;
  /** The names of the tunnelled entries whose files have `resolution: DNS`. */
  readonly resolvedAtSite?: ReadonlySet<string> | undefined;
  /** Set if `desired` has a stage of an edit, during which proxies may still have older rules. */
  readonly isStage?: boolean | undefined;
  /** By key, the wanted objects of the running stages. */
  readonly stagedGoals?: ReadonlyMap<string, Resource> | undefined;
  /**
   * By name, the `resolution: DNS` form of each entry in `resolvedAtSite` that loses localities.
   */
  readonly dnsForms?: ReadonlyMap<string, Resource> | undefined;
}

export function plan(input: PlanInput): ClusterPlan {
  const { owner, desired, objects } = input;
  const label = ownerLabel(owner);
  const writes: Write[] = [];
  const displaced = (input.evicted ?? []).filter(({ isTerminating }) => !isTerminating);
  const problems = [...input.problems ?? []];
  const refused: RefusedWrite[] = [];
  const marked: Write[] = [];
  const copies = [...input.copies ?? []];
  const hosts = new Set<string>();
  const collisions = new AddressCollisions(objects, label);
  const own = (live: LiveObject | undefined) =>
    live?.owner === label && !isGone(live) ? live : undefined;
  const refuse = (write: Write, why: SinkProblem) => {
    problems.push(why);
    refused.push({
      ...write,
      live: own(membershipOf(write, input) ?? write.live),
      cause: blockCauseOf(why),
    });
  };
  const isRefused = (object: ObjectName) =>
    Boolean(input.refused?.size && input.refused.has(keyOf(object)));
  for (const object of input.refused?.values() ?? []) {
    const { name } = object.resource;
    const live = membershipOf({ kind: object.kind, name }, input) ?? objects.get(object.kind, name);
    refused.push({ ...object, name, live: own(live) });
  }
  for (const [kind, collection] of desired) {
    for (const resource of collection) {
      const { name } = resource;
      const live = objects.get(kind, name);
      const write = { kind, name, resource, live };
      const wanted = summarizeDesired(resource);
      for (const host of wanted.hosts) hosts.add(host);
      if (isRefused(write) || input.satisfied?.has(keyOf(write))) continue;
      if (input.mayWrite !== undefined && isServedByOther(write, label)) {
        copies.push(live!);
        continue;
      }
      if (wanted.invalid !== undefined) {
        refuse(write, invalidMetadata(write, wanted.invalid));
        continue;
      }
      if (!input.isWatched({ kind, namespace: namespaceOf(name) })) {
        refused.push({ ...write, live: undefined });
        continue;
      }
      if (wanted.problem !== undefined) {
        refuse(write, problem(RULES.rejected, write, wanted.problem, "upgrade Pinnace"));
        continue;
      }
      const rivalry = live !== undefined && live.owner !== label
        ? { problem: conflictOverName(resource, live, owner) }
        : findHostConflict(write, input);
      const conflict = rivalry?.problem.severity === "error"
        ? rivalry
        : collisions.judge(resource, live) ?? rivalry;
      if (conflict?.problem.severity === "error") {
        refuse(conflict.displaces ? { ...write, live: undefined } : write, conflict.problem);
        if (conflict.displaces && !live!.isTerminating) displaced.push(live!);
        continue;
      }
      if (conflict !== undefined) problems.push(conflict.problem);
      problems.push(...findOverlaps(write, input));
      if (!isCurrent(write, input)) writes.push(write);
      else if (isCreatedDuringHold(live!)) marked.push(write);
      else if (live!.digest !== wanted.digest) problems.push(mutated(live!));
    }
  }
  const orphans: LiveObject[] = [];
  const owned = ownedObjects(input);
  for (const live of owned) {
    const collection = desired.get(live.kind);
    if (collection === undefined || isGone(live) || parentOf(live) !== undefined) continue;
    if (live.isTerminating) problems.push(terminating(live));
    else if (collection.get(live.name) !== undefined || isRefused(live)) continue;
    else if (live.isWritten) orphans.push(live);
    else problems.push(unmanagedCopy(live));
  }
  return { writes, refused, marked, orphans, displaced, copies, owned, hosts, problems };
}

function conflictOverName(resource: Resource, live: LiveObject, owner: string): SinkProblem {
  const key = oneSiteKeyBetween(resource, live);
  if (key !== undefined) return oneSiteConflict(resource.name, live, key);
  const isUnrelatedRoute = live.kind === ROUTE && live.owner === undefined &&
    onlySwitches(resource) &&
    !live.ruledHosts?.some((host) => summarizeDesired(resource).ruledHosts?.includes(host));
  return isUnrelatedRoute ? switchRouteConflict(live, owner) : nameConflict(live, owner);
}

/** Whether another source has written the same object, as sites with one file do. */
function isServedByOther({ live, resource }: Write, label: string): boolean {
  if (live?.owner === undefined || live.owner === label || isGone(live)) return false;
  return isCopyOf(resource, live);
}

/** Whether another source's object has the same effect as a resource. */
export function isCopyOf(resource: Resource, live: LiveObject): boolean {
  const { annotations } = summarizeDesired(resource);
  return hasSpecOf(resource, live) && oneSiteKeyBetween(resource, live) === undefined &&
    annotations[DRY_RUN_KEY] === live.annotations[DRY_RUN_KEY] &&
    live.annotations[UNFINISHED_KEY] === undefined;
}

export function hasSpecOf(resource: Resource, live: LiveObject): boolean {
  return withEitherExport(resource, (form) => live.digest === summarizeDesired(form).digest);
}

export function ownedObjects({ objects, owner, memberships }: PlanInput): LiveObject[] {
  const joined = memberships?.values().map(({ asOwn }) => asOwn) ?? [];
  return [...objects.ownedBy(ownerLabel(owner)), ...joined];
}

export function membershipOf({ kind, name }: ObjectName, input: PlanInput): LiveObject | undefined {
  return kind === SERVICE_ENTRY ? input.memberships?.get(name)?.asOwn : undefined;
}

/** Reports the Services and the other owners' entries that compete for an entry's traffic. */
function findOverlaps(write: Write, input: PlanInput): SinkProblem[] {
  const { objects } = input;
  const { hosts, listeners = [] } = summarizeDesired(write.resource);
  const problems: SinkProblem[] = [];
  for (const host of hosts) {
    const service = clashingService(write.resource, host, input);
    if (service !== undefined) problems.push(serviceHost(write, host, service));
  }
  for (const listener of listeners) {
    const other = objects.find(listener).values().find((one) =>
      one.owner !== write.live?.owner && !one.hosts.some((host) => hosts.includes(host))
    );
    if (other !== undefined) problems.push(addressConflict(write, listener, other));
  }
  return problems;
}

/** Returns the Service that has a host of an entry, unless `toCluster` shares the host with it. */
export function clashingService(
  entry: Resource,
  host: string,
  { objects, clusterDomain, mayMove = () => true }: PlanInput,
): string | undefined {
  const service = serviceOf(host, clusterDomain);
  if (service === undefined || objects.get(SERVICE, service) === undefined) return undefined;
  const isMoving = clusterShareOf(summarizeDesired(entry).annotations) !== undefined;
  return isMoving && mayMove({ kind: SERVICE_ENTRY, name: entry.name }, host) ? undefined : service;
}

export function isCurrent(
  { live, resource }: Write,
  { owner, storedAs, objects }: PlanInput,
): boolean {
  if (live === undefined || isGone(live) || mustLoseLabel(live, objects)) return false;
  const stored = storedAs.get(resource);
  if (stored !== undefined && isAsStored(live, stored)) return true;
  const { digest } = stored ?? summarizeDesired(resource);
  return live.digest === digest && hasMetadata(live, resource, owner);
}

/** Returns the `namespace/name` of the Service that would have this host. */
export function serviceOf(host: string, clusterDomain: string): string | undefined {
  const [, name, namespace, domain] = /^([^.*]+)\.([^.]+)\.(svc\..+)$/.exec(host) ?? [];
  const isOfCluster = domain === clusterDomain || domain === "svc.cluster.local";
  return isOfCluster ? `${namespace}/${name}` : undefined;
}
