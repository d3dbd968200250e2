/** The discovery server, which ties together sessions, client views and listeners. */
import type { Suggest } from "../../base/util/shell.ts";
import { combineObservers } from "./session/session_info.ts";
import type { Log } from "../../base/log/log.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Settings } from "../../base/model/settings.ts";
import { monotonicClock, systemClock } from "../../base/util/clock.ts";
import { ClientWatch } from "./services/client_watch.ts";
import type { Sender } from "../net/grpc/sender.ts";
import type { SessionObserver } from "./session/session.ts";
import { Sessions } from "./session/sessions.ts";
import type { Targets } from "./session/wave_assignments.ts";
import { DiscoveryListeners, type DiscoveryListenersOptions } from "./discovery_listeners.ts";
import type { ListenerStatus } from "../net/listen/listeners.ts";
import type { ClientViews } from "../view/client_views.ts";
import type { ViewCache } from "../view/view_cache.ts";
import { ViewManager } from "./view_manager.ts";
import { PreparedViews, type PreparedViewsOptions } from "./prepared_views.ts";

export interface DiscoveryServerOptions
  extends Omit<DiscoveryListenersOptions, "sessions" | "watch"> {
  readonly log: Log;
  /** Builds a command that reads the configuration. */
  readonly suggest: Suggest;
  readonly targets: Targets;
  readonly sender: Sender;
  readonly observer: SessionObserver;
  readonly usedViews: PreparedViewsOptions["file"];
  readonly viewCache: ViewCache;
}

/** Serves published snapshots. Created once, and opened when there is something to serve. */
export class DiscoveryServer implements AsyncDisposable {
  readonly sessions: Sessions;
  readonly #viewManager: ViewManager;
  readonly #prepared: PreparedViews;
  readonly #listeners: DiscoveryListeners;

  constructor(options: DiscoveryServerOptions) {
    const { log, suggest, targets, sender, observer } = options;
    this.#viewManager = new ViewManager({
      log,
      suggest,
      onChange: () => this.sessions.refresh(),
      cache: options.viewCache,
    });
    const watch = new ClientWatch(systemClock);
    this.sessions = new Sessions({
      targets,
      sender,
      observer: combineObservers(watch, observer),
      clock: monotonicClock,
      views: this.#viewManager.views,
      onViewUsed: (view) => this.#prepared.record(view),
    });
    this.#prepared = new PreparedViews({
      file: options.usedViews,
      sessions: this.sessions,
      clock: monotonicClock,
    });
    this.#listeners = new DiscoveryListeners({ ...options, sessions: this.sessions, watch });
  }

  get views(): ClientViews {
    return this.#viewManager.views;
  }

  /** The open ports, and those waiting for their TLS files. */
  get ports(): readonly ListenerStatus[] {
    return this.#listeners.ports;
  }

  /** The number of inbound connections. */
  get connections(): number {
    return this.#listeners.connections;
  }

  /** Whether clients that need a view are likely to return after this restart. */
  get expectsClients(): boolean {
    return this.#prepared.expectsClients;
  }

  /** Whether a view is being built, or a client is still taking a response. */
  get isBusy(): boolean {
    return this.#prepared.isBuilding ||
      this.sessions.list().some(({ desired, oldestUnacked }) =>
        desired === undefined || oldestUnacked !== undefined
      );
  }

  /** Returns the findings from building client views. */
  findings(): readonly Finding[] {
    return this.#viewManager.findings();
  }

  /**
   * Listens on exactly the configured ports. Rejects with a ListenError that names the setting to
   * change.
   */
  async open(settings: Settings): Promise<void> {
    await Promise.all([this.#listeners.open(settings), this.#prepared.start()]);
  }

  /** Updates the access rules of the open ports. They also apply to open streams. */
  configureAccess({ listen }: Settings): void {
    this.#listeners.configureAccess(listen);
  }

  /** Stops accepting connections and ends all streams within `ms` milliseconds. */
  async drain(ms: number): Promise<void> {
    this.#prepared[Symbol.dispose]();
    await Promise.all([
      this.#listeners.drain(ms),
      this.#viewManager[Symbol.asyncDispose](),
    ]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.drain(0);
    this.sessions[Symbol.dispose]();
  }
}
