/** Runs the remote sources: the receiver with its enrolment and tunnels, and `include`. */
import { processEnvironment } from "../../core/config/settings/expand.ts";
import { spawnWorker } from "../../base/util/spawn_worker.ts";
import type { StatusSource } from "../admin/status.ts";
import type { ReceiveSettings, Settings, SourceSettings } from "../../base/model/settings.ts";
import { ValidationWorker } from "../../sources/ingest/validate/push_validator.ts";
import type { SourceStore } from "../../sources/ingest/received.ts";
import type { SourceStatus } from "../../sources/ingest/source_events.ts";
import { Sources } from "../../sources/ingest/sources.ts";
import { staleSourceAlerts } from "../../sources/ingest/stale_sources.ts";
import type { Overlap } from "../../sources/merge/union.ts";
import { Warmup } from "../../sources/ingest/warmup.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import type { HeldCandidate, Hold, HoldEvent } from "../../core/publish/types.ts";
import { resourceCount, type Snapshot } from "../../core/snapshot/snapshot.ts";
import { Supervisor } from "../../base/util/supervisor.ts";
import { pluginOf } from "../../core/plugin/plugin.ts";
import type { Facts } from "../../core/convert/analysis/facts.ts";
import { localRulesIn, RULE_KINDS, tlsRulesAmong } from "../../sources/plugin/local_rules.ts";
import { RunningSource } from "../../sources/plugin/running_source.ts";
import type { Source, SourceDefaults, SourceStreams } from "../../sources/plugin/source.ts";
import type { Finding } from "../../base/model/finding.ts";
import * as kinds from "../kinds/sources.ts";
import { reportServing } from "./serving_report.ts";
import type { ReceiverState } from "./source_dry_run.ts";
import { rulesOf } from "./source_rules.ts";
import { sourceStatuses } from "./source_status.ts";
import { ReceiverListener } from "../../sources/receiver/stream/listener.ts";
import type { DryRunJudge } from "../../sources/receiver/stream/dry_runs.ts";
import type { Alert } from "../../base/model/alerts.ts";
import type { BlockedAt } from "../admin/blocked.ts";
import { Collection, type Collections } from "../../core/snapshot/collection.ts";
import { type RoutedTag, routedTagsIn } from "../../core/snapshot/routed_tags.ts";
import { type TlsTarget, tlsTargetsIn } from "../../core/snapshot/tls_targets.ts";
import { matchesAny } from "../../base/util/pattern.ts";
import { ownershipAlerts } from "../../sources/ingest/ownership_alerts.ts";
import type { Enrolment } from "./enrolment.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import type { DeliveryFacts } from "./fleet/delivery_problems.ts";
import type { Outage } from "./fleet/edge_report.ts";
import type { Fleet } from "../../base/model/fleet.ts";
import type { ReceiverBackend } from "../../sources/receiver/backend.ts";
import { type Backends, clusterOf } from "./backends.ts";
import type { StoredConfigRecord } from "../../core/store/config_record.ts";
import type { StateFile, WarmupMarker } from "../../core/store/state_file.ts";
import type { ReceiverTunnels } from "./receiver_tunnels.ts";
import type { TunnelStatus } from "../../base/model/tunnel.ts";
import { hasStandIns } from "../../sources/ingest/tunnelled.ts";
import { RECONNECT_PHRASES } from "../../base/model/wire_phrases.ts";
import type { BlockedObject } from "../../base/model/blocks.ts";
import type { SitePresence } from "../../base/model/shared_hosts.ts";
import { resolveHost } from "../../core/net/dial/dial_target.ts";
import type { PortLease } from "../../sites/tunnel/port_table.ts";
import { hasAdsClient } from "../../sources/xds/node.ts";
import type { Downstream } from "./delivery.ts";
import type { Destination } from "./destination.ts";
import { portOptions, type SharedParts } from "./shared_parts.ts";
import { logTokenProblems, reportWarmup } from "./telemetry/source_log.ts";

export interface SourceManagerOptions {
  /** The store's folder, also while snapshots are kept in memory only. */
  readonly storeFolder: string;
  /** The record found at startup, which says whether the store was copied. */
  readonly record: StoredConfigRecord | undefined;
  /** Stores the resources received from other sources. */
  readonly sources: SourceStore;
  readonly warmup: WarmupMarker;
  readonly tunnelPorts: StateFile<PortLease>;
  readonly workerUrl: string;
}

/** The parts of the daemon that the sources call. */
export interface SourceNeighbours {
  readonly destination: Destination;
  readonly delivery: Downstream;
  /** Must not throw. */
  readonly onHold: (event: HoldEvent) => void;
  readonly identified: NonNullable<SourceStreams["identified"]>;
}

/** The settings whose change restarts an entry of `include`. */
interface PullKey {
  readonly config: SourceSettings;
  readonly instance: string;
  readonly defaults: SourceDefaults;
}

/** Stands in for the defaults of an `xds` entry, which ignores them and must not reconnect. */
const UNUSED_DEFAULTS: SourceDefaults = { namespace: "", exportTo: [] };

/** Receives resources from remote sources. Disposing it closes all streams. */
export class SourceManager implements AsyncDisposable {
  readonly sources: Sources;
  readonly listener: ReceiverListener;
  readonly #shared: SharedParts;
  readonly #options: SourceManagerOptions;
  readonly #neighbours: SourceNeighbours;
  readonly #warmup: Warmup;
  readonly #validator: ValidationWorker;
  readonly #pulls: Supervisor<PullKey, RunningSource>;
  readonly #closing = new AbortController();
  #tunnels: ReceiverTunnels | undefined;
  #tunnelKey: string | undefined;
  #enrolment: Enrolment | undefined;
  #enrolmentKey: string | undefined;
  #settings: Settings | undefined;
  /** The collections of {@link RULE_KINDS} that were last published. */
  #ruleCollections: readonly (Collection | undefined)[] = [];
  #localRules: readonly Facts[] = [];
  #tlsTargets: readonly TlsTarget[] = [];
  #routedTags: readonly RoutedTag[] = [];
  #guardLimit = 1;

  constructor(shared: SharedParts, options: SourceManagerOptions, neighbours: SourceNeighbours) {
    this.#shared = shared;
    this.#options = options;
    this.#neighbours = neighbours;
    this.#validator = new ValidationWorker({
      createWorker: () => spawnWorker(options.workerUrl, "validate"),
    });
    this.sources = this.#createSources();
    this.#warmup = new Warmup({
      clock: monotonicClock,
      marker: options.warmup,
      sources: this.sources,
      publisher: neighbours.destination,
      withhold: reportWarmup(shared.log, neighbours.delivery.sessions.withholding),
    });
    this.listener = this.#createListener();
    this.#pulls = this.#createPulls();
  }

  get backend(): ReceiverBackend {
    return this.#backends.current;
  }

  /** Whether a source that warm-up gave up on is still missing. */
  get isMissingSources(): boolean {
    return this.#warmup.alerts().length > 0;
  }

  /** Undefined unless tunnels are on, or the store has tunnelled objects. */
  get tunnelling(): ReceiverTunnels | undefined {
    return this.#tunnels;
  }

  /** Returns the state of the tunnels at this process, by source. */
  tunnels(): ReadonlyMap<string, TunnelStatus> {
    return this.#tunnels?.hub?.statuses() ?? new Map();
  }

  /** `loopback` has the names of the objects with a misleading loopback endpoint, by source. */
  fleet(
    receive: ReceiveSettings,
    loopback: ReadonlyMap<string, readonly string[]>,
    delivery: DeliveryFacts,
  ): Fleet | undefined {
    return this.#backends.fleet(receive, this.#enrolment?.sites ?? [], loopback, delivery);
  }

  /** Returns the `include` entries whose last attempt to connect failed. */
  outages(): Outage[] {
    return this.#pulls.tasks.flatMap((source) => {
      const { url: name, state, lastError: error } = source.status();
      return state.kind === "up" || error === undefined ? [] : [{ name, error }];
    });
  }

  /** Returns the status of each source. `held` lists the updates that await confirmation. */
  statuses(held: readonly HeldCandidate[]): readonly StatusSource[] {
    return sourceStatuses({
      known: this.sources.status(),
      streams: this.listener.streams,
      pulls: this.#pulls.tasks.map((source) => source.status()),
      held,
      findings: this.findings(),
    });
  }

  /** Returns the blocked objects of each source that has any. */
  blocks(): BlockedAt[] {
    return this.#currentVerdicts().flatMap(({ name, blocks }) =>
      blocks ? [{ source: name, blocks }] : []
    );
  }

  /** Returns the objects of a source that lack a tunnel port or wait for a confirmation. */
  blocksOf(source: string): BlockedObject[] {
    return [...this.#tunnels?.routes.blocksOf(source) ?? [], ...this.sources.heldObjects(source)];
  }

  presence(): SitePresence[] {
    return this.sources.presence((name) => this.backend.leftAt?.(name));
  }

  isAway(name: string): boolean {
    return this.sources.isAway(name);
  }

  /** Returns the findings of the `include` entries. */
  findings(): Finding[] {
    return this.#pulls.tasks.flatMap(({ findings }) => findings);
  }

  /** Returns the held changes of sources, and the removals that `include` entries hold themselves. */
  holds(): Hold[] {
    return [...this.sources.holds(), ...this.#pulls.tasks.flatMap(({ holds }) => holds)];
  }

  /** Returns the alerts about sources. `overlaps` counts their conflicts. */
  alerts(overlaps: () => readonly Overlap[]): Alert[] {
    const ownership = ownershipAlerts(this.#currentVerdicts());
    if (!this.backend.hasAllSources) return ownership;
    const { admin, offline } = this.#shared.commands;
    const stale = staleSourceAlerts(
      this.sources.areAllConnected ? [] : this.sources.status(),
      overlaps,
      monotonicClock.now(),
      admin,
    );
    const down = this.#pulls.tasks.flatMap((one) => one.alerts(offline));
    return [...this.#warmup.alerts(admin), ...stale, ...down, ...ownership];
  }

  /** A replica's facts about a source that has left are out of date: another replica may have it. */
  #currentVerdicts(): readonly SourceStatus[] {
    const { hasAllSources } = this.backend;
    return this.sources.statusWithVerdicts().filter(({ state }) =>
      hasAllSources || state === "connected"
    );
  }

  /** Loads and publishes the stored sources. `restored` is the snapshot served in the meantime. */
  async load(restored: Snapshot | undefined): Promise<void> {
    if (restored !== undefined) {
      await this.loadSites(restored.settings);
      this.published(restored);
      this.#backends.choose(restored.settings);
      this.sources.configure(rulesOf(this.withSites(restored.settings), this.backend));
    }
    const { collections = NO_COLLECTIONS, origins = NO_COLLECTIONS } = restored ?? {};
    await this.sources.load({ served: collections, origins });
    await this.#warmup.load(restored === undefined ? 0 : resourceCount(restored));
  }

  /** Reads the records of enrolled sites. At startup, call it before {@link configure}. */
  async loadSites(settings: Settings): Promise<void> {
    const enrol = settings.receive?.enrol;
    const key = enrol && canonicalJson([enrol, clusterOf(settings) ?? {}]);
    if (key === this.#enrolmentKey) return;
    this.#enrolmentKey = key;
    await this.listener[Symbol.asyncDispose]();
    await this.#enrolment?.[Symbol.asyncDispose]();
    this.#enrolment = undefined;
    if (enrol === undefined) return;
    const { Enrolment } = await import("./enrolment.ts");
    this.#closing.signal.throwIfAborted();
    this.#enrolment = new Enrolment(settings, {
      folder: this.#shared.folder,
      storeFolder: this.#options.storeFolder,
      log: this.#shared.log.logger("enrol"),
      sources: this.sources,
      contacts: ({ receive }) => receive ? this.backend.contacts(receive).contacts : [],
      isRemovalWritten: (source) => this.#neighbours.destination.isRemovalWritten(source),
      onRefused: (dial) => this.backend.refused?.(dial),
      onRulesChanged: () => {
        if (this.#settings === undefined) return;
        this.configureAccess(this.#settings);
        this.sources.configure(rulesOf(this.withSites(this.#settings), this.backend));
      },
      onRecords: () => this.#configureWarmup(),
    });
    await this.#enrolment.start();
    this.#closing.signal.throwIfAborted();
  }

  /** At startup, call it before anything is served. Rejects with a ListenError. */
  async loadTunnels({ receive }: Settings): Promise<void> {
    const key = canonicalJson(receive?.tunnel ?? {});
    if (key === this.#tunnelKey) return;
    await this.listener[Symbol.asyncDispose]();
    await this.#tunnels?.[Symbol.asyncDispose]();
    if (receive?.tunnel || this.#tunnels || this.sources.inboundSets().values().some(hasStandIns)) {
      const { ReceiverTunnels } = await import("./receiver_tunnels.ts");
      this.#closing.signal.throwIfAborted();
      this.#tunnels = new ReceiverTunnels(receive?.tunnel, {
        ...this.#neighbours,
        shared: this.#shared,
        file: this.#options.tunnelPorts,
        sources: this.sources,
        listener: this.listener,
      });
      await this.#tunnels.start(this.#options.record?.copied ?? false);
      this.#closing.signal.throwIfAborted();
    }
    this.#tunnelKey = key;
  }

  /** Returns the settings with a rule for each enrolled site at the start of `receive.from`. */
  withSites(settings: Settings): Settings {
    return this.#enrolment?.withSites(settings) ?? settings;
  }

  enrolmentAlerts(): Alert[] {
    return this.#enrolment?.alerts() ?? [];
  }

  /** Applies the settings that can change at run time: the pulls and the write permissions. */
  configure(settings: Settings): void {
    const { push } = settings;
    const isNewLimit = push.guard !== this.#guardLimit;
    this.#guardLimit = push.guard;
    const isNewBackend = this.#backends.choose(settings);
    if (isNewBackend) this.sources.offerAll();
    this.#enrolment?.configure(settings);
    this.sources.configure(rulesOf(this.withSites(settings), this.backend));
    this.#settings = settings;
    this.#configureWarmup();
    this.#configurePulls(settings);
    if (isNewLimit) { for (const source of this.#pulls.tasks) source.guardLimitChanged(); }
    if (isNewBackend) {
      this.listener.endStreams(`the receiver's sinks have ${RECONNECT_PHRASES.unavailable}`);
    }
  }

  /** Follows the local rules that affect how registries are read. */
  published(snapshot: Snapshot): void {
    const collections = RULE_KINDS.map((kind) => snapshot.collections.get(kind));
    const isSame = collections.every((one, at) => one === this.#ruleCollections[at]);
    if (isSame || !snapshot.settings.pull.some(({ kind }) => kind)) return;
    this.#ruleCollections = collections;
    this.#localRules = localRulesIn(snapshot);
    this.#tlsTargets = tlsTargetsIn(snapshot);
    this.#routedTags = routedTagsIn(snapshot);
    if (this.#settings !== undefined) this.#configurePulls(this.#settings);
  }

  #configureWarmup(): void {
    const settings = this.#settings;
    if (settings === undefined || this.#warmup.isOver) return;
    const awaited = this.#enrolment?.withAwaitedSites(settings) ?? settings;
    this.#warmup.configure(rulesOf(awaited, this.backend));
  }

  #createSources(): Sources {
    const { commands, telemetry } = this.#shared;
    const { destination, onHold } = this.#neighbours;
    return new Sources({
      clock: monotonicClock,
      store: this.#options.sources,
      suggest: commands.admin,
      publisher: destination,
      merge: destination,
      tunnels: () => this.#tunnels,
      isIpv6Mesh: () => this.#isIpv6Mesh,
      onHold,
      onEvent: (event) => {
        telemetry.sources(event);
        if (event.kind === "synced") this.#warmup.synced(event.name);
        if (event.kind === "forgotten") {
          this.#warmup.forgotten(event.name);
          this.#tunnels?.forgotten(event.name);
        }
      },
    });
  }

  #createListener(): ReceiverListener {
    const { log, sender, serving, telemetry } = this.#shared;
    const { destination } = this.#neighbours;
    return new ReceiverListener({
      ...portOptions(this.#shared, "receive"),
      sender,
      state: serving,
      observer: telemetry.receiver,
      tokenProblem: logTokenProblems(log),
      connector: this.sources,
      validate: this.#validator.validate,
      backend: () => this.backend,
      onClosed: (stream) => this.#backends.closed(stream),
      serving: (name) => reportServing(name, this.sources, destination, this.backend),
      dryRun: (...call) => this.#dryRun(...call),
    });
  }

  #createPulls(): Supervisor<PullKey, RunningSource> {
    const { folder, log, sender, dial, telemetry } = this.#shared;
    const { delivery, identified } = this.#neighbours;
    const streams = {
      connector: this.sources,
      validate: this.#validator.validate,
      sender,
      dial,
      resolve: resolveHost,
      observer: telemetry.pulls,
      identified,
      hasClient: (node: string, address: string) =>
        hasAdsClient(delivery.sessions.list(), node, address),
    };
    const host = {
      folder,
      log: log.logger("pull"),
      streams,
      guardLimit: () => this.#guardLimit,
      clock: monotonicClock,
      random: Math.random,
    };
    return new Supervisor(({ config, ...settings }) => {
      const source = pluginOf<Source>(kinds, config.kind ?? "xds");
      return new RunningSource(source, config, { ...host, ...settings });
    });
  }

  get #backends(): Backends {
    return this.#neighbours.destination.backends;
  }

  get #isIpv6Mesh(): boolean {
    return [processEnvironment("KUBERNETES_SERVICE_HOST"), this.#tunnels?.address]
      .some((address) => address?.includes(":"));
  }

  /** The input of dry runs and previews. Undefined while the daemon starts or stops. */
  get receiverState(): ReceiverState | undefined {
    return this.#settings && {
      settings: this.#settings,
      records: this.#enrolment?.records ?? [],
      backend: this.backend,
      sources: this.sources,
      merge: this.#neighbours.destination,
      tunnels: this.#tunnels,
      portLeases: this.#tunnels?.routes.leases ?? [],
      isIpv6Mesh: this.#isIpv6Mesh,
      validate: this.#validator.validate,
      signal: this.#closing.signal,
    };
  }

  async #dryRun(...call: Parameters<DryRunJudge>): ReturnType<DryRunJudge> {
    const { dryRunOfSource } = await import("./source_dry_run.ts");
    const state = this.receiverState;
    if (state === undefined) throw new Error("the receiver is starting or stopping");
    const settings = this.withSites(state.settings);
    const rules = rulesOf(settings, state.backend);
    return await dryRunOfSource({ ...state, settings, rules }, ...call);
  }

  #configurePulls(
    { pull, instance, defaults: { namespace, exportTo = [], addresses } }: Settings,
  ): void {
    this.#pulls.configure(pull.map((entry) => {
      // A change of `warmup` alone must not reconnect.
      const { warmup: _, ...config } = entry;
      if (config.kind === undefined) return { config, instance, defaults: UNUSED_DEFAULTS };
      const hosts = pluginOf<Source>(kinds, config.kind).hosts?.(entry) ?? [];
      const isOwn = ({ host }: { readonly host: string }): boolean =>
        host.startsWith("*") || matchesAny(hosts, host);
      const tlsTargets = this.#tlsTargets.filter(isOwn);
      const routedTags = this.#routedTags.filter(isOwn);
      const defaults = {
        namespace,
        exportTo,
        tlsTargets,
        tlsRules: tlsRulesAmong(this.#localRules, (host) => isOwn({ host })),
        routedTags,
        ...(addresses && { addresses }),
      };
      return { config, instance, defaults };
    }));
  }

  /** Sets the receiver's access rules. They also apply to open streams. */
  configureAccess(settings: Settings): void {
    this.listener.allow(this.withSites(settings).receive);
  }

  /**
   * Opens the configured receiver port, if any, and closes any previous one. Rejects with a
   * ListenError that names the setting to change.
   */
  async open(settings: Settings): Promise<void> {
    await this.listener.open(this.withSites(settings), this.#enrolment, this.#tunnels?.hub);
    this.configureAccess(settings); // The records may have changed meanwhile.
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The contact book records the streams before they close.
    const saved = this.#backends[Symbol.asyncDispose]();
    this.#settings = undefined;
    this.#closing.abort();
    this.sources.stop();
    this.#warmup[Symbol.dispose]();
    await Promise.all([
      saved,
      this.#pulls[Symbol.asyncDispose](),
      this.#tunnels?.[Symbol.asyncDispose](),
      this.listener[Symbol.asyncDispose](),
    ]);
    await this.#enrolment?.[Symbol.asyncDispose]();
    await this.#validator[Symbol.asyncDispose]();
    await this.sources[Symbol.asyncDispose]();
  }
}

const NO_COLLECTIONS: Collections = new Map();
