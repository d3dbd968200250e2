/** Wires the parts that turn the configuration and remote sources into published snapshots. */
import { monotonicClock } from "../../base/util/clock.ts";
import type { SourceStore } from "../../sources/ingest/received.ts";
import { resolveHost } from "../../core/net/dial/dial_target.ts";
import { MergeController } from "../../sources/merge/merge_controller.ts";
import {
  Publisher,
  type PublisherEvent,
  type PublisherOptions,
} from "../../core/publish/publisher.ts";
import type { Sessions } from "../../core/server/session/sessions.ts";
import { hasAdsClient } from "../../sources/xds/node.ts";
import type { SnapshotStore } from "../../core/store/store.ts";
import type { IstiodWatch } from "./istiod_watch.ts";
import { MeshRanges } from "./mesh_ranges.ts";
import { ServedFindings } from "./served_findings.ts";
import { portOptions, type SharedParts } from "./shared_parts.ts";
import { SourceManager } from "./source_manager.ts";
import { logTokenProblems, reportWarmup } from "./telemetry/source_log.ts";
import type { StateFile, WarmupMarker } from "../../core/store/state_file.ts";
import type { Block } from "../../base/model/blocks.ts";
import type { Overlay } from "../../core/rollout/overlay.ts";
import { PendingRoutes } from "../../sources/receiver/single/pending_routes.ts";
import type { IstiodStages } from "../../core/rollout/stages/istiod_stages.ts";
import { kubernetesSinks } from "../../base/model/kubernetes_sinks.ts";
import { stagePauseOf } from "../../base/model/settings.ts";
import { UnionConflicts } from "../../sources/receiver/single/union_conflicts.ts";
import type { TunnelHost } from "./receiver_tunnels.ts";
import { sourceOf } from "../../core/snapshot/snapshot.ts";

export interface IntakeOptions {
  readonly store: SnapshotStore;
  /** The store's folder, also while snapshots are kept in memory only. */
  readonly storeFolder: string;
  /** Stores the resources received from other sources. */
  readonly sources: SourceStore;
  readonly warmup: WarmupMarker;
  readonly tunnelPorts: TunnelHost["file"];
  /** Stores the reports of a single receiver's sources. */
  readonly fleet: StateFile<unknown>;
  readonly workerUrl: string;
}

interface IntakeHooks extends Pick<TunnelHost, "consumers" | "sinks" | "isStoreCopied"> {
  /** The discovery streams, whose responses a warm-up withholds. */
  readonly sessions: Sessions;
  readonly overlay: Overlay;
  readonly stages: IstiodStages;
  readonly istiods: Pick<IstiodWatch, "blocksOf">;
  /** Aborted at shutdown. */
  readonly signal: AbortSignal;
  readonly onEvent: (event: PublisherEvent) => void;
  readonly beforeSave: NonNullable<PublisherOptions["beforeSave"]>;
  /** The objects that the sinks without a stream have not written. */
  readonly sinkBlocks: () => readonly Block[];
  readonly identified: (source: string, server: string) => void;
}

/** Holds the publisher, the merge and the sources. The daemon starts and disposes of them. */
export class Intake {
  readonly merge: MergeController;
  readonly publisher: Publisher;
  readonly ranges: MeshRanges;
  readonly rules: ServedFindings;
  readonly sources: SourceManager;

  constructor(shared: SharedParts, options: IntakeOptions, hooks: IntakeHooks) {
    const { log, telemetry } = shared;
    const merge = this.merge = new MergeController(log, {
      clock: monotonicClock,
      sites: () => this.sources.sources.presence((name) => this.sources.backend.leftAt?.(name)),
      isConnected: (name) => !this.sources.sources.isAway(name),
      refresh: (names) => {
        if (!shared.cache.current) return;
        const { overlay } = hooks;
        overlay.refresh([...names, ...overlay.delayedNames()], monotonicClock.now());
      },
    });
    hooks.overlay.setFilter((entry) => merge.withdrawals!.filter(entry));
    this.rules = new ServedFindings(log, () => this.sources.addresses());
    const onEvent = (event: PublisherEvent): void => {
      if (event.kind === "restored") log.configure(event.stored.snapshot.settings.log);
      if (event.kind === "published") this.sources.published(event.publication.snapshot);
      hooks.onEvent(event);
      telemetry.publisher(event);
      if (event.kind !== "published") return;
      this.sources.sources.review();
      merge.withdrawals!.update();
      merge.logFindings();
      this.rules.published(event.publication.snapshot);
    };
    const publisher = this.publisher = new Publisher({
      cache: shared.cache,
      store: options.store,
      clock: monotonicClock,
      createMerger: merge.createMerger,
      isWarmingUp: () => hooks.sessions.withholding.reasons.some(({ key }) => key === "warmup"),
      settle: () => this.sources.sources.reviewWinners(),
      beforeSave: hooks.beforeSave,
      onEvent,
    });
    this.ranges = new MeshRanges(shared.settings, log);
    const pendingRoutes = this.#createPendingRoutes(shared, hooks);
    const conflicts = new UnionConflicts({
      network: () => this.ranges.network,
      merge,
      blockedEntries: (source) => this.sources.sources.blockedEntries(source),
      sinkBlocks: hooks.sinkBlocks,
      sourceOf: (kind, name) => sourceOf(publisher.newest?.origins, kind, name),
      waiting: (source) => [
        ...pendingRoutes.blocksOf(source),
        ...hooks.stages.blocksOf(source),
        ...hooks.istiods.blocksOf(source),
        ...this.sources.tunnelling?.routes.blocksOf(source) ?? [],
        ...this.sources.sources.heldObjects(source),
      ],
    });
    this.sources = new SourceManager({
      ...portOptions(shared, "receive"),
      store: options.sources,
      suggest: shared.commands.admin,
      offline: shared.commands.offline,
      contacts: options.fleet,
      warmup: {
        marker: options.warmup,
        flushed: () => publisher.flushed(),
        withhold: reportWarmup(log, hooks.sessions.withholding),
      },
      workerUrl: options.workerUrl,
      sender: shared.sender,
      offer: (name, collections, options) => {
        publisher.offer(name, collections, options);
        pendingRoutes.offered(name, collections);
      },
      guardLimit: () => publisher.guardLimit,
      onHold: onEvent,
      pause: () => publisher.pause(),
      allowed: (name, namespaces, isConfined) => {
        if (merge.allow(name, namespaces, isConfined)) publisher.mergeSettingsChanged();
      },
      granted: (name, grants) => {
        if (merge.setGrants(name, grants)) publisher.mergeSettingsChanged();
      },
      verdicts: {
        held: () => this.sources.sources.holds(),
        hidden: (name) => merge.hidden(name),
      },
      conflictsOf: (name) => conflicts.of(name),
      sharedEntries: () => merge.sharedEntries(),
      takeChanges: () => conflicts.takeChanges(),
      onEvent: telemetry.sources,
      observer: telemetry.receiver,
      tokenProblem: logTokenProblems(log),
      state: shared.serving,
      sites: { folder: shared.folder, storeFolder: options.storeFolder, log: log.logger("enrol") },
      tunnelHost: {
        ...shared,
        ...hooks,
        file: options.tunnelPorts,
        pause: () => publisher.pause(),
      },
      pullLog: log.logger("pull"),
      streams: {
        dial: shared.dial,
        resolve: resolveHost,
        observer: telemetry.pulls,
        identified: hooks.identified,
        hasClient: (node, address) => hasAdsClient(hooks.sessions.list(), node, address),
      },
    });
  }

  #createPendingRoutes({ cache }: SharedParts, hooks: IntakeHooks): PendingRoutes {
    const clusters = () => {
      const settings = cache.current?.snapshot.settings;
      return settings && stagePauseOf(settings.push) > 0 ? kubernetesSinks(settings) : [];
    };
    return new PendingRoutes({
      clock: monotonicClock,
      signal: hooks.signal,
      hasStages: () => hooks.stages.isActive || clusters().length > 0,
      istiods: hooks.stages,
      published: () => this.publisher.flushed(),
      sinks: () =>
        hooks.consumers().filter(({ sink }) => clusters().some(({ name }) => name === sink)),
      onReport: (source) => this.sources.sources.review([source]),
    });
  }
}
