/** Runs enrolment on a receiver: follows the site records, and applies them to its port. */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { monotonicClock } from "../base/clock.ts";
import { listFirst } from "../base/text.ts";
import { untilAborted } from "../base/until_aborted.ts";
import { withRemedy } from "../enrol/error.ts";
import { FileSiteStore } from "../enrol/file_store.ts";
import type { Outcome } from "../enrol/issuer.ts";
import { type CertificateRequest, ENROL_PROTOCOL } from "../enrol/messages.ts";
import { readProfile } from "../enrol/profile.ts";
import {
  DAMAGED_HINT,
  type RecordTexts,
  type SiteRecord,
  type SiteStore,
} from "../enrol/record.ts";
import { type Presented, presentedBy, Roster } from "../enrol/roster.ts";
import { EnrolService } from "../enrol/service.ts";
import type { Sources } from "../ingest/sources.ts";
import type { Logger } from "../log/log.ts";
import type { Alert } from "../model/alerts.ts";
import { clusterOf } from "../receiver/backends.ts";
import type { EnrolSettings, Settings, SourceRule } from "../model/settings.ts";
import type { ClientVerdict, PortEnrolment } from "../net/tls/enrolled.ts";
import { TUNNEL_PROTOCOL } from "../net/listen/listen_options.ts";
import { peerChain } from "../net/tls/runtime_handle.ts";
import type { ClusterSiteStore } from "../receiver/replica/site_store.ts";
import { StoreError } from "../store/store.ts";

export interface EnrolmentOptions {
  /** The base of relative paths. */
  readonly folder: string;
  readonly storeFolder: string;
  readonly log: Logger;
  readonly sources: Pick<Sources, "has" | "forget">;
  readonly onRulesChanged: () => void;
}

const READING = "read the site records";

/** In milliseconds. */
const MAX_UNREAD = 3000;
const REPUBLISH_INTERVAL = 60_000;
const RETRY_INTERVAL = 1000;
const PROFILE_INTERVAL = 5000;
const FIRST_READ_TIMEOUT = 5000;
const CATCH_UP_TIMEOUT = 1000;
const CATCH_UP_INTERVAL = 25;

export class Enrolment implements PortEnrolment, AsyncDisposable {
  readonly protocol = ENROL_PROTOCOL;
  readonly #options: EnrolmentOptions;
  readonly #enrol: EnrolSettings;
  readonly #roster: Roster;
  readonly #service: EnrolService;
  readonly #abort = new AbortController();
  readonly #firstRead = new AbortController();
  readonly #connections = new Map<Socket, { secured: TLSSocket; presented: Presented }>();
  readonly #alerts = new Map<string, Alert>();
  readonly #tasks: Promise<void>[] = [];
  #settings: Settings;
  #rules: readonly SourceRule[] = [];
  #merged = new WeakMap<Settings, Settings>();
  #store: SiteStore | undefined;
  #cluster: ClusterSiteStore | undefined;
  #published: { readonly text: string; readonly at: number } | undefined;

  /** `settings` must have `receive.enrol`. */
  constructor(settings: Settings, options: EnrolmentOptions) {
    this.#settings = settings;
    this.#enrol = settings.receive!.enrol!;
    this.#options = options;
    this.#roster = new Roster(options.log);
    this.#service = new EnrolService({
      log: options.log,
      now: monotonicClock.now,
      cas: async () => (await readProfile(this.#settings, options.folder)).cas,
      issue: (request) => this.#issue(request),
    });
  }

  /**
   * Reads the records and follows them. Without its records, a single receiver would drop its
   * sites' objects, so it rejects with a StoreError. A replica refuses clients until it has them.
   */
  async start(): Promise<void> {
    const { signal } = this.#abort;
    if (clusterOf(this.#settings) !== undefined) {
      this.#repeat(READING, RETRY_INTERVAL, (ok) => this.#followCluster(ok));
      const waiting = AbortSignal.any([signal, this.#firstRead.signal]);
      await monotonicClock.sleep(FIRST_READ_TIMEOUT, waiting);
      this.#repeat("publish the receiver's profile", PROFILE_INTERVAL, () => this.#publish());
      return;
    }
    const store = new FileSiteStore(this.#options.storeFolder, signal);
    try {
      this.#apply(await store.list());
    } catch (error) {
      const remedy = "let Pinnace read that folder, or restore it from a backup";
      throw new StoreError(`cannot read ${store.place}: ${withRemedy(error)}; ${remedy}`);
    }
    this.#repeat(READING, RETRY_INTERVAL, (ok) => this.#follow(store, ok));
    this.#repeat("remove a revoked site", RETRY_INTERVAL, () => this.#removeRevoked());
  }

  /** Takes the settings that can change at run time, such as the namespaces of a sink. */
  configure(settings: Settings): void {
    this.#settings = settings;
    for (const raw of this.#connections.keys()) this.#closeIfRefused(raw);
  }

  /** Returns the settings with the rules of the sites before those of `receive.from`. */
  withSites(settings: Settings): Settings {
    const { receive } = settings;
    if (receive === undefined || this.#rules.length === 0) return settings;
    let merged = this.#merged.get(settings);
    if (merged === undefined) {
      const configured = receive.from.length > 0 ? receive.from : [{ source: "*", namespaces: [] }];
      merged = { ...settings, receive: { ...receive, from: [...this.#rules, ...configured] } };
      this.#merged.set(settings, merged);
    }
    return merged;
  }

  get records(): readonly SiteRecord[] {
    return this.#roster.records;
  }

  alerts(): Alert[] {
    return [...this.#alerts.values()];
  }

  serve(secured: TLSSocket, address: string): void {
    void this.#service.serve(secured, address);
  }

  judge(leaf: Uint8Array, secured: TLSSocket): ClientVerdict {
    return this.#judge(presentedBy(leaf, this.#enrol.trustDomain), secured);
  }

  track(secured: TLSSocket, raw: Socket): void {
    const [leaf] = peerChain(secured);
    if (leaf === undefined || raw.destroyed) return;
    this.#connections.set(raw, { secured, presented: presentedBy(leaf, this.#enrol.trustDomain) });
    raw.once("close", () => this.#connections.delete(raw));
    this.#closeIfRefused(raw);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#tasks);
  }

  /** Runs a step until disposal, with an alert from a failure until it ends or calls `ok`. */
  #repeat(action: string, interval: number, step: (ok: () => void) => Promise<void>): void {
    const { signal } = this.#abort;
    const ok = (): void => this.#report(action, undefined);
    const loop = async (): Promise<void> => {
      while (!signal.aborted) {
        await untilAborted(step(ok), signal)
          .then(ok, (error) => this.#report(action, `cannot ${action}: ${withRemedy(error)}`));
        await monotonicClock.sleep(interval, signal);
      }
    };
    this.#tasks.push(loop());
  }

  #report(subject: string, message: string | undefined): void {
    const since = this.#alerts.get(subject)?.since ?? monotonicClock.now();
    if (message === undefined || this.#abort.signal.aborted) this.#alerts.delete(subject);
    else this.#alerts.set(subject, { kind: "enrolmentFailed", subject, since, message });
    if (subject !== READING || message === undefined || monotonicClock.now() - since < MAX_UNREAD) {
      return;
    }
    this.#roster.suspend();
    for (const raw of this.#connections.keys()) this.#closeIfRefused(raw);
  }

  async #followCluster(ok: () => void): Promise<void> {
    const { ApiClient } = await import("../sinks/kubernetes/api/client.ts");
    const { readAccess } = await import("../sinks/kubernetes/api/kubeconfig.ts");
    const { ClusterSiteStore } = await import("../receiver/replica/site_store.ts");
    const kubernetes = clusterOf(this.#settings);
    if (kubernetes === undefined) {
      throw new Error("the receiver is no longer a replica; restart it");
    }
    using client = new ApiClient(await readAccess(kubernetes, this.#options.folder));
    const namespace = kubernetes.leaseNamespace ?? client.access.namespace;
    this.#cluster = new ClusterSiteStore(client, namespace, this.#abort.signal);
    try {
      await this.#follow(this.#cluster, ok);
    } finally {
      this.#cluster = undefined;
      this.#store = undefined;
    }
  }

  async #follow(store: SiteStore, ok: () => void): Promise<void> {
    this.#store = store;
    for await (const texts of store.follow()) {
      this.#abort.signal.throwIfAborted();
      this.#apply(texts);
      ok();
    }
  }

  #apply(texts: RecordTexts): void {
    this.#roster.update(texts);
    this.#firstRead.abort();
    for (const raw of this.#connections.keys()) this.#closeIfRefused(raw);
    const { damaged, rules } = this.#roster;
    const message = `a site is refused, because its record is missing or unreadable ` +
      `(${listFirst(damaged, 5)}); ${DAMAGED_HINT}`;
    this.#report("damaged records", damaged.length > 0 ? message : undefined);
    if (JSON.stringify(rules) === JSON.stringify(this.#rules)) return;
    this.#rules = rules;
    this.#merged = new WeakMap();
    this.#options.onRulesChanged();
  }

  #judge(presented: Presented, { alpnProtocol }: TLSSocket): ClientVerdict {
    const purpose = alpnProtocol === TUNNEL_PROTOCOL ? "tunnel" : "configuration";
    return this.#roster.judge(presented, this.#settings.receive?.from ?? [], purpose);
  }

  #closeIfRefused(raw: Socket): void {
    const { secured, presented } = this.#connections.get(raw)!;
    if (this.#judge(presented, secured).refusal === undefined) return;
    secured.destroy();
    raw.destroy();
  }

  async #issue(request: CertificateRequest): Promise<Outcome> {
    const { issue } = await import("../enrol/issuer.ts");
    if (this.#store === undefined) throw new Error("the cluster is unreachable");
    if (!this.#roster.isCurrent) throw new Error("the site records cannot be read");
    const outcome = await issue(this.#store, request, this.#enrol, Date.now(), this.records);
    // The edge connects right after the answer, and the port must know its key by then.
    const { source, credential } = outcome.record;
    for (let waited = 0; waited < CATCH_UP_TIMEOUT; waited += CATCH_UP_INTERVAL) {
      if (this.#roster.find(source)?.credential?.certificate === credential!.certificate) break;
      await monotonicClock.sleep(CATCH_UP_INTERVAL, this.#abort.signal);
    }
    return outcome;
  }

  /** Writes a change at once, and later repairs a profile that an old pod has overwritten. */
  async #publish(): Promise<void> {
    const cluster = this.#cluster;
    if (cluster === undefined) return;
    const profile = await readProfile(this.#settings, this.#options.folder);
    const text = JSON.stringify(profile);
    const at = monotonicClock.now();
    if (text === this.#published?.text && at - this.#published.at < REPUBLISH_INTERVAL) return;
    await cluster.writeProfile(profile);
    this.#published = { text, at };
  }

  async #removeRevoked(): Promise<void> {
    const { sources } = this.#options;
    for (const { source, revoked, credential } of this.#roster.records) {
      if (!revoked?.remove || credential !== undefined || !sources.has(source)) continue;
      const { ok, message } = await sources.forget(source);
      if (!ok) throw new Error(message);
    }
  }
}
