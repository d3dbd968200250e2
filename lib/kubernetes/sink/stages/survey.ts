/**
 * An edit that changes a route is written in stages, and the objects that the route connects go
 * through them together. This collects such a group, with the served and the wanted version of each
 * object. A blocked object counts as unchanged. No I/O.
 */
import { type BlockedObject, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import type { Surroundings } from "../../../core/safety/stages/edit.ts";
import { hostsOfEntry } from "../../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import {
  groupsOf,
  keyOfObject,
  type RelatedObjects,
  RULE,
  type StagedObject,
} from "../../../core/safety/stages/objects.ts";
import type { StageOptions } from "../../../core/safety/stages/running_stage.ts";
import { wildcardLinks, wildcardRulesOf } from "../../../core/safety/stages/wildcard_groups.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { parentOf } from "../live/objects.ts";
import type { OwnerPlan } from "../plan/planner.ts";
import type { WriteStep } from "../plan/step.ts";
import type { Review } from "../order/steps_input.ts";
import { lastingBlocks, removalsOf, writesOf } from "./changes.ts";
import { type ObjectVersions, OwnerObjects } from "./owner_objects.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

/** The wanted state of an owner, as it would be written without stages. */
export interface Goal {
  readonly desired: Collections;
  readonly planned: OwnerPlan;
  readonly review: Review;
  readonly blocked: () => readonly BlockedObject[];
  /** An entry may pass although it is blocked, as when it is written inline for lack of WorkloadEntries. */
  readonly passing: () => readonly ObjectName[];
  readonly hasFailed: (step: WriteStep) => boolean;
  /** When the recovery from an outage ends, if one runs. Nothing was written in the outage. */
  readonly recoversAt: number | undefined;
  /** Whether a live object must go at once, because its source may no longer have it. */
  readonly isWithdrawn: (object: ObjectName) => boolean;
}

export interface ClusterGroup extends
  RelatedObjects,
  Surroundings,
  Pick<
    StageOptions,
    | "routedByOthers"
    | "areRulesFixed"
    | "hasEntry"
    | "isJoining"
    | "isCreated"
    | "isSatisfied"
    | "changesOwner"
    | "skipsRoutes"
    | "wildcardRules"
  > {
  /** The keys of its objects. */
  readonly keys: readonly string[];
  /** The objects that a stage may replace, by key. Each has the state of its live version. */
  readonly free: ReadonlyMap<string, ObjectName & { readonly state: string }>;
  /** The writes of the wanted versions of the `free` objects. */
  readonly writes: readonly WriteStep[];
}

/** An object of a stage, and a state of the cluster in which it needs no write. */
export interface Confirmed {
  readonly object: StagedObject;
  readonly state: string;
}

interface Sides {
  readonly served: StagedObject | undefined;
  readonly wanted: StagedObject | undefined;
  readonly isFree: boolean;
}

export class Survey {
  readonly blocks: ReadonlyMap<string, BlockedObject>;
  readonly #goal: Goal;
  readonly #objects: OwnerObjects;
  readonly #confirmed: ReadonlyMap<string, Confirmed>;
  readonly #writes: ReadonlyMap<string, readonly WriteStep[]>;
  readonly #passing: ReadonlySet<string>;
  readonly #removals: ReadonlySet<string>;
  readonly #displaced: ReadonlySet<string>;
  readonly #joining: ReadonlySet<string>;
  #links: Parameters<typeof groupsOf>[2];

  /** Yields after each of the owner's objects. `seeds` are the hosts whose groups are needed. */
  static *of(
    goal: Goal,
    index: ObjectIndex,
    confirmed: ReadonlyMap<string, Confirmed>,
    seeds: ReadonlySet<string>,
  ): Generator<void, Survey> {
    const objects = new OwnerObjects(index);
    const survey = new Survey(goal, objects, confirmed);
    yield* objects.read(goal.planned.plan.owned, goal.desired);
    const objectsFor = (host: string) => survey.#objectsFor(host, new Map());
    survey.#links = wildcardLinks(seeds, objectsFor, () => survey.#hostsOfChangingEntries());
    return survey;
  }

  private constructor(
    goal: Goal,
    objects: OwnerObjects,
    confirmed: ReadonlyMap<string, Confirmed>,
  ) {
    const { planned, review } = this.#goal = goal;
    this.#objects = objects;
    this.#confirmed = confirmed;
    this.#writes = writesOf(planned);
    const failed = this.#writes.keys().filter((key) => this.#writes.get(key)!.some(goal.hasFailed));
    this.blocks = lastingBlocks(goal.blocked(), new Set(failed));
    this.#passing = new Set(goal.passing().map(keyOf));
    this.#removals = new Set(removalsOf(planned, review).map(keyOf));
    this.#displaced = new Set([...planned.plan.displaced, ...review.withdrawn ?? []].map(keyOf));
    this.#joining = joiningEntriesOf(planned);
  }

  groupAround(host: string): ClusterGroup {
    const members = new Map<ObjectVersions, Sides>();
    const [group] = groupsOf([host], (next) => this.#objectsFor(next, members), this.#links);
    const all = [...members.keys()];
    const rules = all.filter(({ kind }) => kind === RULE);
    const free = all.filter((one) => members.get(one)!.isFree)
      .map((one) => ({ kind: one.kind, name: one.name, state: this.#objects.stateOf(one) }));
    const takeover = this.#goal.review.takeovers?.takeoverOf(
      all.filter(({ live }) => live !== undefined),
      all.filter(({ wanted }) => wanted !== undefined),
    );
    // The hosts of a revoked source keep their entries until those of the next owner are written.
    const isWithdrawn = (object: ObjectName): boolean =>
      takeover === undefined && this.#goal.isWithdrawn(object);
    return {
      ...group!,
      ...takeover,
      keys: all.map(keyOf),
      free: new Map(free.map((one) => [keyOf(one), one])),
      writes: free.flatMap((one) => this.#writes.get(keyOf(one)) ?? []),
      others: this.#objects.othersIn(all),
      routedByOthers: this.#objects.routedByOthers(all),
      areRulesFixed: rules.length > 0 && rules.every((one) => this.blocks.has(keyOf(one))),
      hasEntry: all.some(({ kind, live }) => kind === SERVICE_ENTRY && live !== undefined),
      wildcardRules: wildcardRulesOf(group!, (next) => this.#objectsFor(next, new Map())),
      isJoining: ({ kind, resource }) => kind === SERVICE_ENTRY && this.#joining.has(resource.name),
      isCreated: (object) =>
        this.#writes.get(keyOfObject(object))?.some(({ kind }) => kind === SERVICE_ENTRY) === true,
      isSatisfied: (object) => object.kind === RULE && this.#onlyGoes(keyOfObject(object)),
      mayRetain: ({ kind, resource: { name } }) =>
        !this.#displaced.has(keyOf({ kind, name })) && !isWithdrawn({ kind, name }),
    };
  }

  /** Whether the live version is deleted, and no other is written in its place. */
  #onlyGoes(key: string): boolean {
    return !this.#writes.has(key) && (this.#removals.has(key) || this.#displaced.has(key));
  }

  /** Adds the objects that it finds to `members`. */
  #objectsFor(
    host: string,
    members: Map<ObjectVersions, Sides>,
  ): Pick<RelatedObjects, "served" | "wanted"> {
    const sides = Array.from(
      this.#objects.having(host),
      (one) => members.getOrInsertComputed(one, () => this.#sidesOf(one)),
    );
    return {
      served: sides.flatMap(({ served }) => served ?? []),
      wanted: sides.flatMap(({ wanted }) => wanted ?? []),
    };
  }

  #hostsOfChangingEntries(): string[] {
    return [...this.#writes.keys(), ...this.#removals]
      .flatMap((key) => [...this.#objects.having(key)])
      .filter(({ kind }) => kind === SERVICE_ENTRY)
      .flatMap(({ live, wanted }) => [...live?.hosts ?? [], ...wanted ? hostsOfEntry(wanted) : []]);
  }

  #sidesOf(versions: ObjectVersions): Sides {
    const { kind, live } = versions;
    const key = keyOf(versions);
    const wanted = versions.wanted && { kind, resource: versions.wanted };
    const isBlocked = this.blocks.has(key) && !this.#passing.has(key);
    const isChanging = this.#writes.has(key) || this.#removals.has(key) || this.#displaced.has(key);
    // If the owner has no live version, another site's identical object is served instead.
    if (wanted && !isBlocked && !isChanging) return { served: wanted, wanted, isFree: !!live };
    const confirmed = this.#confirmed.get(key);
    const isConfirmed = confirmed?.state === this.#objects.stateOf(versions);
    const served = isConfirmed ? confirmed.object : this.#objects.asSent(versions);
    if (isBlocked || !isChanging) return { served, wanted: served, isFree: false };
    return { served, wanted, isFree: true };
  }
}

/**
 * Returns the names of the wanted entries that are served only through their WorkloadEntries. That
 * includes one which is about to replace the entry that its site has inherited under another name.
 */
function joiningEntriesOf({ plan: { writes, owned }, workloads }: OwnerPlan): Set<string> {
  const isEntry = ({ kind }: ObjectName): boolean => kind === SERVICE_ENTRY;
  const live = owned.filter(isEntry);
  const served = new Set(owned.map(parentOf));
  const hosts = new Set(live.flatMap(({ hosts }) => hosts));
  const ownWrites = writes.filter(isEntry).filter(({ name, resource }) =>
    !served.has(name) || !hostsOfEntry(resource).some((host) => hosts.has(host))
  );
  const parents = [...served, ...workloads.steps.map(({ parent }) => parent)];
  return new Set(parents.filter((one) => one !== undefined))
    .difference(new Set([...live, ...ownWrites].map(({ name }) => name)));
}
