/**
 * What people and monitoring see of the running program: metrics, health, status, and the admin
 * listener that shows them.
 *
 * @module
 */
import type { SinkStatus } from "../plugin/sink.ts";
import { expandAddress } from "../config/settings/expand_address.ts";
import type { EventLog } from "../admin/events.ts";
import { type Health, Heartbeat, type PushLoop } from "../admin/health.ts";
import { AdminListenError, type AdminSources, type ListedSnapshot } from "../admin/http.ts";
import { Metrics } from "../admin/metrics.ts";
import {
  buildStatus,
  type Status,
  type StatusCertificate,
  type StatusListen,
  type StatusSource,
} from "../admin/status.ts";
import { type AdminToken, loadToken } from "../admin/token.ts";
import type { Finding } from "../model/finding.ts";
import type { AdminAccess, Settings } from "../model/settings.ts";
import { CONTEST_RULES } from "../publish/merge/conflict_findings.ts";
import { monotonicClock } from "../base/clock.ts";
import type { Alert, Publisher } from "../publish/publisher.ts";
import type { Rollout } from "../rollout/rollout.ts";
import type { SnapshotCache } from "../snapshot/cache.ts";
import type { SnapshotStore } from "../store/store.ts";
import type { SessionInfo } from "../server/session/session.ts";
import type { WithholdingReason } from "../server/session/withholding.ts";
import { AdminListener, type AdminListenerOptions } from "./admin_listener.ts";
import type { OpenPort } from "../net/listen/listeners.ts";
import { fixedPart } from "../net/listen/live_access.ts";
import type { ReloadState } from "./config/reloader.ts";
import { VERSION } from "../base/version.ts";

/** What is shown. */
export interface OfficeSources {
  readonly door: () => AdminListenerOptions;
  readonly cache: SnapshotCache;
  readonly store: SnapshotStore;
  readonly publisher: () => Publisher;
  readonly rollout: () => Rollout;
  /** Why discovery responses and pushes are withheld. */
  readonly withheld: () => readonly WithholdingReason[];
  /** All that are firing. */
  readonly alerts: () => readonly Alert[];
  /** What came of notices to the webhook, counted. */
  readonly notices: () => Readonly<Record<string, number>>;
  readonly reload: () => ReloadState | undefined;
  readonly sessions: () => readonly SessionInfo[];
  readonly sinks: () => readonly SinkStatus[];
  /** Ports that peers dial, and those that sources do. */
  readonly ports: () => {
    readonly listen: readonly OpenPort[];
    readonly receive: readonly OpenPort[];
  };
  /** What we show to those whom we dial. */
  readonly clientCertificates: () => readonly StatusCertificate[];
  /** What gives us resources besides our own configuration. */
  readonly sources: () => readonly StatusSource[];
  readonly forget: AdminSources["forget"];
  readonly events: () => EventLog;
  /** What is to be said besides what loading and the store have to say. */
  readonly findings: () => readonly Finding[];
  readonly connections: () => number;
  readonly pushLoop: () => PushLoop;
  /** Says what a person should see to. */
  readonly warn: (message: string) => void;
}

/** Shows what there is to see. Disposing it closes the admin listener. */
export class AdminService implements AsyncDisposable {
  readonly metrics: Metrics;
  readonly #sources: OfficeSources;
  readonly #startedAt = monotonicClock.now();
  readonly #heartbeat: Heartbeat;
  #instance = "";
  #hasPorts = true;
  #configured: string | undefined;
  #server: AdminListener | undefined;

  constructor(sources: OfficeSources) {
    this.#sources = sources;
    this.#heartbeat = new Heartbeat(() => performance.now(), sources.pushLoop);
    this.metrics = new Metrics({
      version: VERSION,
      startedAt: this.#startedAt,
      now: monotonicClock.now,
      snapshot: () => sources.cache.current?.snapshot,
      publisher: () => sources.publisher().status(),
      rollout: () => sources.rollout().status(),
      alerts: sources.alerts,
      notices: sources.notices,
      reload: sources.reload,
      conflicts: () =>
        sources.findings().filter(({ rule }) => CONTEST_RULES.some(({ id }) => id === rule)),
      withholding: () => sources.withheld().length > 0,
      streams: sources.sessions,
      sinks: sources.sinks,
      connections: sources.connections,
      sources: sources.sources,
      certificates: () => this.#certificates(),
      loopDelay: () => this.#heartbeat.delay,
    });
  }

  /** Where the admin listener is, as bound. */
  get address(): string | undefined {
    return this.#server?.port?.address;
  }

  /** The same, as a URL. */
  get url(): string | undefined {
    const port = this.#server?.port;
    return port && `${port.tls === undefined ? "http" : "https"}://${port.address}/`;
  }

  /** Who may read and act from the next request on. */
  allow({ adminAccess }: Settings): void {
    this.#server?.allow(adminAccess);
  }

  /** Opens the admin listener that the settings name, and no other. Rejects with an AdminListenError that names the setting to change. */
  async open({ admin, adminAccess, instance, listen }: Settings): Promise<void> {
    this.#instance = instance;
    this.#hasPorts = listen.length > 0;
    const configured = JSON.stringify([admin, fixedPart(adminAccess)]);
    if (configured === this.#configured) return;
    await this.#server?.[Symbol.asyncDispose]();
    this.#server = undefined;
    this.#configured = undefined;
    if (admin !== undefined) this.#server = await this.#listen(admin, adminAccess);
    this.#configured = configured;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#heartbeat[Symbol.dispose]();
    await this.#server?.[Symbol.asyncDispose]();
    await this.metrics[Symbol.asyncDispose]();
  }

  async #listen(admin: string, access: AdminAccess | undefined): Promise<AdminListener> {
    const at = expandAddress(admin);
    if (!at.ok) throw new AdminListenError(`\`admin\`: ${at.message}; ${at.hint}`);
    const { publisher } = this.#sources;
    const token = await this.#token();
    const door = new AdminListener(admin, this.#sources.door());
    try {
      await door.open({
        host: at.host,
        port: at.port,
        token,
        sources: {
          health: () => this.#heartbeat.check(),
          ready: () => this.#ready(),
          metrics: () => this.metrics.render(),
          status: () => this.#status(),
          events: (query) => this.#sources.events().list(query),
          published: () => this.#published(),
          snapshots: () => this.#snapshots(),
          rollout: this.#sources.rollout(),
          confirm: (id) => publisher().confirm(id),
          forget: async (name) => {
            const outcome = await this.#sources.forget(name);
            await publisher().flushed();
            return outcome;
          },
        },
      }, access);
      return door;
    } catch (error) {
      if (!(error instanceof AdminListenError)) throw error;
      throw new AdminListenError(`${error.message}; \`admin\` in the configuration changes it`, {
        cause: error,
      });
    }
  }

  async #token(): Promise<AdminToken> {
    const { store, warn } = this.#sources;
    if (!store.durable) return { kind: "none", reason: "there is none without a store on disk" };
    const token = await loadToken(store.place);
    if (token.kind === "none") warn(`there is no admin token: ${token.reason}`);
    return token;
  }

  #ready(): Health {
    const { cache, ports } = this.#sources;
    const { listen, receive } = ports();
    if (cache.current === undefined) return { ok: false, reason: "there is nothing to serve yet" };
    // None is needed where sinks are only dialled.
    if (this.#hasPorts && listen.length === 0) return { ok: false, reason: "no port is open" };
    const dead = [...listen, ...receive].find(({ alive }) => !alive);
    if (dead === undefined) return { ok: true };
    if (dead.waits !== undefined) return { ok: false, reason: dead.waits };
    return { ok: false, reason: `${dead.address} takes no connections; it is being opened anew` };
  }

  #status(): Status {
    const { cache, publisher, reload, sessions, sinks, ports, sources, events } = this.#sources;
    const { listen, receive } = ports();
    const publishing = publisher().status();
    return buildStatus({
      instance: this.#instance,
      version: VERSION,
      startedAt: this.#startedAt,
      now: monotonicClock.now(),
      listen: [...listen.map(shown("peers")), ...receive.map(shown("sources"))],
      snapshot: cache.current?.snapshot,
      publisher: publishing,
      withheld: this.#sources.withheld(),
      rollout: this.#sources.rollout().status(),
      alerts: this.#sources.alerts(),
      reload: reload(),
      findings: [
        ...reload()?.findings ?? [],
        ...publishing.store.findings,
        ...this.#sources.findings(),
      ],
      peers: sessions(),
      sinks: sinks(),
      sources: sources(),
      certificates: this.#certificates(),
      events: events().list({ limit: 5 }),
    });
  }

  /** What ports show to those who dial, and what we show to those whom we do. */
  #certificates(): StatusCertificate[] {
    const { listen, receive } = this.#sources.ports();
    const of = (use: string) => ({ configured, tls, waits }: OpenPort): StatusCertificate[] => {
      if (waits !== undefined) return [{ use: `${use} ${configured}`, problem: waits }];
      if (tls === undefined) return [];
      const { subject, notAfter, problem } = tls;
      const what = problem === undefined ? {} : { problem: problem.message };
      return [{ use: `${use} ${configured}`, subject, notAfter, ...what }];
    };
    return [
      ...listen.flatMap(of("listen")),
      ...receive.flatMap(of("receive")),
      ...this.#server?.port === undefined ? [] : of("admin")(this.#server.port),
      ...this.#sources.clientCertificates(),
    ];
  }

  #published() {
    const snapshot = this.#sources.cache.current?.snapshot;
    return snapshot && { snapshot, instance: this.#instance };
  }

  async #snapshots(): Promise<readonly ListedSnapshot[]> {
    const { store, cache } = this.#sources;
    const published = cache.current?.snapshot.id;
    return (await store.list()).map(({ id, savedAt, sequence, resources }) => ({
      id,
      savedAt: new Date(savedAt).toISOString(),
      sequence,
      resources,
      published: id === published,
    }));
  }
}

const shown = (use: StatusListen["use"]) => (port: OpenPort): StatusListen => {
  const { address, tls, alive, waits } = port;
  // Only what is to have TLS waits.
  return { address, use, tls: tls !== undefined || waits !== undefined, alive, problem: waits };
};
