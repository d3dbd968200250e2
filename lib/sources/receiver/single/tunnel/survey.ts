/**
 * A single receiver needs ports for the tunnelled endpoints that its sources have sent, and for
 * older ones that a wave is still served. This file tracks both groups of endpoints, and finds the
 * backends whose ports may have to change, so that an update need not visit every site. Backends
 * are identified by their placeholder addresses (stand-ins). There is no I/O here.
 */
import { Readers } from "../../../../base/util/indexes/readers.ts";
import { runToCompletion } from "../../../../base/util/run_to_completion.ts";
import { changesOf } from "../../../../core/snapshot/changes_of.ts";
import { Collection, type Collections } from "../../../../core/snapshot/collection.ts";
import { rolesOf } from "../../../../sites/tunnel/roles.ts";
import type { Demand } from "./port_keeper.ts";
import { SelectedLabelIndex } from "./selected_labels.ts";
import type { HostUse, TunnelledObject } from "./stand_ins.ts";
import { changedStandIns, type ObjectChanges, TunnelledSet } from "./tunnelled_set.ts";

/** The tunnelled objects of one source or wave, as of the last version that was read. */
class Followed {
  readonly objects = new TunnelledSet();
  /** The version whose labels are counted. */
  counted: Collections | undefined;
}

export class Survey {
  readonly selected = new SelectedLabelIndex();
  readonly #sources = new Map<string, Followed>();
  readonly #sourcesByStandIn = new Readers<string>();
  /** The first wave's snapshot, and for each other one the resources in which it differs. */
  readonly #waves: Followed[] = [];
  #served: readonly Collections[] = [];
  #kept: ReadonlySet<TunnelledObject> = new Set();
  #changed = new Set<string>();

  /** The newest objects of a source. */
  objectsOf(source: string): TunnelledObject[] {
    return [...this.#sources.get(source)?.objects.objects() ?? []];
  }

  sourcesOf(standIns: Iterable<string>): Set<string> {
    return this.#sourcesByStandIn.of(standIns);
  }

  /** Returns the objects that the waves are served, or those with any of these stand-ins. */
  served(standIns?: Iterable<string>): TunnelledObject[] {
    if (standIns === undefined) return this.#waves.flatMap(({ objects }) => [...objects.objects()]);
    const found = [...standIns]
      .flatMap((one) => this.#waves.flatMap(({ objects }) => [...objects.withStandIn(one)]));
    return [...new Set(found)];
  }

  /**
   * Reads a source's set. Returns whether its tunnelled objects have changed. Calls must not
   * overlap.
   */
  *followSource(source: string, collections: Collections | undefined): Generator<void, boolean> {
    const followed = this.#sources.get(source) ?? new Followed();
    this.#sources.set(source, followed);
    const { removed, added } = yield* followed.objects.follow(collections);
    // Every new version counts, because its endpoints need a decision on their ports.
    for (const { hosts } of [...removed, ...added]) this.touch(hosts.keys());
    this.#sourcesByStandIn.set(source, new Set(followed.objects.standIns()));
    yield* this.#count(followed, collections);
    if (collections === undefined) this.#sources.delete(source);
    return removed.length + added.length > 0;
  }

  /** Reads the snapshots of the waves. Returns whether their tunnelled objects have changed. */
  followServed([first, ...others]: readonly Collections[]): boolean {
    this.#served = first ? [first, ...others.map((one) => additionsTo(first, one))] : [];
    while (this.#waves.length < this.#served.length) this.#waves.push(new Followed());
    const all = this.#waves
      .map(({ objects }, index) => runToCompletion(objects.follow(this.#served[index])));
    for (const changes of all) this.touch(changedStandIns(changes));
    return all.some(({ removed, added }) => removed.length + added.length > 0);
  }

  /** Counts the labels of the served snapshots, which {@link followServed} has no time for. */
  *countServed(): Generator<void, void> {
    for (const [index, wave] of this.#waves.entries()) {
      yield* this.#count(wave, this.#served[index]);
    }
  }

  /** Ends a round. `kept` are the earlier objects that are served in place of others. */
  finish(kept: ReadonlySet<TunnelledObject>): void {
    const changes: ObjectChanges = {
      removed: [...this.#kept.difference(kept)],
      added: [...kept.difference(this.#kept)],
    };
    this.#kept = kept;
    this.touch(changedStandIns(changes));
    // A kept endpoint keeps its role, although the change that waits may have removed its subset.
    this.selected.retain([...kept].flatMap(usesIn).flatMap(labelsOf));
    const labels = this.selected.takeChanged();
    if (labels.size === 0) return;
    const sets = [...this.#sources.values(), ...this.#waves];
    const all = [...sets.flatMap(({ objects }) => [...objects.objects()]), ...kept].flatMap(usesIn);
    const selected = all.filter((use) => labelsOf(use).some((label) => labels.has(label)));
    this.touch(selected.map(({ standIn }) => standIn));
  }

  /** Counts these stand-ins as changed. */
  touch(standIns: Iterable<string>): void {
    for (const standIn of standIns) this.#changed.add(standIn);
  }

  /** Returns the stand-ins whose backends or roles may have changed since the last call. */
  takeChanged(): ReadonlySet<string> {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  /** Returns the endpoints with these stand-ins, and their roles. */
  *demandFor(
    standIns: ReadonlySet<string>,
  ): Generator<void, Pick<Demand, "wanted" | "served" | "roles">> {
    const isInScope = ({ standIn }: HostUse): boolean => standIns.has(standIn);
    const newest = [...this.sourcesOf(standIns)].flatMap((source) => this.objectsOf(source));
    const wanted = newest.flatMap(usesIn).filter(isInScope);
    const older = new Set([...this.served(standIns), ...this.#kept]).difference(new Set(newest));
    const served = [...older].flatMap(usesIn).filter(isInScope);
    return {
      roles: yield* rolesOf([...wanted, ...served], this.selected),
      wanted: wanted.flatMap(({ backends }) => backends),
      served: served.flatMap(({ backends }) => backends),
    };
  }

  *#count(followed: Followed, collections: Collections | undefined): Generator<void, void> {
    yield* this.selected.replace(followed.counted, collections);
    followed.counted = collections;
  }
}

function usesIn({ hosts }: TunnelledObject): HostUse[] {
  return [...hosts.values()];
}

function labelsOf({ uses }: HostUse): string[] {
  return uses.flatMap(({ labels }) => labels);
}

/** Returns the resources of `other` that `base` lacks, or has in another version. */
function additionsTo(base: Collections, other: Collections): Collections {
  return new Map(Array.from(other, ([kind, all]) => {
    const changed = changesOf(base.get(kind), all).flatMap(({ after }) => after ? [after] : []);
    return [kind, Collection.of(all.anyType, changed)];
  }));
}
