/**
 * Takes what one wave's istiods are served to each new snapshot, in stages where a route changes.
 * It has no I/O or clock.
 */
import { sourceLabel } from "../../convert/source_label.ts";
import { type BlockedObject, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { changesOf } from "../../snapshot/changes_of.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { type Snapshot, sourceOf } from "../../snapshot/snapshot.ts";
import {
  type Group,
  groupsOf,
  hostsOf,
  STAGED_KINDS,
  type StagedObject,
} from "../../safety/stages/objects.ts";
import { withoutParts } from "../../safety/stages/parts.ts";
import { stageBlocks } from "../../safety/stages/report.ts";
import { type RunningStage, Stager } from "../../safety/stages/stager.ts";
import { ConnectionIndex } from "./connection_index.ts";
import { ISTIOD_TIMEOUT } from "./istiods.ts";
import type { Substitute } from "./stored.ts";
import type { Collections } from "../../snapshot/collection.ts";

/** Times are in milliseconds. */
export interface StageInput {
  readonly now: number;
  /** The value of `push.stagePause`. */
  readonly pause: number;
  /** Whether a source has been revoked, or has lost its grant for an object. */
  readonly isWithdrawn: (source: string, object: ObjectName) => boolean;
}

/** A stage's pause counts only from the time at which every istiod has it. */
interface Timing {
  /** The end of the pause for the stager, whose time stops before it until the pause is over. */
  readonly due: number;
  readonly length: number;
  servedAt: number;
  acceptedAt?: number | undefined;
}

/** A group of hosts that is in a stage. */
interface Run {
  readonly hosts: readonly string[];
  readonly objects: readonly ObjectName[];
  readonly substitutes: readonly Substitute[];
  readonly blocks: readonly BlockedObject[];
  readonly timing: Timing;
}

export class WaveStages {
  readonly #stager = new Stager();
  readonly #index = new ConnectionIndex();
  #wanted: Snapshot;
  #served: Snapshot;
  #substitutes: ReadonlyMap<string, Substitute>;
  #runs: readonly Run[] = [];
  #isResumed: boolean;

  /** `resumed` is what an earlier process served in place of the objects of `snapshot`. */
  constructor(snapshot: Snapshot, resumed: readonly Substitute[] = []) {
    this.#wanted = snapshot;
    this.#substitutes = new Map(resumed.map((one) => [keyOf(one), one]));
    this.#served = withSubstitutes(snapshot, resumed);
    this.#isResumed = resumed.length > 0;
  }

  /** Equal to the last snapshot unless a stage is running. */
  get served(): Snapshot {
    return this.#served;
  }

  get isRunning(): boolean {
    return this.#runs.length > 0;
  }

  get substitutes(): Substitute[] {
    return [...this.#substitutes.values()];
  }

  get blocks(): BlockedObject[] {
    return this.#runs.flatMap(({ blocks }) => blocks);
  }

  /** Returns the remote source of a staged object, also of one that the snapshot no longer has. */
  sourceOf({ kind, name }: ObjectName): string | undefined {
    return sourceOf(this.#wanted.origins, kind, name) ??
      this.#substitutes.get(keyOf({ kind, name }))?.source;
  }

  /** Indexes the objects ahead of the first change of a route. */
  prepare(): Generator<void, void> {
    return this.#index.follow(this.#wanted.collections);
  }

  /** Takes the wave's snapshot, and moves on from each stage whose pause is over. */
  advance(wanted: Snapshot, input: StageInput): void {
    const groups = this.#groupsOf(this.#hostsToDecide(wanted, input), wanted.collections);
    const earlier = new Map(this.#runs.flatMap((run) => run.hosts.map((host) => [host, run])));
    const decided = new Set(groups.flatMap(({ hosts }) => hosts));
    const untouched = this.#runs.filter(({ hosts }) => !hosts.some((host) => decided.has(host)));
    this.#runs = untouched.concat(groups.flatMap((group) => {
      const previous = group.hosts.values().map((host) => earlier.get(host)).find(Boolean);
      return this.#runOf(group, previous?.timing, wanted, input) ?? [];
    }));
    this.#isResumed = false;

    const substitutes = this.#runs.flatMap((run) => run.substitutes);
    const isSame = wanted === this.#wanted && areSame(substitutes, this.#substitutes);
    if (!isSame) this.#served = withSubstitutes(wanted, substitutes);
    this.#substitutes = new Map(substitutes.map((one) => [keyOf(one), one]));
    this.#wanted = wanted;
  }

  /** Starts the pause of each stage that the istiods have accepted. */
  confirm(isAccepted: (objects: readonly ObjectName[]) => boolean, now: number): void {
    for (const { objects, timing } of this.#runs) {
      if (timing.acceptedAt === undefined && isAccepted(objects)) timing.acceptedAt = now;
    }
  }

  /** Makes the pauses start over, because an istiod may lack their stages. */
  restartPauses(): void {
    for (const { timing } of this.#runs) timing.acceptedAt = undefined;
  }

  /** Makes the waits for ACKs start over, because none would show that the proxies have the stage. */
  postpone(now: number): void {
    for (const { timing } of this.#runs) timing.servedAt = now;
  }

  /** Whether a stage has run out of time without the ACK of every istiod. */
  isOverdue(now: number): boolean {
    return this.#runs.some(({ timing }) => timing.acceptedAt === undefined && isOver(timing, now));
  }

  /** Whether {@link advance} has work even without a new snapshot. */
  isDue(input: StageInput): boolean {
    return this.#runs.some((run) => this.#isDue(run, input));
  }

  #isDue({ timing, substitutes }: Run, { now, isWithdrawn }: StageInput): boolean {
    return isOver(timing, now) || this.#hasWithdrawn(substitutes, isWithdrawn);
  }

  /** Returns the hosts whose rules change, and those in a stage that is due or has other objects. */
  #hostsToDecide({ collections }: Snapshot, input: StageInput): Set<string> {
    const before = this.#wanted.collections;
    const hosts = changedHosts(RULE_KINDS, before, collections);
    if (this.#isResumed) {
      return hosts.union(changedHosts(STAGED_KINDS, this.#served.collections, before));
    }
    if (this.#runs.length === 0) return hosts;
    const touched = changedHosts(STAGED_KINDS, before, collections);
    const runs = this.#runs
      .filter((run) => run.hosts.some((host) => touched.has(host)) || this.#isDue(run, input));
    return hosts.union(new Set(runs.flatMap((run) => run.hosts)));
  }

  #groupsOf(hosts: ReadonlySet<string>, wanted: Collections): Group[] {
    if (hosts.size === 0) return [];
    this.#index.follow(wanted);
    const findServed = this.#index.finderIn(this.#served.collections);
    const findWanted = this.#index.finderIn(wanted);
    return groupsOf(hosts, (host) => ({ served: findServed(host), wanted: findWanted(host) }));
  }

  #runOf(
    whole: Group,
    previous: Timing | undefined,
    wanted: Snapshot,
    { now, pause, isWithdrawn }: StageInput,
  ): Run | undefined {
    const hasWithdrawn = ({ served }: Group) => this.#hasWithdrawn(served.map(nameOf), isWithdrawn);
    const group = hasWithdrawn(whole) ? withoutParts(whole, hasWithdrawn) : whole;
    if (group !== whole && group.served.length === 0) {
      this.#stager.forget(group.hosts);
      return undefined;
    }
    const isPaused = previous !== undefined && !isOver(previous, now);
    const options = {
      now: isPaused ? Math.min(now, previous.due - 1) : now,
      pause,
      ownerOf: (entry: string) => sourceLabel(sourceOf(wanted.origins, SERVICE_ENTRY, entry) ?? ""),
    };
    const first = this.#stager.next(group, { ...options, isResumed: this.#isResumed });
    // The stager starts a pause when it finds its stage served, which this one is about to be.
    const stage = first && this.#stager.next({ ...group, served: first.objects }, options);
    if (stage === undefined) return undefined;

    const { due } = stage;
    const length = due === Infinity ? 0 : due - options.now;
    return {
      hosts: group.hosts,
      objects: [...stage.objects, ...whole.served].map(nameOf),
      substitutes: this.#substitutesOf(stage, group, wanted, isWithdrawn),
      blocks: stageBlocks(stage, group),
      timing: length > 0 && due === previous?.due ? previous : { due, length, servedAt: now },
    };
  }

  #substitutesOf(
    { objects }: RunningStage,
    group: Group,
    wanted: Snapshot,
    isWithdrawn: StageInput["isWithdrawn"],
  ): Substitute[] {
    const staged = new Map(objects.map((one) => [keyOf(nameOf(one)), one.resource]));
    const names = new Map(
      [...objects, ...group.wanted].map(nameOf).map((one) => [keyOf(one), one]),
    );
    return Array.from(names, ([key, name]): Substitute => {
      // A stage has nothing of a withdrawn source, even under one of its names.
      const source = this.#hasWithdrawn([name], isWithdrawn)
        ? sourceOf(wanted.origins, name.kind, name.name)
        : this.#earlierSourceOf(name);
      return { ...name, resource: staged.get(key), source };
    }).filter(({ kind, name, resource }) =>
      resource?.version !== wanted.collections.get(kind)?.get(name)?.version
    );
  }

  #hasWithdrawn(objects: readonly ObjectName[], isWithdrawn: StageInput["isWithdrawn"]): boolean {
    return objects.some((object) => {
      const source = this.#earlierSourceOf(object);
      return source !== undefined && isWithdrawn(source, object);
    });
  }

  #earlierSourceOf({ kind, name }: ObjectName): string | undefined {
    return this.#substitutes.get(keyOf({ kind, name }))?.source ??
      sourceOf(this.#wanted.origins, kind, name);
  }
}

function changedHosts(kinds: readonly string[], from: Collections, to: Collections): Set<string> {
  const objects = kinds.flatMap((kind) =>
    [...changesOf(from.get(kind), to.get(kind))]
      .flatMap(({ before, after }) => [before ?? [], after ?? []].flat())
      .map((resource) => ({ kind, resource }))
  );
  return new Set(objects.flatMap(hostsOf));
}

function isOver({ length, servedAt, acceptedAt = Infinity }: Timing, now: number): boolean {
  return now >= Math.min(acceptedAt, servedAt + ISTIOD_TIMEOUT) + length;
}

function nameOf({ kind, resource }: StagedObject): ObjectName {
  return { kind, name: resource.name };
}

function areSame(list: readonly Substitute[], byKey: ReadonlyMap<string, Substitute>): boolean {
  return list.length === byKey.size && list.every((one) => {
    const known = byKey.get(keyOf(one));
    return known !== undefined && known.resource?.version === one.resource?.version;
  });
}

function withSubstitutes(snapshot: Snapshot, substitutes: readonly Substitute[]): Snapshot {
  if (substitutes.length === 0) return snapshot;
  const collections = new Map(snapshot.collections);
  for (const [kind, own] of Map.groupBy(substitutes, ({ kind }) => kind)) {
    const resources = own.flatMap(({ resource }) => resource ?? []);
    collections.set(kind, collections.get(kind)!.patch(resources, own.map(({ name }) => name)));
  }
  return { ...snapshot, collections };
}
