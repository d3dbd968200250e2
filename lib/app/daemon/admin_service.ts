/** Collects the daemon's metrics, health and status, and serves them on the admin listener. */
import { STANDING_BY, standsBy } from "../../base/model/standby.ts";
import { expandAddress } from "../../core/config/settings/expand_address.ts";
import { type Health, Heartbeat } from "../admin/health.ts";
import type { ListedSnapshot } from "../admin/sources.ts";
import { AdminListenError } from "../admin/http.ts";
import { Metrics } from "../admin/metrics.ts";
import {
  buildStatus,
  type Status,
  type StatusCertificate,
  type StatusListener,
} from "../admin/status.ts";
import { type AdminToken, loadToken } from "../admin/token.ts";
import type { AdminAccess, Settings } from "../../base/model/settings.ts";
import { CONFLICT_RULES } from "../../sources/merge/conflict_findings.ts";
import { monotonicClock } from "../../base/util/clock.ts";
import type { RolloutControl } from "../admin/rollout_routes.ts";
import { AdminListener } from "./admin_listener.ts";
import type { ListenerStatus } from "../../core/net/listen/listeners.ts";
import { fixedPart } from "../../core/net/listen/live_access.ts";
import { reachableAddress } from "../admin/address.ts";
import { commandsWith, shellWords } from "../../base/util/shell.ts";
import type { AdminServiceSources } from "./admin_sources.ts";
import { type Commands, listenerFlags } from "./command_flags.ts";
import { VERSION } from "../../base/util/version.ts";
import { ISTIOD } from "../../base/model/alerts.ts";
import type { ActionOutcome, HeldCandidate } from "../../core/publish/types.ts";
import { withSites } from "../admin/status_sites.ts";
import type { Fleet } from "../../base/model/fleet.ts";
import { findSite } from "../../sites/fleet/query.ts";

/** Serves status, metrics and health. Disposing it closes the admin listener. */
export class AdminService implements AsyncDisposable {
  readonly metrics: Metrics;
  readonly commands: Commands;
  readonly #sources: AdminServiceSources;
  readonly #startedAt = monotonicClock.now();
  readonly #heartbeat: Heartbeat;
  /** The fleet is built once for all the metrics of a scrape. */
  #scrapedFleet: Fleet | undefined;
  #instance = "";
  #hasPorts = true;
  #configured: string | undefined;
  #server: AdminListener | undefined;
  #listenerFlags: readonly string[] | undefined;

  constructor(sources: AdminServiceSources) {
    this.#sources = sources;
    this.commands = {
      admin: (...args) => commandsWith(this.#commandFlags())(...args),
      offline: commandsWith(shellWords(["--config", sources.config])),
    };
    this.#heartbeat = new Heartbeat(() => performance.now(), sources.pushLoop);
    this.metrics = new Metrics({
      version: VERSION,
      startedAt: this.#startedAt,
      now: monotonicClock.now,
      snapshot: sources.snapshot,
      held: () => this.#ownHold(),
      blocked: sources.blocked,
      publisher: () => sources.publisher().status(),
      rollout: () => sources.rollout().status(),
      checks: sources.checks,
      alerts: sources.alerts,
      notices: sources.notices,
      reload: sources.reload,
      conflicts: () =>
        sources.findings().filter(({ rule }) =>
          rule.startsWith("kubernetes/") || CONFLICT_RULES.some(({ id }) => id === rule)
        ),
      withholding: () => sources.withheld().length > 0,
      streams: sources.sessions,
      sinks: sources.sinks,
      connections: sources.connections,
      sources: sources.sources,
      tunnels: sources.tunnels,
      fleet: () => this.#scrapedFleet,
      isReplica: () => this.#isReplica,
      certificates: () => this.certificates(),
      loopDelay: () => this.#heartbeat.delay,
    });
  }

  /** The bound address of the admin listener. */
  get address(): string | undefined {
    return this.#server?.port?.address;
  }

  /** The URL of the admin listener. */
  get url(): string | undefined {
    const port = this.#server?.port;
    return port && `${port.tls ? "https" : "http"}://${reachableAddress(port.address)}/`;
  }

  /** Sets the access rules, which apply from the next request. */
  configureAccess({ adminAccess }: Settings): void {
    this.#server?.allow(adminAccess);
  }

  /**
   * Opens the configured admin listener and closes any previous one. Rejects with an
   * AdminListenError that names the setting to change.
   */
  async open({ admin, adminAccess, instance, listen }: Settings): Promise<void> {
    this.#instance = instance;
    this.#hasPorts = listen.length > 0;
    const configured = JSON.stringify([admin, fixedPart(adminAccess)]);
    if (configured === this.#configured) return;
    await this.#server?.[Symbol.asyncDispose]();
    this.#server = this.#configured = this.#listenerFlags = undefined;
    if (admin !== undefined) {
      const { port } = this.#server = await this.#listen(admin, adminAccess);
      const { folder } = this.#sources.listenerOptions();
      this.#listenerFlags = await listenerFlags(port!.address, adminAccess?.tls, folder);
    }
    this.#configured = configured;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#heartbeat[Symbol.dispose]();
    await this.#server?.[Symbol.asyncDispose]();
    await this.metrics[Symbol.asyncDispose]();
  }

  get #isReplica(): boolean {
    return this.#sources.backend().name === "replica";
  }

  async #listen(admin: string, access: AdminAccess | undefined): Promise<AdminListener> {
    const at = expandAddress(admin);
    if (!at.ok) throw new AdminListenError(`\`admin\`: ${at.message}; ${at.hint}`);
    const token = await this.#token();
    const listener = new AdminListener(admin, this.#sources.listenerOptions());
    try {
      await listener.open({
        host: at.host,
        port: at.port,
        token,
        sources: {
          health: () => this.#heartbeat.check(),
          ready: () => this.#ready(),
          metrics: () => {
            this.#scrapedFleet = this.#sources.fleet?.();
            return this.metrics.render();
          },
          fleet: () => this.#sources.fleet?.(),
          status: () => withSites(this.#status(), this.#sources.fleet?.(), this.#isReplica),
          sync: async () =>
            (await import("./sync_report.ts")).reportSync(this.#sources, this.commands),
          ping: async (request) =>
            (await import("./ping/action.ts")).ping(request, this.#sources, this.commands),
          checks: (service) => this.#sources.checks()?.endpoints(service) ?? [],
          ailing: () => this.#sources.checks()?.ailing() ?? [],
          switches: () => this.#sources.checks()?.switches?.() ?? [],
          tunnelRoute: (address, port) => {
            const entrance = this.#sources.entrance?.();
            return entrance?.settings.address === address ? entrance.hub.routeAt(port) : undefined;
          },
          served: this.#sources.served,
          events: (query) => this.#sources.events().list(query),
          consumers: this.#sources.consumers,
          blocked: this.#sources.blocked,
          isIstiodMissing: () => this.#sources.istiods().isMissing,
          published: () => this.#published(),
          withAllSites: (snapshot) => this.#sources.backend().withAllSites?.(snapshot),
          snapshots: () => this.#snapshots(),
          rollout: this.#rolloutControl(),
          confirm: (id) => this.#sources.holds().confirm(id),
          forget: (name) => this.#forget(name),
          preview: this.#sources.preview,
        },
      }, access);
      return listener;
    } catch (error) {
      if (!(error instanceof AdminListenError)) throw error;
      throw new AdminListenError(`${error.message}; change \`admin\` in the configuration`, {
        cause: error,
      });
    }
  }

  /** Until the listener is open, a command has to find its address in the configuration. */
  #commandFlags(): string {
    const { config, store } = this.#sources;
    const instance = this.#listenerFlags ?? ["--config", config];
    return shellWords([...instance, ...store.durable ? ["--store", store.place] : []]);
  }

  /** An absent istiod comes first, so that its alert's command cannot remove a source of that name. */
  async #forget(name: string): Promise<ActionOutcome> {
    const { istiods, forget, publisher } = this.#sources;
    if (name === ISTIOD && await istiods().forget()) {
      return { ok: true, message: "no istiod is expected any more, until one connects" };
    }
    const outcome = await forget(this.#fullName(name));
    await publisher().flushed();
    return outcome;
  }

  /** Accepts the short names that the fleet shows. */
  #fullName(name: string): string {
    const fleet = this.#sources.fleet?.();
    return (fleet && findSite(fleet, name)?.source) ?? name;
  }

  #rolloutControl(): RolloutControl {
    const { rollout, backend } = this.#sources;
    const message = "a pin has no effect on the cluster of a receiver replica; pin on the edge";
    return {
      find: (id) => rollout().find(id),
      pin: async (id) =>
        backend().publishesSources ? await rollout().pin(id) : { ok: false, message },
      unpin: () => rollout().unpin(),
      promote: (promotion) => rollout().promote(promotion),
    };
  }

  async #token(): Promise<AdminToken> {
    const { store, warn } = this.#sources;
    if (!store.durable) return { kind: "none", reason: "the store is not on disk" };
    const token = await loadToken(store.place);
    if (token.kind === "none") warn(`admin token is unavailable: ${token.reason}`);
    return token;
  }

  #ready(): Health {
    const { cache, ports, backend } = this.#sources;
    const { listen, receive } = ports();
    if (cache.current === undefined) return { ok: false, reason: "no snapshot to serve yet" };
    const { whyNotReady } = backend();
    if (whyNotReady !== undefined) return { ok: false, reason: whyNotReady };
    // An instance that only dials sinks needs no port.
    if (this.#hasPorts && listen.length === 0) return { ok: false, reason: "no port is open" };
    const dead = [...listen, ...receive].find(({ alive }) => !alive);
    if (dead === undefined) {
      return { ok: true, ...(this.#sources.sinks().some(standsBy) && { note: STANDING_BY }) };
    }
    if (dead.waitingReason !== undefined) return { ok: false, reason: dead.waitingReason };
    return { ok: false, reason: `${dead.address} is not accepting connections; reopening it` };
  }

  #status(): Status {
    const { publisher, reload, sessions, sinks, ports, sources, events } = this.#sources;
    const { listen, receive } = ports();
    const publishing = publisher().status();
    return buildStatus({
      instance: this.#instance,
      version: VERSION,
      startedAt: this.#startedAt,
      config: this.#sources.config,
      commandFlags: this.#commandFlags(),
      now: monotonicClock.now(),
      listen: [
        ...listen.map(toListenerStatus("peers")),
        ...receive.map(toListenerStatus("sources")),
      ],
      snapshot: this.#sources.snapshot(),
      held: this.#ownHold(),
      blocked: this.#sources.blocked(),
      publisher: publishing,
      withheld: this.#sources.withheld(),
      rollout: this.#sources.rollout().status(),
      health: this.#sources.checks()?.summary(),
      alerts: this.#sources.alerts(),
      reload: reload(),
      needsRestart: this.#sources.needsRestart?.() ?? [],
      findings: [
        ...reload()?.findings ?? [],
        ...publishing.store.findings,
        ...this.#sources.findings(),
      ],
      peers: sessions(),
      refusedPeers: this.#sources.refusedPeers?.() ?? [],
      sinks: sinks(),
      sources: sources(),
      certificates: this.certificates(),
      events: events().list({ limit: 5 }),
    });
  }

  /** Returns the server certificates of all ports and the outbound client certificates. */
  certificates(): StatusCertificate[] {
    const { listen, receive } = this.#sources.ports();
    const certificatesOf =
      (use: string) =>
      (
        { configured, tls, waitingReason }: ListenerStatus,
      ): StatusCertificate[] => {
        if (waitingReason !== undefined) {
          return [{ use: `${use} ${configured}`, problem: waitingReason }];
        }
        if (tls === undefined) return [];
        const { subject, notAfter, problem } = tls;
        const problemField = problem === undefined ? {} : { problem: problem.message };
        return [{ use: `${use} ${configured}`, subject, notAfter, ...problemField }];
      };
    return [
      ...listen.flatMap(certificatesOf("listen")),
      ...receive.flatMap(certificatesOf("receive")),
      ...this.#server?.port === undefined ? [] : certificatesOf("admin")(this.#server.port),
      ...this.#sources.clientCertificates(),
    ];
  }

  /** Returns the first hold that is not about one source. */
  #ownHold(): HeldCandidate | undefined {
    return this.#sources.holds().list().find(({ part }) => part === undefined);
  }

  #published() {
    const snapshot = this.#sources.snapshot();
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

const toListenerStatus = (use: StatusListener["use"]) => (port: ListenerStatus): StatusListener => {
  const { address, tls, alive, waitingReason } = port;
  // Only a TLS port can be waiting to open.
  return {
    address,
    use,
    tls: tls !== undefined || waitingReason !== undefined,
    alive,
    problem: waitingReason,
  };
};
