/** Runs enrolment on a receiver: follows the site records, and applies them to its port. */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { monotonicClock } from "../../base/util/clock.ts";
import { listFirst } from "../../base/util/text.ts";
import { untilAborted } from "../../base/util/until_aborted.ts";
import { withRemedy } from "../../sites/enrol/error.ts";
import { FileSiteStore } from "../../sites/enrol/file_store.ts";
import type { IssueOutcome } from "../../sites/enrol/issuer.ts";
import { type CertificateRequest, ENROL_PROTOCOL } from "../../sites/enrol/messages.ts";
import { readProfile } from "../../sites/enrol/profile.ts";
import {
  DAMAGED_HINT,
  type RecordTexts,
  type SiteRecord,
  type SiteStore,
} from "../../sites/enrol/record.ts";
import { type Presented, presentedBy, Roster } from "../../sites/enrol/roster.ts";
import { EnrolService } from "../../sites/enrol/service.ts";
import type { Sources } from "../../sources/ingest/sources.ts";
import type { Logger } from "../../base/log/log.ts";
import type { Alert } from "../../base/model/alerts.ts";
import { machinesOf, slotOf } from "../../base/model/machines.ts";
import { clusterOf } from "./backends.ts";
import type { EnrolSettings, Settings, SourceRule } from "../../base/model/settings.ts";
import type { ClientVerdict, PortEnrolment, RefusedClient } from "../../core/net/tls/enrolled.ts";
import { TUNNEL_PROTOCOL } from "../../core/net/listen/listen_options.ts";
import { peerChain } from "../../core/net/tls/runtime_handle.ts";
import { StoreError } from "../../core/store/store.ts";
import {
  type Applied,
  appliedOf,
  type Revocation,
  unfinishedRemovals,
} from "../../sites/enrol/applied.ts";
import { sourcesUnder } from "../../sites/fleet/dns_names.ts";
import type { SiteContact } from "../../base/model/fleet.ts";
import type { ReplicaRecords } from "../../kubernetes/replica/records/replica_records.ts";
import { type EnrolledSite, shortName } from "../../sites/fleet/fleet.ts";
import { unmapAddress } from "../../base/util/host_port.ts";
import { claimedNames, isGenuine } from "../../sites/enrol/refused_client.ts";
import type { RefusedDial } from "../../sites/fleet/refusals.ts";
import { nameInCertificate } from "../../sources/receiver/stream/source_name.ts";
import { CertificateTrust } from "./fleet/certificate_trust.ts";

export interface EnrolmentOptions {
  /** The base of relative paths. */
  readonly folder: string;
  readonly storeFolder: string;
  readonly log: Logger;
  readonly sources: Pick<Sources, "has" | "forget">;
  readonly contacts: (settings: Settings) => readonly SiteContact[];
  readonly isRemovalWritten: (source: string) => boolean;
  readonly onRefused: (dial: RefusedDial) => void;
  readonly onRulesChanged: () => void;
  /** Called when the records have been read again, also if the rules are the same. */
  readonly onRecords: () => void;
}

const READING = "read the site records";
const CONFIRMING = "confirm revocations";

/** In milliseconds. */
const MAX_UNREAD = 3000;
const COPY_RETRY_INTERVAL = 5000;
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
  readonly #trust = new CertificateTrust();
  readonly #tasks: Promise<void>[] = [];
  #settings: Settings;
  #rules: readonly SourceRule[] = [];
  #merged = new WeakMap<Settings, Settings>();
  #joinedAtStart: ReadonlySet<string> | undefined;
  #store: SiteStore | undefined;
  #replica: ReplicaRecords | undefined;
  #applied: Applied = {};
  /** The revocations that a single receiver has last confirmed, as JSON. */
  #confirmed = "{}";
  /** The time of the revocation of each site whose removal is complete. */
  readonly #removed = new Map<string, number>();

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
      issue: (request, cas) => this.#issue(request, cas),
    });
  }

  /**
   * Reads the records and follows them. Without its records, a single receiver would drop its
   * sites' objects, so it rejects with a StoreError. A replica refuses clients until it has them.
   */
  async start(): Promise<void> {
    const { signal } = this.#abort;
    if (clusterOf(this.#settings) !== undefined) {
      this.#followCertificate();
      return await this.#startReplica();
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
    this.#repeat(CONFIRMING, RETRY_INTERVAL, () => this.#confirm(store));
    this.#followCertificate();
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

  /**
   * Like {@link withSites}, but only with the sites that a warm-up waits for: those that had joined
   * at the first reading of the records, unless they have been revoked. A later one has no services
   * that peers could lose.
   */
  withAwaitedSites(settings: Settings): Settings {
    const merged = this.withSites(settings);
    if (merged.receive === undefined) return merged;
    const joined = this.#joinedSources().intersection(this.#joinedAtStart ?? new Set());
    const from = merged.receive.from.filter(({ source, isInvited }) =>
      !isInvited || joined.has(source)
    );
    return { ...merged, receive: { ...merged.receive, from } };
  }

  get records(): readonly SiteRecord[] {
    return this.#roster.records;
  }

  /** The records as the fleet shows them. */
  get sites(): readonly EnrolledSite[] {
    return this.#trust.assess(this.records);
  }

  alerts(): Alert[] {
    return [...this.#alerts.values(), ...this.#trust.alerts(this.records, monotonicClock.now())];
  }

  serve(secured: TLSSocket, address: string): void {
    void this.#service.serve(secured, address);
  }

  judge(leaf: Uint8Array, secured: TLSSocket): ClientVerdict {
    return this.#judge(presentedBy(leaf, this.#enrol.trustDomain), secured);
  }

  async refused(client: RefusedClient): Promise<void> {
    const claimed = nameInCertificate(claimedNames(client));
    if (claimed === undefined || !("name" in claimed)) return;
    const isVerified = await isGenuine(client, this.#roster.find(claimed.name), Date.now());
    if (!isVerified && !this.#mayBeLostSite(client, claimed.name)) return;
    this.#options.onRefused({
      source: claimed.name,
      cause: "certificate",
      reason: `its ${isVerified ? "" : "unverified "}certificate ${client.fault}`,
      address: unmapAddress(client.address),
    });
  }

  track(secured: TLSSocket, raw: Socket): void {
    const [leaf] = peerChain(secured);
    if (leaf === undefined || raw.destroyed) return;
    this.#connections.set(raw, { secured, presented: presentedBy(leaf, this.#enrol.trustDomain) });
    raw.once("close", () => this.#connections.delete(raw));
    this.#closeIfRefused(raw);
  }

  /** Close the port first, because a replica then tells the cluster that it holds no site. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#tasks);
    for (const raw of this.#connections.keys()) raw.destroy();
    await this.#replica?.leave();
  }

  /**
   * Whether a refused client may be a site whose record was lost, together with the CA that could
   * prove it. Anyone can claim that, so it counts only while no site has joined, and never against
   * a source that is connected.
   */
  #mayBeLostSite({ chain }: RefusedClient, name: string): boolean {
    const hasJoinedSites = this.#joinedSources().size > 0;
    if (hasJoinedSites || !this.#roster.isCurrent || this.#roster.find(name)) return false;
    if (!presentedBy(chain[0]!, this.#enrol.trustDomain).isEnrolled) return false;
    return !this.#options.contacts(this.#settings)
      .some(({ source, isConnected }) => source === name && isConnected);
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

  #followCertificate(): void {
    const refresh = () => this.#trust.refresh(this.#settings, this.#options.folder, this.records);
    this.#repeat("read the receiver's certificate", PROFILE_INTERVAL, refresh);
  }

  async #startReplica(): Promise<void> {
    const { signal } = this.#abort;
    const { ReplicaRecords } = await import("../../kubernetes/replica/records/replica_records.ts");
    const replica = new ReplicaRecords({
      ...this.#options,
      settings: () => this.#settings,
      signal,
    });
    this.#replica = replica;
    this.#repeat(READING, RETRY_INTERVAL, async (ok) => {
      try {
        await replica.connect((store) => this.#follow(store, ok));
      } finally {
        this.#store = undefined;
      }
    });
    await monotonicClock.sleep(
      FIRST_READ_TIMEOUT,
      AbortSignal.any([signal, this.#firstRead.signal]),
    );
    this.#repeat("publish the receiver's profile", PROFILE_INTERVAL, () => replica.publish());
    this.#repeat(CONFIRMING, RETRY_INTERVAL, () => replica.confirm(this.#applied));
    this.#repeat("copy the site records", COPY_RETRY_INTERVAL, (ok) => replica.keepCopies(ok));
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
    this.#joinedAtStart ??= this.#joinedSources();
    for (const raw of this.#connections.keys()) this.#closeIfRefused(raw);
    this.#applied = appliedOf(this.records);
    const { damaged, rules } = this.#roster;
    const message = `a site is refused, because its record is missing or unreadable ` +
      `(${listFirst(damaged, 5)}); ${DAMAGED_HINT}`;
    this.#report("damaged records", damaged.length > 0 ? message : undefined);
    this.#setRules(rules);
    this.#options.onRecords();
  }

  #setRules(rules: readonly SourceRule[]): void {
    if (JSON.stringify(rules) === JSON.stringify(this.#rules)) return;
    this.#rules = rules;
    this.#merged = new WeakMap();
    this.#options.onRulesChanged();
  }

  /** A revocation removes the credential, and a site that joins again gets a new one. */
  #joinedSources(): Set<string> {
    const joined = this.records.filter((record) => machinesOf(record).length > 0);
    return new Set(joined.map(({ source }) => source));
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

  async #issue(request: CertificateRequest, cas: string): Promise<IssueOutcome> {
    const { issue } = await import("../../sites/enrol/issuer.ts");
    if (this.#store === undefined) throw new Error("the cluster is unreachable");
    if (!this.#roster.isCurrent) throw new Error("the site records cannot be read");
    const outcome = await issue(this.#store, request, this.#enrol, Date.now(), this.records, cas);
    // The edge connects right after the answer, and the port must know its key by then.
    const { record, machine, credential } = outcome;
    for (let waited = 0; waited < CATCH_UP_TIMEOUT; waited += CATCH_UP_INTERVAL) {
      const known = slotOf(this.#roster.find(record.source), machine).credential;
      if (known?.certificate === credential.certificate) break;
      await monotonicClock.sleep(CATCH_UP_INTERVAL, this.#abort.signal);
    }
    return outcome;
  }

  async #confirm(store: FileSiteStore): Promise<void> {
    const unfinished = this.#removals().filter(({ source, at }) =>
      this.#removed.get(source) !== at
    );
    const applied = { ...this.#applied, ...unfinishedRemovals(unfinished) };
    const text = JSON.stringify(applied);
    if (text !== this.#confirmed) await store.writeApplied(applied);
    this.#confirmed = text;
  }

  /** Returns the revocations with `--remove`. */
  #removals(): Revocation[] {
    return this.records.flatMap((record) => {
      const { source, revoked } = record;
      return revoked?.remove && machinesOf(record).length === 0 ? { source, at: revoked.at } : [];
    });
  }

  async #removeRevoked(): Promise<void> {
    const { sources, contacts, isRemovalWritten } = this.#options;
    for (const { source, at } of this.#removals()) {
      const names = [source, shortName(source)];
      const isKnown = names.some((name) => sources.has(name));
      for (const name of isKnown ? sourcesUnder(source, contacts(this.#settings)) : []) {
        if (!sources.has(name)) continue;
        this.#removed.delete(source);
        const { ok, message } = await sources.forget(name);
        if (!ok) throw new Error(message);
      }
      if (this.#removed.get(source) === at) continue;
      if (names.every(isRemovalWritten)) this.#removed.set(source, at);
    }
  }
}
