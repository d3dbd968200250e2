/**
 * Wires and runs the process. It starts from the store if the config files are unchanged or
 * invalid, and from the files otherwise, then follows changes to the files.
 */
import { setImmediate } from "node:timers";
import type { SinkStatus } from "../../core/plugin/sink.ts";
import { AdminListenError } from "../admin/http.ts";
import { makeSeed } from "../../core/config/worker/seed.ts";
import type { Log } from "../../base/log/log.ts";
import { boundsOf } from "../../base/model/bounds.ts";
import type { Settings } from "../../base/model/settings.ts";
import { monotonicClock, systemClock } from "../../base/util/clock.ts";
import { untilAborted } from "../../base/util/until_aborted.ts";
import type { Publisher } from "../../core/publish/publisher.ts";
import { type Publication, SnapshotCache } from "../../core/snapshot/cache.ts";
import { ClientScheduler } from "../../core/net/listen/client_scheduler.ts";
import { ConnectionLimiter } from "../../core/net/listen/connection_limiter.ts";
import { ListenError } from "../../core/net/listen/listener.ts";
import { Sender } from "../../core/net/grpc/sender.ts";
import { ServingState } from "../../core/net/grpc/serving_state.ts";
import { Alerting } from "./alerting.ts";
import { ClientCertificates, clientUses } from "./client_certificates.ts";
import { ConfigFollower, type ConfigFollowerOptions } from "./config/config_follower.ts";
import { ConfigState, type ConfigStateOptions } from "./config/config_state.ts";
import { dialWith } from "../../core/net/dial/dial_target.ts";
import type { DiscoveryServer } from "../../core/server/discovery_server.ts";
import type { SourceManager } from "./source_manager.ts";
import { createTelemetry } from "./telemetry/telemetry.ts";
import { AdminService } from "./admin_service.ts";
import { sinkAlerts, type SinkManager } from "./sink_manager.ts";
import type { RolloutController } from "./rollout_controller.ts";
import { folderOf } from "./config/store_path.ts";
import { MergeController } from "../../sources/merge/merge_controller.ts";
import { openAddresses, throwIfIdle } from "../../core/net/listen/waiting_port.ts";
import { SettingsFollower } from "./config/settings_follower.ts";
import { Delivery, type DeliveryOptions } from "./delivery.ts";
import type { MeshRanges } from "./mesh_ranges.ts";
import { Intake, type IntakeOptions } from "./intake.ts";
import type { LiveEndpoints } from "./live_endpoints.ts";
import { portOptions, type SharedParts } from "./shared_parts.ts";
import { Holds } from "../../core/publish/holds.ts";
import { alteredAt, blocksOf } from "../admin/blocked.ts";
import { unencryptedFindings } from "../../core/plugin/unencrypted.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { ConfigProblems } from "./fleet/config_problems.ts";
import { buildReport, type EdgeState } from "./fleet/edge_report.ts";
import { WebhookAlerts } from "./fleet/webhook_alerts.ts";

export interface DaemonOptions
  extends
    Pick<ConfigStateOptions, "config" | "records">,
    Pick<ConfigFollowerOptions, "ownsProcess" | "earlyWorker">,
    IntakeOptions,
    DeliveryOptions {
  readonly log: Log;
}

/** Neither the configuration nor the store provides anything to serve. The findings explain why. */
export class NothingToServeError extends Error {
  override readonly name = "NothingToServeError";
}

/** Milliseconds that peers get to disconnect at shutdown. */
const DRAIN_TIMEOUT = 3000;

/** The running process. Disposing it drains connections within 5 s, after any hand-over. */
export class Daemon implements AsyncDisposable {
  readonly #options: DaemonOptions;
  readonly #log: Log;
  readonly #folder: string;
  readonly #cache = new SnapshotCache();
  readonly #publisher: Publisher;
  readonly #holds: Holds;
  readonly #rollouts: RolloutController;
  readonly #live: LiveEndpoints;
  readonly #stages: Delivery["stages"];
  readonly #istiods: Delivery["istiods"];
  readonly #retainedTargets: Delivery["retainedTargets"];
  readonly #alerting: Alerting;
  readonly #alerts = () => [
    ...this.#publisher.status().alerts,
    ...this.#holds.alerts(),
    ...this.#rollouts.alerts(),
    ...this.#istiods.alerts(),
    ...this.#live.alerts(),
    ...this.#configState.alerts(),
    ...this.#sources.enrolmentAlerts(),
    ...sinkAlerts(this.sinks, monotonicClock.now(), this.#adminService.commands.offline),
    ...this.#sources.alerts(() => this.#merge.overlaps()),
  ];
  readonly #files: ConfigFollower;
  readonly #configState: ConfigState;
  readonly #shared: SharedParts;
  readonly #discovery: DiscoveryServer;
  readonly #storedViews: Delivery["storedViews"];
  readonly #sinks: SinkManager;
  readonly #consumers: Delivery["consumers"];
  readonly #sources: SourceManager;
  readonly #adminService: AdminService;
  readonly #settingsFollower: SettingsFollower;
  readonly #merge: MergeController;
  readonly #ranges: MeshRanges;
  readonly #rules: Intake["rules"];
  readonly #clientCertificates = new ClientCertificates(systemClock);
  readonly #configProblems: ConfigProblems;
  readonly #stopping = new AbortController();
  #settings: Settings | undefined;
  #bounds = boundsOf();
  #isRestored = false;
  #started = false;

  /** Wires the components. Nothing runs before {@link Daemon.start}. */
  constructor(options: DaemonOptions) {
    const { log } = options;
    this.#options = options;
    this.#log = log;
    this.#folder = folderOf(options.config);
    this.#configProblems = new ConfigProblems(options.config, this.#folder);
    this.#settingsFollower = new SettingsFollower({
      logger: log.logger("config"),
      inEffect: () => this.#settings!,
      apply: (settings) => {
        this.#allow(settings);
        this.#applyLive(settings);
      },
    });
    this.#adminService = this.#makeAdminService();
    const { commands, metrics } = this.#adminService;
    const telemetry = createTelemetry(log, metrics, this.#cache, commands);
    const shared = this.#shared = {
      log,
      folder: this.#folder,
      cache: this.#cache,
      commands,
      telemetry,
      limiter: new ConnectionLimiter(),
      scheduler: new ClientScheduler({
        now: () => performance.now(),
        nextTurn: setImmediate,
        after: (ms, callback) => setTimeout(callback, ms),
        slowed: (client) => telemetry.listeners.limited?.("clientTime", client),
      }),
      sender: new Sender({ now: () => performance.now() }),
      serving: new ServingState(),
      dial: dialWith(() => this.#settings!.limits),
      settings: () => this.#settings! && this.#sources.withSites(this.#settings!),
    };
    this.#cache.subscribe(() => shared.serving.set(true));
    const delivery = new Delivery(shared, options, {
      incomplete: () => this.#incompleteReason(),
      namespaces: () => this.#configState.namespaces,
      sinkFor: (config) => this.#sources.backend.sinkFor(config),
      onServiceRanges: (sink, ranges) => {
        this.#ranges.learn(sink, ranges);
        this.#sources.sources.review();
      },
      onBlocked: () => this.#sources.sources.review(),
      onStaged: (names) => this.#sources.sources.review(names),
      // The stored snapshot is published before its sources are loaded.
      isWithdrawn: (name, object) =>
        this.#isRestored && !this.#sources.sources.mayHave(name, object),
      report: (audience) => buildReport(this.#edgeState(), audience),
      pulledFrom: (server) => this.#configState.pulledFrom(server),
    });
    this.#rollouts = delivery.rollouts;
    this.#live = delivery.live;
    this.#stages = delivery.stages;
    this.#istiods = delivery.istiods;
    this.#retainedTargets = delivery.retainedTargets;
    this.#discovery = delivery.discovery;
    this.#storedViews = delivery.storedViews;
    this.#sinks = delivery.sinks;
    this.#consumers = () => delivery.consumers();
    const intake = new Intake(shared, options, delivery, {
      signal: this.#stopping.signal,
      onEvent: (event) => this.#configState.observe(event),
      identified: (source, server) => {
        if (this.#configState.setServer(source, server)) this.#discovery.sessions.refresh();
      },
    });
    this.#merge = intake.merge;
    this.#ranges = intake.ranges;
    this.#rules = intake.rules;
    this.#publisher = intake.publisher;
    this.#sources = intake.sources;
    this.#holds = new Holds(this.#publisher, [this.#sources, this.#sinks], commands.admin);
    const webhookAlerts = new WebhookAlerts(this.#configProblems);
    this.#alerting = new Alerting({
      log,
      folder: this.#folder,
      alerts: () => [
        ...this.#alerts(),
        ...webhookAlerts.poll(
          this.#files.state,
          this.#adminService.certificates(),
          monotonicClock.now(),
        ),
      ],
    });
    this.#configState = new ConfigState({
      ...options,
      cache: this.#cache,
      publisher: this.#publisher,
      digest: () => this.#files.digest(),
      withhold: (reason) => this.#discovery.sessions.withholding.set("config", reason),
      onMayDial: () => this.#settings && this.#sinks.configure(this.#settings),
      warn: (message) => log.logger("store").warn(message),
    });
    this.#files = new ConfigFollower({
      ...options,
      publisher: this.#publisher,
      seed: () => {
        const snapshot = this.#cache.current?.snapshot;
        return snapshot && makeSeed(snapshot, snapshot.settings);
      },
      settings: () => this.#settings,
      serving: () => this.#cache.current !== undefined,
      hostName: () => this.#configState.defaultInstance,
      loaded: (result) => {
        this.#adminService.metrics.reloaded(result.ok);
        this.#configState.loaded(result);
      },
      read: (settings) => this.#settingsFollower.read(settings),
    });
  }

  /** Reloads the configuration even if no file appears to have changed. Does not reject. */
  async reload(): Promise<void> {
    // A load needs the stored snapshot as its baseline, and the first load follows the restore.
    if (!this.#isRestored) return;
    await this.#files.reload(monotonicClock.now());
  }

  /** The open discovery addresses, for sinks and clients. */
  get addresses(): readonly string[] {
    return openAddresses(this.#discovery.ports);
  }

  /** The open receiver addresses, for sources. */
  get receiverAddresses(): readonly string[] {
    return openAddresses(this.#sources.listener.ports);
  }

  /** The URL of the admin listener. */
  get admin(): string | undefined {
    return this.#adminService.url;
  }

  get publication(): Publication | undefined {
    return this.#cache.current;
  }

  get sinks(): readonly SinkStatus[] {
    return this.#sinks.status();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    this.#shared.serving.set(false);
    if (this.#sources.tunnelling) await this.#sources.backend.handOver();
    this.#clientCertificates[Symbol.dispose]();
    this.#stages[Symbol.dispose]();
    this.#istiods[Symbol.dispose]();
    await Promise.all([
      this.#rollouts[Symbol.asyncDispose](),
      this.#live[Symbol.asyncDispose](),
      this.#alerting[Symbol.asyncDispose](),
      this.#files[Symbol.asyncDispose](),
      this.#configState[Symbol.asyncDispose](),
      this.#sinks[Symbol.asyncDispose](),
      this.#storedViews[Symbol.asyncDispose](),
      this.#discovery.drain(DRAIN_TIMEOUT),
      this.#sources[Symbol.asyncDispose](),
      this.#adminService[Symbol.asyncDispose](),
      this.#publisher[Symbol.asyncDispose](),
    ]);
    await this.#discovery[Symbol.asyncDispose]();
    this.#shared.sender[Symbol.dispose]();
    this.#shared.telemetry[Symbol.dispose]();
    this.#merge[Symbol.dispose]();
    this.#rules[Symbol.dispose]();
  }

  /**
   * Starts the daemon. Call it once. Rejects with a {@link NothingToServeError} if there is neither
   * a usable configuration nor a stored snapshot, with a ListenError if a port cannot be opened,
   * and with an AbortError if disposed during startup.
   */
  async start(): Promise<void> {
    await this.#serveFromStore();
    // The load takes longer in its worker, so a change of the files does not wait for this.
    void this.#storedViews.warm();
    await this.#files.first();
    await this.#configState.flush();
    await this.#publisher.idle();
    await this.#live.caughtUp();
    const current = this.#cache.current;
    if (current === undefined) {
      await this.#files.settled();
      throw new NothingToServeError("nothing to serve; see the findings above");
    }
    const settings = this.#settingsFollower.initial(current.snapshot.settings);
    await this.#apply(settings);
    this.#settingsFollower.started(settings);
    this.#cache.subscribe(({ snapshot }) => this.#settingsFollower.published(snapshot.settings));
    // Apply anything published while the ports were opening.
    this.#settingsFollower.published(this.#cache.current!.snapshot.settings);
    this.#live.configLoaded();
    this.#started = true;
    this.#files.resume();
  }

  /** Resolves when the files should be loaded. */
  async #serveFromStore(): Promise<void> {
    const served = await this.#restore();
    this.#isRestored = true;
    const hash = this.#configState.deferrableHash;
    if (!served || !this.#discovery.expectsClients || hash === undefined) return;
    await this.#files.defer({ settings: served.settings, hash, clients: this.#discovery });
  }

  /**
   * Restores the store, and returns its snapshot if that is served. Its ports, sinks and credentials
   * are used only if the files are unchanged.
   */
  async #restore(): Promise<Snapshot | undefined> {
    await Promise.all([
      this.#rollouts.rollout.restore(),
      this.#live.restore(),
      this.#stages.restore(),
      this.#istiods.restore(),
      this.#retainedTargets.restore(),
      this.#storedViews.open(),
    ]);
    const stored = await this.#publisher.restore({ held: this.#options.record?.held ?? false });
    await this.#configState.begin(stored);
    {
      using _ = this.#publisher.pause(); // Publish all sources in one snapshot.
      await this.#sources.load(stored?.snapshot);
      this.#merge.finishRestore();
    }
    // A push may have been ACKed before any snapshot included it. Publish it before serving, so
    // that no peer sees older data.
    await this.#publisher.idle();
    await this.#live.caughtUp();
    if (stored === undefined || !this.#configState.isUnchanged(stored.snapshot)) return undefined;
    // A port that cannot be opened is retried after the first load.
    try {
      await this.#apply(stored.snapshot.settings);
      return stored.snapshot;
    } catch (error) {
      if (!(error instanceof ListenError || error instanceof AdminListenError)) throw error;
      this.#log.logger("listener").warn(error.message);
      return undefined;
    }
  }

  /** Applies the settings at startup, including those that later need a restart to change. */
  async #apply(settings: Settings): Promise<void> {
    // A step after the shutdown would reopen the ports and sinks that it has closed.
    const { signal } = this.#stopping;
    const step = (running: Promise<void>): Promise<void> => untilAborted(running, signal);
    signal.throwIfAborted();
    if (settings.receive !== undefined) await step(this.#sources.startFleet());
    await step(this.#sources.loadSites(settings));
    await step(this.#sources.loadTunnels(settings));
    this.#applyLive(settings);
    const { connections, clientTime, stalled } = this.#bounds = boundsOf(settings.limits);
    this.#shared.limiter.resize(connections);
    this.#shared.scheduler.configure(clientTime);
    this.#shared.sender.cutAfter(stalled);
    await step(this.#discovery.open(settings));
    await step(this.#sources.open(settings));
    throwIfIdle({ listen: this.#discovery.ports, receive: this.#sources.listener.ports }, settings);
    await step(this.#adminService.open(settings));
    this.#allow(settings);
  }

  #edgeState(): EdgeState {
    return {
      configProblems: this.#configProblems,
      findings: this.#files.state?.findings,
      loopbackAt: (sink) => this.#rules.loopbackAt(sink),
      checks: this.#live.results,
      outages: this.#sources.outages(),
      alerts: this.#alerts(),
      certificates: this.#clientCertificates.list(),
      now: Date.now(),
    };
  }

  #allow(settings: Settings): void {
    for (const part of [this.#discovery, this.#sources, this.#adminService]) {
      part.configureAccess(settings);
    }
  }

  #applyLive(settings: Settings): void {
    this.#settings = settings;
    this.#log.configure(settings.log);
    this.#rollouts.configure(settings);
    this.#alerting.configure(settings);
    this.#clientCertificates.configure(clientUses(settings, this.#folder));
    this.#sources.configure(settings); // starts the warm-up, so it must precede the sinks
    if (this.#configState.mayDial) this.#sinks.configure(settings);
    if (this.#merge.configure(settings)) this.#publisher.mergeSettingsChanged();
  }

  #makeAdminService(): AdminService {
    const consumers = () => this.#consumers();
    return new AdminService({
      config: this.#options.config,
      listenerOptions: () => ({
        ...portOptions(this.#shared, "admin"),
        connections: () => this.#bounds.adminConnections,
      }),
      cache: this.#cache,
      store: this.#options.store,
      snapshot: () => this.#listedSnapshot(),
      publisher: () => this.#publisher,
      holds: () => this.#holds,
      blocked: () => [
        ...blocksOf(consumers()),
        ...this.#stages.blocks().map((blocks) => ({ destination: "istiod", blocks })),
        ...this.#sources.blocks(),
      ],
      isStageInterrupted: () => this.#stages.isInterrupted,
      istiods: () => this.#istiods,
      backend: () => this.#sources.backend,
      rollout: () => this.#rollouts.rollout,
      checks: () => this.#live.results,
      served: (id) =>
        this.#sources.backend.publishesSources ? this.#live.overlay.find(id) : undefined,
      withheld: () => this.#discovery.sessions.withholding.reasons,
      alerts: this.#alerts,
      notices: () => this.#alerting.webhook.counts,
      reload: () => this.#files.state,
      disk: async () => this.#started ? await this.#files.compare() : { kind: "starting" },
      sessions: () => this.#discovery.sessions.list(),
      sinks: () => this.sinks,
      consumers,
      ports: () => ({ listen: this.#discovery.ports, receive: this.#sources.listener.ports }),
      clientCertificates: () => this.#clientCertificates.list(),
      sources: () => this.#sources.statuses(this.#holds.list()),
      fleet: () =>
        this.#settings?.receive &&
        this.#sources.fleet(
          this.#settings.receive,
          this.#rules.loopbackBySource(),
          this.#istiods.alertedSources(),
        ),
      tunnels: () => this.#sources.tunnels(),
      entrance: () => this.#sources.tunnelling?.entrance,
      forget: (name) => this.#sources.sources.forget(name),
      events: () => this.#shared.telemetry.events,
      findings: () => [
        ...this.#merge.findings(),
        ...this.#sources.findings(),
        ...this.#ranges.findings(),
        ...this.#rules.findings(),
        ...this.#sinks.findings(),
        ...alteredAt(consumers()),
        ...unencryptedFindings(consumers()),
        ...this.#options.sources.findings(),
        ...this.#options.rollouts.findings(),
        ...this.#options.health.findings(),
        ...this.#options.fleet.findings(),
        ...this.#options.views.findings(),
        ...this.#options.stages.findings(),
        ...this.#options.istiods.findings(),
        ...this.#options.retained.findings(),
        ...this.#options.tunnelPorts.findings(),
        ...this.#sources.tunnelling?.findings() ?? [],
        ...this.#discovery.findings(),
      ],
      connections: () => this.#discovery.connections,
      pushLoop: () => this.#shared.sender.state,
      warn: (message) => this.#log.logger("admin").warn(message),
    });
  }

  #listedSnapshot(): Snapshot | undefined {
    const published = this.#publisher.newest;
    return published && this.#sources.backend.listed(published);
  }

  #incompleteReason(): string | undefined {
    if (this.#sources.isMissingSources) return "an expected source has not synced";
    return this.#configState.isClean
      ? undefined
      : "the configuration has not loaded without errors";
  }
}
