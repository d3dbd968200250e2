/** Wires the parts that turn the configuration and remote sources into published snapshots. */
import { monotonicClock } from "../../base/util/clock.ts";
import { Publisher, type PublisherEvent } from "../../core/publish/publisher.ts";
import type { StateFile } from "../../core/store/state_file.ts";
import type { SnapshotStore } from "../../core/store/store.ts";
import { MergeController } from "../../sources/merge/merge_controller.ts";
import { PendingRoutes } from "../../sources/receiver/single/pending_routes.ts";
import { UnionConflicts } from "../../sources/receiver/single/union_conflicts.ts";
import { UnwrittenChanges } from "../../sources/receiver/single/unwritten_changes.ts";
import { Backends } from "./backends.ts";
import type { Delivery } from "./delivery.ts";
import { Destination } from "./destination.ts";
import { MeshRanges } from "./mesh_ranges.ts";
import { ServedFindings } from "./served_findings.ts";
import type { SharedParts } from "./shared_parts.ts";
import {
  SourceManager,
  type SourceManagerOptions,
  type SourceNeighbours,
} from "./source_manager.ts";

export interface IntakeOptions extends SourceManagerOptions {
  readonly store: SnapshotStore;
  /** Stores the reports of a single receiver's sources. */
  readonly fleet: StateFile<unknown>;
}

interface IntakeHooks extends Pick<SourceNeighbours, "identified"> {
  readonly onEvent: (event: PublisherEvent) => void;
}

/** Holds the publisher, the merge and the sources. The daemon starts and disposes of them. */
export class Intake {
  readonly sources: SourceManager;
  readonly merge: MergeController;
  readonly backends: Backends;
  readonly rules: ServedFindings;
  readonly publisher: Publisher;
  readonly ranges: MeshRanges;
  readonly #shared: SharedParts;
  readonly #hooks: IntakeHooks;

  constructor(shared: SharedParts, options: IntakeOptions, delivery: Delivery, hooks: IntakeHooks) {
    const { log, cache } = this.#shared = shared;
    const { identified } = this.#hooks = hooks;
    const { overlay, sessions, stages, istiods, sinks } = delivery;
    const clock = monotonicClock;

    const destination = new Destination();
    const manager = this.sources = new SourceManager(shared, options, {
      destination,
      delivery,
      identified,
      onHold: (event) => this.#report(event),
    });
    const { sources } = manager;
    const merge = this.merge = new MergeController(log, { clock, sites: manager, cache, overlay });
    const backends = this.backends = new Backends({
      log,
      file: options.fleet,
      receiver: manager,
      merge,
    });
    this.rules = new ServedFindings(log, () => backends.addresses());
    const publisher = this.publisher = new Publisher({
      cache,
      store: options.store,
      clock,
      createMerger: merge.createMerger,
      isWarmingUp: () => sessions.withholding.reasons.some(({ key }) => key === "warmup"),
      settle: () => sources.reviewWinners(merge.exposedMembers(this.publisher.newest)),
      beforeSave: (snapshot) => delivery.saveAhead("publisher", () => snapshot),
      onEvent: (event) => this.#observe(event),
    });
    const ranges = this.ranges = new MeshRanges(shared.settings, log);
    const followed = { clock, signal: shared.stopping, publisher, sources };
    const pendingRoutes = new PendingRoutes({ ...followed, stages });
    const { rollout } = delivery.rollouts;
    const unwritten = new UnwrittenChanges({ ...followed, cache, sinks, rollout });
    const delayers = [unwritten, pendingRoutes, stages, istiods, manager];
    const conflicts = new UnionConflicts({ merge, publisher, ranges, sources, sinks, delayers });
    destination.connect({ publisher, merge, conflicts, pendingRoutes, unwritten, backends });
  }

  #observe(event: PublisherEvent): void {
    if (event.kind === "restored") this.#shared.log.configure(event.stored.snapshot.settings.log);
    if (event.kind !== "published") return this.#report(event);
    const { snapshot } = event.publication;
    this.sources.published(snapshot);
    this.#report(event);
    this.sources.sources.review();
    this.merge.published();
    this.rules.published(snapshot);
  }

  #report(event: PublisherEvent): void {
    this.#hooks.onEvent(event);
    this.#shared.telemetry.publisher(event);
  }
}
