/**
 * The running program: every part, put together. Starts from the store if the files are unchanged or
 * broken, otherwise from the files, and then keeps in step with them.
 *
 * @module
 */
import { AdminListenError } from "../admin/http.ts";
import { makeSeed } from "../config/worker/seed.ts";
import type { Log } from "../log/log.ts";
import { boundsOf } from "../model/bounds.ts";
import type { Settings } from "../model/settings.ts";
import type { Resolver } from "../protocol/resolve.ts";
import type { SourceStore } from "../ingest/received.ts";
import type { WarmupMarker } from "../ingest/store/warmup_marker.ts";
import { steadyClock, systemClock } from "../base/clock.ts";
import { Publisher, type PublisherEvent } from "../publish/publisher.ts";
import type { RolloutStore } from "../rollout/rollout_store.ts";
import { Hub, type Publication } from "../snapshot/cache.ts";
import type { SnapshotStore } from "../store/store.ts";
import { ConnectionRoom } from "../net/listen/connection_limiter.ts";
import { ListenError } from "../net/listen/listener.ts";
import { takesFromUs } from "../sources/xds/node.ts";
import { Sender } from "../net/grpc/sender.ts";
import { ServingState } from "../net/grpc/serving_state.ts";
import type { SinkStatus } from "../sinks/mcp/dialer.ts";
import type { Dial } from "../sinks/mcp/link.ts";
import { Alerting } from "./alerting.ts";
import { ClientCertificates, clientUses } from "./client_certificates.ts";
import { collectionsFor } from "../server/collections.ts";
import { ConfigFollower } from "./config/config_follower.ts";
import { ConfigState, type ConfigStateOptions } from "./config/config_state.ts";
import { dialWith, resolveHost } from "../net/dial/system_dial.ts";
import { Front } from "../server/discovery_server.ts";
import { Intake } from "./source_manager.ts";
import { type Ports, portsOf, withAccess, withPorts } from "../net/listen/live_access.ts";
import { observers } from "./telemetry/observers.ts";
import { observe, type Observing } from "./telemetry/telemetry.ts";
import { Office } from "./admin_service.ts";
import { Outlet } from "./sink_manager.ts";
import { logPorts } from "./telemetry/port_log.ts";
import { RestartNeeds } from "./config/restart_needs.ts";
import { logTokenProblems, logUndialable, reportWarmup } from "./telemetry/source_log.ts";
import { Staging } from "./rollout_controller.ts";
import { folderOf } from "./config/store_place.ts";
import { Uniting } from "../publish/merge/merge_controller.ts";
import { openOnes, refuseIdle } from "../net/listen/waiting_port.ts";

/** What the program is started with. */
export interface AppOptions extends Pick<ConfigStateOptions, "config" | "record" | "records"> {
  readonly store: SnapshotStore;
  /** Where the sets of other sources are kept. */
  readonly sources: SourceStore;
  readonly warmup: WarmupMarker;
  /** Where it is kept which wave has what. */
  readonly rollouts: RolloutStore;
  readonly workerUrl: string;
  readonly log: Log;
}

/** Neither the configuration nor the store gives anything to serve. The findings say why. */
export class NothingToServeError extends Error {
  override readonly name = "NothingToServeError";
}

/** How long peers may take to notice that we go. Milliseconds. */
const DRAIN = 3000;

/** The running program. Disposing it drains it, within 5 s. */
export class App implements AsyncDisposable {
  readonly #options: AppOptions;
  readonly #log: Log;
  readonly #folder: string;
  readonly #hub = new Hub();
  readonly #publisher: Publisher;
  readonly #staging: Staging;
  readonly #alerting: Alerting;
  readonly #alerts = () => [
    ...this.#publisher.status().alerts,
    ...this.#staging.alerts(),
    ...this.#configState.alerts(),
    ...this.#outlet.alerts(),
    ...this.#intake.alerts(() => this.#uniting.overlaps()),
  ];
  readonly #files: ConfigFollower;
  readonly #configState: ConfigState;
  /** Of all ports that peers and sources dial. */
  readonly #room = new ConnectionRoom();
  readonly #sender = new Sender({ now: () => performance.now() });
  readonly #serving = new ServingState();
  readonly #front: Front;
  readonly #outlet: Outlet;
  readonly #intake: Intake;
  readonly #office: Office;
  readonly #observing: Observing;
  readonly #restartNeeds: RestartNeeds;
  readonly #dial: Dial = dialWith(() => this.#settings!.limits);
  readonly #uniting: Uniting;
  readonly #clientCertificates = new ClientCertificates(systemClock);
  #settings: Settings | undefined;
  /** As configured; what is fixed at the start may differ from what is in effect. */
  #configured: Settings | undefined;
  /** As last read. Who may come in, and within which limits, follows the files: no guard, wave or pin may hold up or undo a withdrawal. */
  #ports: Ports | undefined;
  #bounds = boundsOf();
  #started = false;

  /** Puts the parts together; nothing runs before {@link App.start}. */
  constructor(options: AppOptions) {
    const { log } = options;
    this.#options = options;
    this.#log = log;
    this.#folder = folderOf(options.config);
    this.#restartNeeds = new RestartNeeds(log.logger("config"));
    this.#uniting = new Uniting(log);
    this.#office = this.#makeOffice();
    this.#observing = observe(log, this.#office.metrics, this.#hub);
    this.#hub.subscribe(() => this.#serving.set(true));
    this.#publisher = this.#makePublisher();
    this.#staging = this.#makeStaging();
    this.#alerting = new Alerting({ log, folder: this.#folder, alerts: this.#alerts });
    this.#configState = new ConfigState({
      ...options,
      hub: this.#hub,
      publisher: this.#publisher,
      digest: () => this.#files.digest(),
      withhold: (reason) => this.#front.sessions.withholding.set("config", reason),
      onMayDial: () => this.#settings && this.#outlet.configure(this.#settings),
      warn: (message) => log.logger("store").warn(message),
    });
    this.#files = new ConfigFollower({
      ...options,
      publisher: this.#publisher,
      seed: () => {
        const snapshot = this.#hub.current?.snapshot;
        return snapshot && makeSeed(snapshot, snapshot.settings);
      },
      settings: () => this.#settings,
      serving: () => this.#hub.current !== undefined,
      hostName: () => this.#configState.defaultInstance,
      loaded: (result) => {
        this.#office.metrics.reloaded(result.ok);
        this.#configState.loaded(result);
      },
      read: (settings) => this.#read(settings),
    });
    this.#front = new Front({
      ...this.#portOptions("listen"),
      log,
      targets: this.#staging.rollout,
      sender: this.#sender,
      observer: observers(this.#observing.sessions, this.#staging.observer),
      collections: () => this.#collections(),
      state: this.#serving,
    });
    const { withholding } = this.#front.sessions;
    withholding.subscribe(() => this.#staging.rollout.bypass(withholding.active));
    this.#outlet = this.#makeOutlet();
    this.#intake = this.#makeIntake();
  }

  /** Loads the configuration now, whether or not a file seems to have changed. Does not reject. */
  reload(): Promise<void> {
    return this.#files.reload(steadyClock.now());
  }

  /** Where sinks and clients can dial us. */
  get addresses(): readonly string[] {
    return openOnes(this.#front.ports);
  }

  /** Where sources can dial us. */
  get receiving(): readonly string[] {
    return openOnes(this.#intake.ports);
  }

  /** URL of the admin listener. */
  get admin(): string | undefined {
    return this.#office.url;
  }

  /** What is served. */
  get publication(): Publication | undefined {
    return this.#hub.current;
  }

  /** Where each dial-out stands. */
  get sinks(): readonly SinkStatus[] {
    return this.#outlet.status();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#serving.set(false);
    await Promise.all([
      this.#staging[Symbol.asyncDispose](),
      this.#alerting[Symbol.asyncDispose](),
      this.#files[Symbol.asyncDispose](),
      this.#configState[Symbol.asyncDispose](),
      this.#outlet[Symbol.asyncDispose](),
      this.#front.drain(DRAIN),
      this.#intake[Symbol.asyncDispose](),
      this.#office[Symbol.asyncDispose](),
      this.#publisher[Symbol.asyncDispose](),
    ]);
    await this.#front[Symbol.asyncDispose]();
    this.#sender[Symbol.dispose]();
    this.#observing[Symbol.dispose]();
    this.#uniting[Symbol.dispose]();
  }

  /**
   * Starts, once. Rejects with a {@link NothingToServeError} where there is neither a usable
   * configuration nor a stored snapshot, with a ListenError where a port cannot be had, and with an
   * AbortError when disposed meanwhile.
   */
  async start(): Promise<void> {
    await this.#restore();
    await this.#files.first();
    await this.#configState.flush();
    await this.#publisher.idle();
    const current = this.#hub.current;
    if (current === undefined) {
      await this.#files.settled();
      throw new NothingToServeError("there is nothing to serve: see the findings above");
    }
    const { settings } = current.snapshot;
    await this.#apply(withPorts(settings, this.#ports ?? settings));
    this.#started = true;
    this.#hub.subscribe(({ snapshot }) => this.#reconfigure(snapshot.settings));
    this.#reconfigure(this.#hub.current!.snapshot.settings); // what came while ports were opened
  }

  /** Restores the store. Its ports, sinks and credentials are used only if the files are unchanged. */
  async #restore(): Promise<void> {
    await this.#staging.rollout.restore();
    const stored = await this.#publisher.restore({ held: this.#options.record?.held ?? false });
    await this.#configState.begin(stored);
    {
      using _ = this.#publisher.pause(); // all sources go out as one
      await this.#intake.load(stored?.snapshot);
      this.#uniting.settle();
    }
    // A source may have been told that something is kept before a snapshot had it: nobody is to see less.
    await this.#publisher.idle();
    if (stored === undefined || !this.#configState.isUnchanged(stored.snapshot)) return;
    // A port that cannot be had is tried again after the first load.
    try {
      await this.#apply(stored.snapshot.settings);
    } catch (error) {
      if (!(error instanceof ListenError || error instanceof AdminListenError)) throw error;
      this.#log.logger("listener").warn(error.message);
    }
  }

  /** Puts settings into effect at start, those too that are fixed from then on. */
  async #apply(settings: Settings): Promise<void> {
    this.#configured = settings;
    this.#applyLive(settings);
    const { connections, stalled } = this.#bounds = boundsOf(settings.limits);
    this.#room.resize(connections);
    this.#sender.cutAfter(stalled);
    await this.#front.open(settings);
    await this.#intake.open(settings);
    refuseIdle({ listen: this.#front.ports, receive: this.#intake.ports }, settings);
    await this.#office.open(settings);
    this.#allow(settings);
    this.#restartNeeds.applied(settings);
  }

  /** Puts settings into effect that may change at any time, and says which may not. */
  #reconfigure(settings: Settings): void {
    if (this.#configured === settings) return;
    this.#configured = settings;
    this.#follow(settings);
  }

  #read(settings: Settings): void {
    const same = JSON.stringify(portsOf(settings)) === JSON.stringify(this.#ports);
    this.#ports = portsOf(settings);
    if (this.#started && !same) this.#follow(this.#configured!);
  }

  #follow(published: Settings): void {
    const before = this.#settings!;
    const wanted = this.#ports ?? before;
    // Who we are changes at a start only, for those who have met us.
    const settings = {
      ...withPorts(published, withAccess(before, wanted)),
      instance: before.instance,
    };
    this.#allow(settings);
    this.#applyLive(settings);
    this.#restartNeeds.configured(withPorts(published, wanted));
  }

  #allow(settings: Settings): void {
    for (const part of [this.#front, this.#intake, this.#office]) part.allow(settings);
  }

  #applyLive(settings: Settings): void {
    this.#settings = settings;
    this.#log.configure(settings.log);
    this.#staging.configure(settings);
    this.#alerting.configure(settings);
    if (this.#configState.mayDial) this.#outlet.configure(settings);
    this.#clientCertificates.configure(clientUses(settings, this.#folder));
    this.#intake.configure(settings);
    if (this.#uniting.configure(settings.receive)) this.#publisher.reunited();
  }

  #collections(): Resolver {
    return collectionsFor(this.#settings!.unknownCollection);
  }

  #makeOffice(): Office {
    return new Office({
      door: () => ({
        ...this.#portOptions("admin"),
        connections: () => this.#bounds.adminConnections,
      }),
      hub: this.#hub,
      store: this.#options.store,
      publisher: () => this.#publisher,
      rollout: () => this.#staging.rollout,
      withheld: () => this.#front.sessions.withholding.reasons,
      alerts: this.#alerts,
      notices: () => this.#alerting.webhook.counts,
      reload: () => this.#files.state,
      sessions: () => this.#front.sessions.list(),
      sinks: () => this.sinks,
      ports: () => ({ listen: this.#front.ports, receive: this.#intake.ports }),
      clientCertificates: () => this.#clientCertificates.list(),
      sources: () => this.#intake.statuses(this.#publisher.status().heldParts ?? []),
      forget: (name) => this.#intake.sources.forget(name),
      events: () => this.#observing.events,
      findings: () => [
        ...this.#uniting.findings(),
        ...this.#options.sources.findings(),
        ...this.#options.rollouts.findings(),
        ...this.#front.findings(),
      ],
      connections: () => this.#front.connections,
      pushLoop: () => this.#sender.state,
      warn: (message) => this.#log.logger("admin").warn(message),
    });
  }

  #makeStaging(): Staging {
    const { log, rollouts: store, store: history } = this.#options;
    const sessions = () => this.#front.sessions.list();
    return new Staging({ log, store, history, sessions, hub: this.#hub, folder: this.#folder });
  }

  #makePublisher(): Publisher {
    const { store } = this.#options;
    const tell = (event: PublisherEvent) => {
      if (event.kind === "restored") this.#log.configure(event.stored.snapshot.settings.log);
      if (event.kind === "released" && event.why === "confirmed" && event.part !== undefined) {
        this.#intake.sources.confirmed(event.part);
      }
      this.#configState.observe(event);
      this.#observing.publisher(event);
      if (event.kind === "published") this.#uniting.say();
    };
    return new Publisher({
      hub: this.#hub,
      store,
      clock: steadyClock,
      unite: this.#uniting.unite,
      onEvent: tell,
    });
  }

  #portOptions(use: "listen" | "receive" | "admin") {
    const ports = logPorts(this.#log, use);
    return { folder: this.#folder, hooks: this.#observing.listeners, ports, room: this.#room };
  }

  #makeIntake(): Intake {
    const { sources, workerUrl } = this.#options;
    return new Intake({
      ...this.#portOptions("receive"),
      store: sources,
      warmup: {
        marker: this.#options.warmup,
        flushed: () => this.#publisher.flushed(),
        withhold: reportWarmup(this.#log, this.#front.sessions.withholding),
      },
      workerUrl,
      sender: this.#sender,
      offer: (name, collections, options) => this.#publisher.offer(name, collections, options),
      pause: () => this.#publisher.pause(),
      allowed: (name, namespaces) => {
        if (this.#uniting.allow(name, namespaces)) this.#publisher.reunited();
      },
      onEvent: this.#observing.sources,
      observer: this.#observing.receiver,
      pullObserver: this.#observing.pulls,
      undialable: logUndialable(this.#log, "pull"),
      tokenProblem: logTokenProblems(this.#log),
      state: this.#serving,
      dial: this.#dial,
      resolve: resolveHost,
      serves: (node, address) => takesFromUs(this.#front.sessions.list(), node, address),
    });
  }

  #makeOutlet(): Outlet {
    return new Outlet({
      log: this.#log,
      folder: this.#folder,
      sessions: this.#front.sessions,
      dial: this.#dial,
      observer: this.#observing.links,
      instance: () => this.#settings!.instance,
      collections: () => this.#collections(),
    });
  }
}
