/** Wires the parts that take published snapshots to peers and sinks. */
import { monotonicClock } from "../base/clock.ts";
import { resolveHost } from "../net/dial/dial_target.ts";
import type { NamespaceRecord, StatefulSinkServices } from "../plugin/sink_host.ts";
import type { RolloutStore } from "../rollout/rollout_store.ts";
import { collectionsFor } from "../server/collections.ts";
import { DiscoveryServer } from "../server/discovery_server.ts";
import { combineObservers } from "../server/session/session_info.ts";
import type { SnapshotStore } from "../store/store.ts";
import { LiveEndpoints } from "./live_endpoints.ts";
import { RolloutController } from "./rollout_controller.ts";
import { portOptions, type SharedParts } from "./shared_parts.ts";
import { SinkManager } from "./sink_manager.ts";
import { logUnresolved } from "./telemetry/peer_log.ts";
import { type HealthFile, StateFile } from "../store/state_file.ts";
import type { Consumer } from "../admin/consumer.ts";
import { lackingWithdrawals } from "../admin/blocked.ts";
import type { ReportAudience, SiteReport } from "../model/fleet.ts";
import type { UsedView } from "../server/session/wave_assignments.ts";
import type { Backend } from "../receiver/backend.ts";

export interface DeliveryOptions {
  readonly store: SnapshotStore;
  readonly storeFolder: string;
  /** Stores the snapshot that each wave is served. */
  readonly rollouts: RolloutStore;
  readonly health: HealthFile;
  readonly views: StateFile<UsedView>;
}

interface DeliveryHooks
  extends Pick<StatefulSinkServices, "incomplete" | "onServiceRanges">, Pick<Backend, "sinkFor"> {
  /** A function, because the record is created after the delivery. */
  readonly namespaces: () => NamespaceRecord;
  readonly onBlocked: () => void;
  readonly report: (audience: ReportAudience) => SiteReport;
  readonly pulledFrom: (server: string) => readonly string[];
}

/** Holds the rollout, its overlay, the discovery server and the sinks. The daemon runs them. */
export class Delivery {
  readonly rollouts: RolloutController;
  readonly live: LiveEndpoints;
  readonly discovery: DiscoveryServer;
  readonly sinks: SinkManager;
  readonly consumers =
    (): Consumer[] => [...this.discovery.sessions.list(), ...this.sinks.consumers()];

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
      cache: shared.cache,
      folder,
    });
    this.live = new LiveEndpoints(
      shared,
      rollout,
      options.health,
      () => lackingWithdrawals(this.consumers(), this.sinks.status()),
    );
    const { sessions } = this.discovery = new DiscoveryServer({
      ...portOptions(shared, "listen"),
      log,
      suggest: commands.offline,
      targets: this.live.overlay,
      sender: shared.sender,
      usedViews: options.views,
      observer: combineObservers(telemetry.sessions, observer),
      collections,
      state: shared.serving,
    });
    sessions.withholding.subscribe(() => rollout.bypass(sessions.withholding.active));
    this.sinks = new SinkManager({
      incomplete: hooks.incomplete,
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
        storeFolder: options.storeFolder,
        limiter: shared.limiter,
        collections,
        pulledFrom: hooks.pulledFrom,
        reports: {
          build: hooks.report,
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
}
