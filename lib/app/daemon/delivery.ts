/** Wires the parts that take published snapshots to peers and sinks. */
import { monotonicClock } from "../../base/util/clock.ts";
import { programId } from "../../base/util/program_id.ts";
import { systemSlices } from "../../base/util/slices.ts";
import { resolveHost } from "../../core/net/dial/dial_target.ts";
import type { NamespaceRecord, StatefulSinkServices } from "../../core/plugin/sink_host.ts";
import type { Overlay } from "../../core/rollout/overlay.ts";
import type { RolloutStore } from "../../core/rollout/rollout_store.ts";
import { IstiodStages, type IstiodStagesOptions } from "../../core/rollout/stages/istiod_stages.ts";
import type { StoredStages } from "../../core/rollout/stages/stored.ts";
import { collectionsFor } from "../../core/server/collections.ts";
import { DiscoveryServer } from "../../core/server/discovery_server.ts";
import {
  combineObservers,
  isIstiod,
  type SessionObserver,
} from "../../core/server/session/session_info.ts";
import type { Sessions } from "../../core/server/session/sessions.ts";
import type { CacheFolder } from "../../core/store/cache_folder.ts";
import type { SnapshotStore } from "../../core/store/store.ts";
import { Istiods } from "../../core/rollout/stages/istiods.ts";
import { IstiodWatch, type StoredIstiod } from "./istiod_watch.ts";
import { type FileProgress, FileReports } from "./fleet/file_report.ts";
import { LiveEndpoints } from "./live_endpoints.ts";
import { RolloutController } from "./rollout_controller.ts";
import { portOptions, type SharedParts } from "./shared_parts.ts";
import { SinkManager } from "./sink_manager.ts";
import { logUnresolved } from "./telemetry/peer_log.ts";
import { StoredViews } from "./views/stored_views.ts";
import { type HealthFile, StateFile } from "../../core/store/state_file.ts";
import type { Consumer } from "../../core/plugin/consumer.ts";
import { lackingWithdrawals } from "../admin/blocked.ts";
import type { ReportAudience, SiteReport } from "../../base/model/fleet.ts";
import type { UsedView } from "../../core/server/session/wave_assignments.ts";
import { RetainedTargets, type StoredTargets } from "../../sites/tunnel/retained_targets.ts";
import type { ReceiverBackend } from "../../sources/receiver/backend.ts";
import { Editions } from "./fleet/editions.ts";

export interface DeliveryOptions {
  readonly store: SnapshotStore;
  readonly storeFolder: string;
  /** Stores the snapshot that each wave is served. */
  readonly rollouts: RolloutStore;
  readonly health: HealthFile;
  readonly views: StateFile<UsedView>;
  readonly viewFiles: CacheFolder;
  readonly stages: StateFile<StoredStages>;
  readonly istiods: StateFile<StoredIstiod>;
  readonly retained: StateFile<StoredTargets>;
  readonly editions: StateFile<unknown>;
}

interface DeliveryHooks
  extends
    Pick<StatefulSinkServices, "incomplete" | "isWithdrawn" | "onServiceRanges">,
    Pick<ReceiverBackend, "sinkFor"> {
  /** A function, because the record is created after the delivery. */
  readonly namespaces: () => NamespaceRecord;
  readonly onBlocked: () => void;
  /** Called with each response to an istiod. */
  readonly onIstiod: () => void;
  readonly onStaged: IstiodStagesOptions["onReport"];
  readonly report: (audience: ReportAudience) => SiteReport;
  readonly fileProgress: () => FileProgress;
  readonly pulledFrom: (server: string) => readonly string[];
}

/** The delivery, as the sources and their tunnels use it. */
export interface Downstream {
  readonly overlay: Overlay;
  /** The discovery streams, whose responses a warm-up withholds. */
  readonly sessions: Sessions;
  readonly sinks: Pick<SinkManager, "status">;
  consumers(): readonly Consumer[];
}

/** Holds the rollout, its overlay, the discovery server and the sinks. The daemon runs them. */
export class Delivery implements Downstream {
  readonly rollouts: RolloutController;
  readonly stages: IstiodStages;
  readonly istiods: IstiodWatch;
  readonly retainedTargets: RetainedTargets;
  readonly editions: Editions;
  readonly live: LiveEndpoints;
  readonly discovery: DiscoveryServer;
  readonly storedViews: StoredViews;
  readonly sinks: SinkManager;

  constructor(shared: SharedParts, options: DeliveryOptions, hooks: DeliveryHooks) {
    const { log, folder, commands, telemetry } = shared;
    const collections = () => collectionsFor(shared.settings().unknownCollection);
    const { rollout, observer } = this.rollouts = new RolloutController({
      log,
      suggest: commands.admin,
      store: options.rollouts,
      history: options.store,
      sessions: () => this.discovery.sessions.list(),
      sinks: () => this.sinks.members(),
      firstChecks: () => this.live.firstChecks,
      beforeSave: (targets) => this.saveAhead("rollout", (wave) => targets.get(wave)),
      cache: shared.cache,
      folder,
    });
    const istiods = new Istiods();
    const refresh = (): void => this.live.overlay.refresh([], monotonicClock.now());
    const stages = this.stages = new IstiodStages({
      file: options.stages,
      istiods,
      clock: monotonicClock,
      refresh,
      isWithdrawn: hooks.isWithdrawn,
      onReport: hooks.onStaged,
      onUnconfirmed: () =>
        log.logger("rollout").warn("an edit continues without istiod's ACK of its stage", {
          hint: "keep the old machines until istiod is connected and current",
        }),
    });
    this.istiods = new IstiodWatch({
      file: options.istiods,
      istiods,
      onForget: refresh,
      clock: monotonicClock,
      suggest: commands.admin,
      onReport: hooks.onStaged,
    });
    this.retainedTargets = new RetainedTargets(options.retained);
    const staging: Partial<SessionObserver> = {
      sent: (session) => {
        if (!isIstiod(session.peer)) return;
        stages.serves(session);
        hooks.onIstiod();
      },
      closed: (session) => isIstiod(session.peer) && stages.closed(session),
    };
    this.live = new LiveEndpoints(
      shared,
      rollout,
      options.health,
      () => lackingWithdrawals(this.consumers(), this.sinks.status()),
      (snapshots) => {
        this.istiods.follow(snapshots);
        return stages.follow(snapshots);
      },
    );
    this.storedViews = new StoredViews({
      folder: options.viewFiles,
      programId,
      server: () => this.discovery,
      logger: log.logger("view"),
      clock: monotonicClock,
      slices: systemSlices(),
    });
    const { sessions } = this.discovery = new DiscoveryServer({
      ...portOptions(shared, "listen"),
      log,
      suggest: commands.offline,
      targets: this.live.overlay,
      sender: shared.sender,
      usedViews: options.views,
      viewCache: this.storedViews,
      observer: combineObservers(telemetry.sessions, observer, staging, this.istiods.observer),
      collections,
      state: shared.serving,
    });
    sessions.withholding.subscribe(() => rollout.bypass(sessions.withholding.active));
    const fileReports = new FileReports();
    const editions = this.editions = new Editions(options.editions);
    this.sinks = new SinkManager({
      incomplete: hooks.incomplete,
      isWithdrawn: hooks.isWithdrawn,
      onServiceRanges: hooks.onServiceRanges,
      namespaces: {
        get known() {
          return hooks.namespaces().known;
        },
        add: (added) => hooks.namespaces().add(added),
      },
      log: log.logger("sink"),
      folder,
      clock: monotonicClock,
      random: Math.random,
      onNack: (member) => rollout.refused(member),
      onBlocked: hooks.onBlocked,
      observe: telemetry.sink,
      settings: shared.settings,
      streams: {
        sessions,
        dial: shared.dial,
        resolve: resolveHost,
        stopping: shared.stopping,
        storeFolder: options.storeFolder,
        limiter: shared.limiter,
        retainedTargets: this.retainedTargets,
        connectionLog: telemetry.connections,
        collections,
        pulledFrom: hooks.pulledFrom,
        followPrimaries: (stream, lead) => this.live.leads.set(stream, lead),
        reports: {
          build: hooks.report,
          filesAt: (session, collections) =>
            fileReports.describe(hooks.fileProgress(), session, collections),
          editionAt: (session, sink) => editions.describe(hooks.fileProgress(), session, sink),
          judged: (sink, verdict) => editions.judged(sink, verdict),
          failed: (error) =>
            log.logger("sink").error("cannot report to the receiver until it reconnects", {
              error,
            }),
        },
        observer: telemetry.links,
        unresolved: logUnresolved(log, commands.offline),
      },
    }, hooks.sinkFor);
  }

  get overlay(): Overlay {
    return this.live.overlay;
  }

  get sessions(): Sessions {
    return this.discovery.sessions;
  }

  /** Returns the discovery streams, and the sinks that have none. */
  consumers(): Consumer[] {
    return [...this.sessions.list(), ...this.sinks.consumers()];
  }

  /** Saves what the stages need, here and at receivers, if a restart finds these snapshots. */
  async saveAhead(...upcoming: Parameters<IstiodStages["saveAhead"]>): Promise<void> {
    await Promise.all([this.stages.saveAhead(...upcoming), this.retainedTargets.saved]);
  }
}
