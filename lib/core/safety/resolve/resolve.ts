/**
 * When some changes are blocked, serving just the others could break a route. This file decides
 * what is served instead, whether the objects go to a cluster or to a peer. It has no I/O or clock.
 *
 * 1. The changes that depend on a blocked one wait too, and so do those that would give a call the
 *    wrong encryption without it (`tls_waits.ts`).
 * 2. Each ServiceEntry that waits stays served in its previous version, with the newest endpoints
 *    that fit that version and that the destination allows. The route of a service with a primary
 *    follows those endpoints (`primary_routes.ts`).
 * 3. The result is checked: each routed subset must be defined and have an endpoint, unless the
 *    source sent it otherwise. No canary may get traffic for lack of a route.
 * 4. For each check that fails, an endpoint is retained or a further change waits, and all steps
 *    repeat. That ends at worst with the configuration that is served already.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { Dependences } from "../dependence.ts";
import { decodeObject } from "../../snapshot/decode_object.ts";
import { isOfRegistry, SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { dialsNewPort } from "../tls/backends.ts";
import { type EarlyEndpoints, findEarlyEndpoints, findEarlyRoutes } from "./canaries.ts";
import type { Change, Destination } from "./destination.ts";
import {
  ChangesByHost,
  type DecodedChange,
  type HostChanges,
  ROUTE,
  trafficObjectOf,
} from "./host_changes.ts";
import { keepEntry, type KeptEntry } from "./kept_entry.ts";
import { type Instance, type Need, type TrafficObject, unmetNeeds } from "./needs.ts";
import { PrimaryRoutes } from "./primary_routes.ts";
import { findRepair } from "./repairs.ts";
import { findTlsWaits, isRule, type TlsWait } from "./tls_waits.ts";

/** The decision on a change that waits. Its object stays as it is served, except for `entry` or `route`. */
export interface Kept extends Partial<KeptEntry> {
  readonly cause: BlockCause;
  /** The served version of a route, with the weight for a new primary. */
  readonly route?: Resource;
}

/** Returns the changes that wait. All others pass as they were sent. */
export function resolve<Own extends Change>(
  changes: readonly Own[],
  at: Destination<Own>,
  dependences?: Dependences<Own>,
): Map<Own, Kept> {
  if (changes.every(({ cause }) => cause === undefined)) return new Map();
  const resolution = new Resolution(changes, at, dependences ?? dependencesAmong(changes));
  while (true) {
    const kept = resolution.keep();
    const tlsWaits = findTlsWaits(changes, at, (change) => kept.get(change));
    if (resolution.awaitTls(tlsWaits, kept)) continue;
    if (resolution.repair(kept) || resolution.protectCanaries(kept)) continue;
    if (resolution.followPrimaries(kept)) continue;
    return withTlsMarks(kept, tlsWaits);
  }
}

export function dependencesAmong<Own extends Change>(changes: readonly Own[]): Dependences<Own> {
  return new Dependences(changes.filter(({ isGenerated }) => !isGenerated));
}

class Resolution<Own extends Change> {
  readonly #at: Destination<Own>;
  readonly #dependences: Dependences<Own>;
  readonly #hosts: ChangesByHost<Own>;
  readonly #routes: readonly Own[];
  /** The changes that are blocked or must wait. It only grows. */
  readonly #causes = new Map<Own, BlockCause>();
  /** For each entry that waits, the labels of the subsets that it must give an endpoint. */
  readonly #needed = new Map<Own, readonly StringMap[]>();
  /** By host, the endpoints that wait for its route. */
  readonly #early = new Map<string, EarlyEndpoints<Own>>();
  /** For each entry that waits for TLS, the ports that must dial no further port of a backend. */
  readonly #closedPorts = new Map<Own, ReadonlySet<number>>();

  constructor(changes: readonly Own[], at: Destination<Own>, dependences: Dependences<Own>) {
    this.#at = at;
    this.#dependences = dependences;
    this.#hosts = new ChangesByHost(changes, at);
    this.#routes = changes.filter(({ kind }) => kind === ROUTE);
    for (const change of changes) if (change.cause) this.#causes.set(change, change.cause);
  }

  /** Steps 1 and 2. */
  keep(): Map<Own, Kept> {
    const dependent = this.#dependences.block((change) => this.#causes.get(change));
    const kept = new Map<Own, Kept>();
    for (const [change, cause] of new Map([...dependent, ...this.#causes])) {
      kept.set(change, change.kind === SERVICE_ENTRY ? this.#keepEntry(change, cause) : { cause });
    }
    return kept;
  }

  /**
   * Step 1 for TLS. The other rules of an entry's new hosts wait with it, because those would act on
   * whoever has the host now, or name a port that it lacks. Returns false if nothing is left to do.
   */
  awaitTls(waits: ReadonlyMap<Own, TlsWait<Own>>, kept: ReadonlyMap<Own, Kept>): boolean {
    const passing = [...waits].filter(([change]) => !kept.has(change));
    // An entry may have nothing to wait for once a rule stays as it is.
    const ofRules = passing.filter(([change]) => isRule(change));
    for (const [change, { awaited, growingHosts }] of ofRules.length > 0 ? ofRules : passing) {
      const { cause } = kept.get(awaited)!;
      const rules = this.#dependences.rulesFor([...growingHosts], change);
      for (const one of [change, ...rules.filter((rule) => !kept.has(rule))]) {
        this.#causes.set(one, { ...cause, waitsFor: cause.waitsFor ?? keyOf(awaited) });
      }
    }
    if (passing.length > 0) return true;
    const closing = [...waits]
      .filter(([one, { closedPorts }]) => closedPorts.size > 0 && !this.#closedPorts.has(one));
    for (const [entry, { closedPorts }] of closing) this.#closedPorts.set(entry, closedPorts);
    return closing.length > 0;
  }

  /** Steps 3 and 4. Returns false if there is nothing left to do. */
  repair(kept: ReadonlyMap<Own, Kept>): boolean {
    const waiting = new Map<Own, BlockCause>();
    const retaining: [Own, StringMap][] = [];
    for (const host of this.#hosts.affectedBy([...kept.keys()])) {
      const cause = causeAt(host, kept);
      if (cause === undefined) continue;
      const mayRetain = (need: Need) => (change: Own) =>
        kept.get(change)?.entry !== undefined && !this.#has(change, need);
      for (const need of this.#unmetNeeds(host, kept, "wanted")) {
        const { wait = [], retain = [] } = findRepair(need, host, {
          isWaiting: (change) => kept.has(change),
          mayRetain: mayRetain(need),
          isOfRegistry: (change) => this.#isOfRegistry(change),
        });
        for (const change of wait) waiting.set(change, cause);
        for (const change of retain) retaining.push([change, need.labels]);
      }
      if (!this.#at.writesSingly) continue;
      for (const need of this.#unmetNeeds(host, kept, "served")) {
        const entries = host.changes.map(({ change }) => change).filter(mayRetain(need));
        for (const change of entries) retaining.push([change, need.labels]);
      }
    }
    for (const [change, cause] of waiting) this.#causes.set(change, cause);
    if (waiting.size > 0) {
      // A route that now waits has other needs.
      this.#needed.clear();
      return true;
    }
    for (const [change, labels] of retaining) {
      this.#needed.set(change, [...this.#needed.get(change) ?? [], labels]);
    }
    return retaining.length > 0;
  }

  /** Steps 3 and 4 for canaries. Returns false if there is nothing left to do. */
  protectCanaries(kept: ReadonlyMap<Own, Kept>): boolean {
    const known = this.#early.size + this.#causes.size;
    const resultOf = (one: DecodedChange<Own>) => versionIn(kept, one, "wanted");
    for (const affected of this.#hosts.affectedBy([...kept.keys()])) {
      const cause = causeAt(affected, kept);
      if (cause === undefined || this.#at.isStaged?.(affected.host)) continue;
      if (!affected.changes.some(({ change }) => change.kind === ROUTE)) continue;
      const host = this.#asSent(affected);
      for (const route of findEarlyRoutes(host, resultOf)) this.#causes.set(route, cause);
      const early = this.#early.has(host.host) ? undefined : findEarlyEndpoints(host, resultOf);
      if (early !== undefined) this.#delay(host.host, early, kept);
    }
    return this.#early.size + this.#causes.size > known;
  }

  /** Step 2 for the routes of services with a primary. Returns false if no further one must wait. */
  followPrimaries(kept: Map<Own, Kept>): boolean {
    const known = this.#causes.size;
    const primaries = new PrimaryRoutes(kept, this.#at, this.#dependences);
    for (const change of this.#routes) {
      if (kept.has(change)) {
        const route = primaries.switchedVersionOf(change);
        if (route !== undefined) kept.set(change, { ...kept.get(change)!, route });
        continue;
      }
      const entry = primaries.awaitedBy(change);
      if (entry === undefined) continue;
      const { cause } = kept.get(entry)!;
      this.#causes.set(change, { ...cause, waitsFor: cause.waitsFor ?? keyOf(entry) });
    }
    return this.#causes.size > known;
  }

  #delay(host: string, early: EarlyEndpoints<Own>, kept: ReadonlyMap<Own, Kept>): void {
    const { cause } = kept.get(early.route)!;
    // After a conflict, another owner decides the routes, and the source's may never be served.
    if (cause.code === "conflict" || early.changes.some((one) => this.#isOfRegistry(one))) return;
    this.#early.set(host, early);
    for (const change of early.changes.filter((one) => !kept.has(one))) {
      this.#causes.set(change, { ...cause, waitsFor: cause.waitsFor ?? keyOf(early.route) });
    }
  }

  #asSent(host: HostChanges<Own>): HostChanges<Own> {
    const changes = host.changes.map((one) => {
      const sent = this.#sentOf(one.change);
      return { ...one, wanted: sent && trafficObjectOf(one.change.kind, sent) };
    });
    return { ...host, changes };
  }

  #keepEntry(change: Own, cause: BlockCause): Kept {
    const served = change.before && this.#at.servedOf(change);
    if (served === undefined) return { cause };
    const newest = this.#dependences.newestOf(change);
    const versions = newest.map((one) => ({ ...one, resource: this.#sentOf(one) }));
    const closedPorts = newest.flatMap((one) => [...this.#closedPorts.get(one) ?? []]);
    const entry = closedPorts.length > 0 ? decodeObject(change.kind, served).spec : {};
    const awaitsRoute = (endpoint: Instance): boolean =>
      change.before!.hosts.some((host) => this.#early.get(host)?.includes(endpoint));
    const kept = keepEntry(served, versions, {
      limitsOf: (newest) => this.#at.limitsOf?.(change, served, newest),
      isEarly: (one) => awaitsRoute(one) || dialsNewPort(entry, one, closedPorts),
      needed: this.#needed.get(change) ?? [],
      mayEmpty: cause.code !== "held",
    });
    return { cause, ...kept };
  }

  /**
   * Returns the needs that the result fails, although the objects as they were sent would not.
   * `passing` chooses the version of the changes that do not wait.
   */
  #unmetNeeds(
    host: HostChanges<Own>,
    kept: ReadonlyMap<Own, Kept>,
    passing: "served" | "wanted",
  ): Need[] {
    const shared = this.#newNeeds(host, kept, passing);
    const own = host.unchanged.filter(({ isForeign }) => !isForeign);
    if (own.length === host.unchanged.length) return shared;
    // Another site may remove its endpoints at any time, so a source's routes need its own.
    return [...shared, ...this.#newNeeds({ ...host, unchanged: own }, kept, passing)];
  }

  #newNeeds(
    { host, changes, unchanged }: HostChanges<Own>,
    kept: ReadonlyMap<Own, Kept>,
    passing: "served" | "wanted",
  ): Need[] {
    const needsOf = (
      rest: readonly TrafficObject[],
      objects: readonly (TrafficObject | undefined)[],
    ): Need[] =>
      unmetNeeds([...rest, ...objects.filter((one) => one !== undefined)])
        .filter((need) => need.host === host);
    const unmet = needsOf(unchanged, changes.map((one) => versionIn(kept, one, passing)));
    if (unmet.length === 0 || this.#at.isStaged?.(host)) return unmet;
    const stillSent = unchanged.filter(({ isUnsent }) => !isUnsent);
    const asSent = needsOf(
      stillSent,
      changes.map(({ change }) => {
        const sent = this.#sentOf(change);
        return sent && trafficObjectOf(change.kind, sent);
      }),
    );
    return unmet.filter(({ subset }) => !asSent.some((one) => one.subset === subset));
  }

  #has(change: Own, { labels }: Need): boolean {
    const known = this.#needed.get(change) ?? [];
    return known.some((one) => canonicalJson(one) === canonicalJson(labels));
  }

  #sentOf(change: Own): Resource | undefined {
    return this.#at.sentOf?.(change) ?? change.resource;
  }

  #isOfRegistry(change: Own): boolean {
    if (change.isGenerated) return this.#at.isOfRegistry?.(change) === true;
    return change.resource !== undefined && isOfRegistry(change.resource);
  }
}

/** Marks the entries that wait for TLS, and of which nothing is served in plaintext meanwhile. */
function withTlsMarks<Own extends Change>(
  kept: Map<Own, Kept>,
  waits: ReadonlyMap<Own, TlsWait<Own>>,
): Map<Own, Kept> {
  for (const [entry, { awaitsTls }] of waits) {
    if (!awaitsTls) continue;
    const decision = kept.get(entry)!;
    kept.set(entry, { ...decision, cause: { ...decision.cause, awaitsTls: true } });
  }
  return kept;
}

/** Returns what is served for a change. `passing` chooses the version of one that does not wait. */
function versionIn<Own extends Change>(
  kept: ReadonlyMap<Own, Kept>,
  { change, ...versions }: DecodedChange<Own>,
  passing: "served" | "wanted",
): TrafficObject | undefined {
  const entry = kept.get(change)?.entry;
  if (entry !== undefined) return trafficObjectOf(change.kind, entry);
  return versions[kept.has(change) ? "served" : passing];
}

/** Returns the cause of a host's first blocked change, as that of a change that waits for it. */
function causeAt<Own extends Change>(
  { changes }: HostChanges<Own>,
  kept: ReadonlyMap<Own, Kept>,
): BlockCause | undefined {
  const waiting = changes.map(({ change }) => change).filter((change) => kept.has(change));
  const first = waiting.find(({ cause }) => cause !== undefined) ?? waiting[0];
  if (first === undefined) return undefined;
  const { cause } = kept.get(first)!;
  return { ...cause, waitsFor: cause.waitsFor ?? keyOf(first) };
}
