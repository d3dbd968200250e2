/**
 * A wave has a new snapshot, but its istiods must not get a changed route in one step. This
 * computes the snapshot that they are served instead, with each group of related hosts in its
 * current stage, and moves a group on when its pause is over. `core/safety/stages/` decides what
 * each stage contains. There is no I/O or clock here, and the generators yield after each group or
 * object, for time slices.
 */
import { runToCompletion } from "../../../base/util/run_to_completion.ts";
import { coveringHosts } from "../../convert/analysis/visibility_index.ts";
import { sourceLabel } from "../../convert/source_label.ts";
import {
  type BlockedObject,
  keyOf,
  type ObjectName,
  stagedCause,
} from "../../../base/model/blocks.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { changesOf } from "../../snapshot/changes_of.ts";
import { hostsOfEntry } from "../../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { type Snapshot, sourceOf } from "../../snapshot/snapshot.ts";
import {
  groupsOf,
  hostsOf,
  type RelatedObjects,
  STAGED_KINDS,
  type StagedObject,
} from "../../safety/stages/objects.ts";
import { withoutBackends } from "../../safety/resolve/exposed_entries.ts";
import { withoutParts } from "../../safety/stages/parts.ts";
import { withReplacements } from "../../safety/stages/replacements.ts";
import { stageBlocks } from "../../safety/stages/report.ts";
import type { RunningStage } from "../../safety/stages/running_stage.ts";
import { Stager } from "../../safety/stages/stager.ts";
import { wildcardLinks, wildcardRulesOf } from "../../safety/stages/wildcard_groups.ts";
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
  /**
   * The end of the pause, as the stager has computed it. The stager is given an earlier time until
   * the pause is really over.
   */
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

/** The snapshot that a wave's istiods keep while its next stage is being planned. */
interface Serving {
  /** The wave's newest snapshot. */
  readonly wanted: Snapshot;
  readonly served: Snapshot;
  readonly blocks: readonly BlockedObject[];
}

const NOT_PLANNED = stagedCause("the next stage is being planned");

export class WaveStages {
  readonly #stager = new Stager();
  readonly #index = new ConnectionIndex();
  #wanted: Snapshot;
  #served: Snapshot;
  #substitutes: ReadonlyMap<string, Substitute>;
  #runs: readonly Run[] = [];
  #blocks: readonly BlockedObject[] = [];
  #isResumed: boolean;
  /** Set from {@link hold} until the end of the running {@link advance}. */
  #held: Serving | undefined;

  /** `resumed` has the objects that an earlier process served in place of those of `snapshot`. */
  constructor(snapshot: Snapshot, resumed: readonly Substitute[] = []) {
    this.#wanted = snapshot;
    this.#substitutes = new Map(resumed.map((one) => [keyOf(one), one]));
    this.#served = runToCompletion(withSubstitutes(snapshot, resumed));
    this.#isResumed = resumed.length > 0;
  }

  /** The snapshot for the istiods. It is the wave's own, unless a stage is running. */
  get served(): Snapshot {
    return this.#held?.served ?? this.#served;
  }

  get isRunning(): boolean {
    return this.#runs.length > 0 || this.#held !== undefined;
  }

  get blocks(): readonly BlockedObject[] {
    return this.#held?.blocks ?? this.#blocks;
  }

  /** Returns the remote source of a staged object, also of one that the snapshot no longer has. */
  sourceOf({ kind, name }: ObjectName): string | undefined {
    return sourceOf(this.#held?.wanted.origins, kind, name) ??
      sourceOf(this.#wanted.origins, kind, name) ??
      this.#substitutes.get(keyOf({ kind, name }))?.source;
  }

  /** Indexes the objects ahead of the first change of a route. It may overlap an {@link advance}. */
  *prepare(): Generator<void, void> {
    if (!this.#index.hasStarted) yield* this.#index.follow(this.#wanted.collections);
  }

  /**
   * Takes the wave's snapshot, and moves on from each stage whose pause is over. {@link served}
   * changes only in the last step. Calls must not overlap.
   */
  *advance(wanted: Snapshot, input: StageInput): Generator<void, void> {
    const hosts = yield* this.#hostsToDecide(wanted, input);
    const runs = hosts.size > 0 ? yield* this.#nextRuns(hosts, wanted, input) : this.#runs;
    if (runs !== this.#runs || wanted !== this.#wanted || this.#isResumed) {
      yield* this.#serve(runs, wanted);
    }
    this.#isResumed = false;
    this.#held = undefined;
  }

  /** Keeps the served routes, subsets and endpoints in `newest`, while an {@link advance} is unfinished. */
  hold(newest: Snapshot): void {
    if (newest === this.#held?.wanted) return;
    this.#held = undefined;
    if (newest === this.#wanted && !this.#isResumed) return;
    const collections = new Map(newest.collections);
    const blocks = new Map(this.#blocks.map((one) => [keyOf(one), one]));
    for (const kind of STAGED_KINDS) {
      const served = this.#served.collections.get(kind)!;
      for (const { name } of changesOf(served, collections.get(kind))) {
        const key = keyOf({ kind, name });
        if (!blocks.has(key)) blocks.set(key, { kind, name, ...NOT_PLANNED });
      }
      collections.set(kind, served);
    }
    const served = { ...newest, collections };
    this.#held = { wanted: newest, served, blocks: [...blocks.values()] };
  }

  /**
   * Returns the objects with which another process would continue from what is served now, whether
   * it starts with the last snapshot or with one of `upcoming`.
   */
  *substitutesFor(upcoming: readonly Snapshot[]): Generator<void, Substitute[]> {
    const { collections, origins } = this.#wanted;
    const runs = this.#runs;
    const substitutes = new Map(this.#substitutes);
    for (const next of upcoming.filter((one) => one.collections !== collections)) {
      const keepsRules = RULE_KINDS
        .every((kind) => collections.get(kind)?.version === next.collections.get(kind)?.version);
      if (keepsRules && runs.length === 0) continue;
      const running = keepsRules && new Set(runs.flatMap(({ objects }) => objects.map(keyOf)));
      for (const kind of STAGED_KINDS) {
        const changes = changesOf(collections.get(kind), next.collections.get(kind));
        for (const { name, before: resource } of changes) {
          const key = keyOf({ kind, name });
          if (substitutes.has(key) || (running && !running.has(key))) continue;
          substitutes.set(key, { kind, name, resource, source: sourceOf(origins, kind, name) });
          yield;
        }
      }
    }
    return [...substitutes.values()];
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

  /** Makes the waits for ACKs start over: all of them, or those that began at `since` or later. */
  postpone(now: number, since = -Infinity): void {
    for (const { timing } of this.#runs) if (timing.servedAt >= since) timing.servedAt = now;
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
    return isOver(timing, now) || substitutes.some((one) => {
      const source = one.source ?? sourceOf(this.#wanted.origins, one.kind, one.name);
      return source !== undefined && isWithdrawn(source, one);
    });
  }

  /** Returns the hosts whose rules change, and those in a stage that is due or has other objects. */
  *#hostsToDecide({ collections }: Snapshot, input: StageInput): Generator<void, Set<string>> {
    const before = this.#wanted.collections;
    const hosts = yield* changedHosts(RULE_KINDS, before, collections);
    if (this.#isResumed) {
      return hosts.union(yield* changedHosts(STAGED_KINDS, this.#served.collections, before));
    }
    if (this.#runs.length === 0) return hosts;
    const changed = yield* changedHosts(STAGED_KINDS, before, collections);
    const touched = new Set(changed.values().flatMap((host) => [...coveringHosts(host)]));
    for (const run of this.#runs) {
      if (!run.hosts.some((host) => touched.has(host)) && !this.#isDue(run, input)) continue;
      for (const host of run.hosts) hosts.add(host);
      yield;
    }
    return hosts;
  }

  *#nextRuns(
    hosts: ReadonlySet<string>,
    wanted: Snapshot,
    input: StageInput,
  ): Generator<void, Run[]> {
    yield* this.#index.follow(wanted.collections);
    const findServed = yield* this.#index.finderIn(this.#served.collections);
    const findWanted = yield* this.#index.finderIn(wanted.collections);
    const earlier = new Map<string, Run>();
    for (const run of this.#runs) {
      for (const host of run.hosts) earlier.set(host, run);
      yield;
    }
    const untouched = new Set(this.#runs);
    const decided: Run[] = [];
    const objectsFor = (host: string) => ({ served: findServed(host), wanted: findWanted(host) });
    const changing = () =>
      runToCompletion(changedHosts([SERVICE_ENTRY], this.#served.collections, wanted.collections));
    const links = wildcardLinks([...hosts, ...earlier.keys()], objectsFor, changing);
    for (const group of groupsOf(hosts, objectsFor, links)) {
      const previous = group.hosts.flatMap((host) => earlier.get(host) ?? []);
      for (const run of previous) untouched.delete(run);
      const wildcardRules = wildcardRulesOf(group, objectsFor);
      const run = this.#runOf(group, wildcardRules, previous[0]?.timing, wanted, input);
      if (run !== undefined) decided.push(run);
      yield;
    }
    return [...untouched, ...decided];
  }

  *#serve(runs: readonly Run[], wanted: Snapshot): Generator<void, void> {
    const substitutes = new Map<string, Substitute>();
    for (const run of runs) {
      for (const one of run.substitutes) substitutes.set(keyOf(one), one);
      yield;
    }
    const isSame = wanted === this.#wanted && areSame(substitutes, this.#substitutes);
    if (!isSame) this.#served = yield* withSubstitutes(wanted, [...substitutes.values()]);
    if (runs !== this.#runs) this.#blocks = runs.flatMap(({ blocks }) => blocks);
    this.#runs = runs;
    this.#substitutes = substitutes;
    this.#wanted = wanted;
  }

  #runOf(
    whole: RelatedObjects,
    wildcardRules: readonly StagedObject[],
    previous: Timing | undefined,
    wanted: Snapshot,
    { now, pause, isWithdrawn }: StageInput,
  ): Run | undefined {
    const hasWithdrawn = ({ served }: RelatedObjects) =>
      this.#hasWithdrawn(served.map(nameOf), isWithdrawn);
    const rest = hasWithdrawn(whole) ? withoutParts(whole, hasWithdrawn) : whole;
    const kept = new Set(rest.served);
    const withdrawn = whole.served.filter((one) => !kept.has(one));
    const group = { ...rest, served: [...rest.served, ...emptiedEntries(withdrawn, rest.wanted)] };
    const isPaused = previous !== undefined && !isOver(previous, now);
    const options = {
      now: isPaused ? Math.min(now, previous.due - 1) : now,
      pause,
      ownsRules: true,
      filters: wanted.settings.peers.map(({ labels }) => labels)
        .filter((labels) => Object.keys(labels).length > 0),
      skipsRoutes: rest !== whole && rest.served.length === 0,
      wildcardRules,
      changesOwner: this.#changesOwner(group, wanted),
      ownerOf: (entry: string) => sourceLabel(sourceOf(wanted.origins, SERVICE_ENTRY, entry) ?? ""),
    };
    const first = this.#stager.next(group, { ...options, withdrawn, isResumed: this.#isResumed });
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

  #changesOwner(group: RelatedObjects, { origins }: Snapshot): boolean {
    const entriesOf = (objects: readonly StagedObject[]) =>
      objects.map(nameOf).filter(({ kind }) => kind === SERVICE_ENTRY);
    const owners = new Set(entriesOf(group.served).map((one) => this.#earlierSourceOf(one)));
    return entriesOf(group.wanted).some(({ kind, name }) =>
      !owners.has(sourceOf(origins, kind, name))
    );
  }

  #substitutesOf(
    { objects }: RunningStage,
    group: RelatedObjects,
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

/** A withdrawn entry whose host passes to another source stays for the stages, without endpoints. */
function emptiedEntries(
  withdrawn: readonly StagedObject[],
  wanted: readonly StagedObject[],
): StagedObject[] {
  if (withdrawn.length === 0) return [];
  const isEntry = ({ kind }: StagedObject): boolean => kind === SERVICE_ENTRY;
  const hosts = new Set(wanted.filter(isEntry).flatMap(({ resource }) => hostsOfEntry(resource)));
  return withdrawn.filter(isEntry)
    .filter(({ resource }) => hostsOfEntry(resource).some((host) => hosts.has(host)))
    .map(({ kind, resource }) => ({ kind, resource: withoutBackends(resource, {}) }));
}

function* changedHosts(
  kinds: readonly string[],
  from: Collections,
  to: Collections,
): Generator<void, Set<string>> {
  const hosts = new Set<string>();
  for (const kind of kinds) {
    for (const { before, after } of changesOf(from.get(kind), to.get(kind))) {
      for (const resource of [before, after]) {
        for (const host of resource ? hostsOf({ kind, resource }) : []) hosts.add(host);
      }
      yield;
    }
  }
  return hosts;
}

function isOver({ length, servedAt, acceptedAt = Infinity }: Timing, now: number): boolean {
  return now >= Math.min(acceptedAt, servedAt + ISTIOD_TIMEOUT) + length;
}

function nameOf({ kind, resource }: StagedObject): ObjectName {
  return { kind, name: resource.name };
}

function areSame(a: ReadonlyMap<string, Substitute>, b: ReadonlyMap<string, Substitute>): boolean {
  return a.size === b.size && a.entries().every(([key, one]) => {
    const known = b.get(key);
    return known !== undefined && known.resource?.version === one.resource?.version;
  });
}

function* withSubstitutes(
  snapshot: Snapshot,
  substitutes: readonly Substitute[],
): Generator<void, Snapshot> {
  if (substitutes.length === 0) return snapshot;
  return { ...snapshot, collections: yield* withReplacements(snapshot.collections, substitutes) };
}
