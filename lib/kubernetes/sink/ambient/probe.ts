/**
 * Learns whether istiod has ambient mode, with no permission but to write ServiceEntries. Only such
 * an istiod writes the condition `istio.io/WaypointBound`, and it does so at once for an entry that
 * names a missing waypoint. So the probe creates such an entry, exported to nobody.
 *
 * Silence may also mean that no istiod leads. So it is no answer if the cluster has the Lease for
 * which only istiods with ambient mode compete. If the account cannot tell, services wait as
 * long as an election takes. An address that istiod allocates to the probe shows only that one runs,
 * because each task has its own election. The probe then stays, and a late answer still makes the
 * services wait (`tls_history.ts`).
 */
import type { Logger } from "../../../base/log/log.ts";
import type { BlockCause } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { ApiError } from "../../api/errors.ts";
import { blockCauseOf } from "../findings.ts";
import type { Cluster } from "../live/cluster.ts";
import { FIELD_MANAGER, type LiveObject } from "../live/objects.ts";
import { failureOf } from "../write/writer.ts";
import { isPlaceholder } from "./holders.ts";
import { findLeaderLeases, LEADER_LEASE, probeHasAddress } from "./istiod_signs.ts";
import { PROBE, PROBE_LIFETIME, PROBE_NAME, probeIn } from "./probe_entry.ts";

/** Milliseconds for which istiod may be silent. It usually answers within a tenth of that. */
const ANSWER_TIME = 3000;

/** Milliseconds for which silence also counts for further entries. A mesh may gain ambient mode. */
const SILENCE_LIFETIME = 60_000;

/** Milliseconds before a probe that the cluster could not store is repeated. */
const RETRY_AFTER = 2500;

/** Milliseconds in which an istiod succeeds a dead leader: a term of 30 s, and two retries. */
const ELECTION_TIME = 65_000;

const ASKING: BlockCause = {
  code: "slow",
  reason:
    "Pinnace is testing whether istiod has ambient mode, in which the service needs a waypoint",
  remedy: `it continues within ${ANSWER_TIME / 1000} s`,
};

/** An istiod runs, and either lacks ambient mode or does not lead yet. */
export const MAY_NOT_LEAD: BlockCause = {
  code: "deferred",
  reason: "no istiod has answered whether it has ambient mode, in which TLS needs a waypoint",
  remedy: `it continues within ${ELECTION_TIME / 1000} s; to spare this wait, let the account ` +
    `list the Lease ${LEADER_LEASE}, as the chart's \`readIstioLease\` does`,
};

const NO_ISTIOD: BlockCause = {
  ...MAY_NOT_LEAD,
  remedy: `${MAY_NOT_LEAD.remedy}; also check that istiod runs`,
};

function noLeader(lease: string): BlockCause {
  return {
    code: "deferred",
    reason:
      "istiod has ambient mode, in which TLS needs a waypoint, but no istiod reports waypoints",
    remedy: "check that istiod runs; if the mesh no longer has ambient mode, delete the Lease " +
      lease,
  };
}

export const ambientProbeOf = cachedByIdentity((cluster: Cluster) => new AmbientProbe(cluster));

export class AmbientProbe {
  readonly #cluster: Cluster;
  /** Aborted at the first sign of ambient mode. It is never reset, as istiod may just be down. */
  readonly #found = new AbortController();
  /** By namespace, because istiod may ignore some. */
  readonly #silentAt = new Map<string, number>();
  /** By namespace, the time at which its present probe was first found unanswered. */
  readonly #unansweredAt = new Map<string, number>();
  readonly #failures = new Map<string, BlockCause>();
  /** By namespace, the listeners of each running probe. */
  readonly #running = new Map<string, Set<() => void>>();
  /** An entry that is blocked for another reason is not asked for again and again. */
  readonly #answered = new WeakSet<Resource>();
  /** By namespace, the UID of the probe whose deletion is scheduled, and the means to cancel that. */
  readonly #expiries = new Map<
    string,
    { readonly uid: string; readonly cancel: AbortController }
  >();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    const notice = (live: LiveObject): void => {
      if (live.waypoint !== undefined || isPlaceholder(live)) this.#found.abort();
      if (live.name.endsWith(`/${PROBE_NAME}`)) this.#followProbe(namespaceOf(live.name));
    };
    cluster.objects.ofKind(SERVICE_ENTRY).forEach(notice);
    cluster.subscribe(notice);
  }

  get isAmbient(): boolean {
    return this.#found.signal.aborted;
  }

  /**
   * Returns why a new entry cannot be written yet, or undefined if istiod has been silent. Starts a
   * probe if one is needed, and calls `onAnswer` when the result may have changed.
   */
  ask(entry: Resource, onAnswer: () => void, log: Logger): BlockCause | undefined {
    if (this.isAmbient) {
      // The caller has planned without knowing it.
      onAnswer();
      return ASKING;
    }
    const namespace = namespaceOf(entry.name);
    if (this.#wasSilent(namespace)) this.#answered.add(entry);
    if (this.#answered.has(entry)) return undefined;
    if (!this.#running.has(namespace)) {
      this.#running.set(namespace, new Set());
      this.#run(namespace, log).catch((error) => this.#cluster.fail(error));
    }
    this.#running.get(namespace)!.add(onAnswer);
    return this.#failures.get(namespace) ?? ASKING;
  }

  #wasSilent(namespace: string): boolean {
    const at = this.#silentAt.get(namespace);
    return at !== undefined && this.#cluster.clock.now() - at < SILENCE_LIFETIME;
  }

  async #run(namespace: string, log: Logger): Promise<void> {
    const { clock, signal } = this.#cluster;
    const notify = (): void => this.#running.get(namespace)!.forEach((listener) => listener());
    try {
      await this.#probe(namespace, log);
      const doubt = this.isAmbient ? undefined : await this.#doubtOfSilence(namespace);
      if (doubt !== undefined) this.#failures.set(namespace, doubt);
      else this.#silentAt.set(namespace, clock.now());
    } catch (error) {
      const name = probeIn(namespace);
      const { type, problem } = failureOf(error, { kind: SERVICE_ENTRY, name });
      if (type === "rejected") {
        // An admission policy must not keep TLS from a mesh that may have no ambient mode.
        log.warn(
          "cannot test for ambient mode, so a new service with TLS does not wait for a waypoint; " +
            `let the cluster's admission policy accept the ServiceEntry ${name}`,
          { error: problem.message },
        );
        this.#silentAt.set(namespace, clock.now());
      } else {
        // The entries could not be stored either.
        this.#failures.set(namespace, blockCauseOf(problem));
        notify();
        await clock.sleep(RETRY_AFTER, signal);
      }
    }
    if (this.#wasSilent(namespace)) this.#failures.delete(namespace);
    notify();
    this.#running.delete(namespace);
  }

  /** All processes use one name, so a namespace has at most one probe. */
  async #probe(namespace: string, log: Logger): Promise<void> {
    const { resources, clock, signal } = this.#cluster;
    await resources.client.call({
      method: "PATCH",
      path: `${this.#pathIn(namespace)}?fieldManager=${FIELD_MANAGER}&force=true`,
      contentType: "application/apply-patch+yaml",
      body: {
        apiVersion: resources.apiVersion(SERVICE_ENTRY),
        kind: SERVICE_ENTRY,
        metadata: { name: PROBE_NAME, namespace, labels: PROBE.labels },
        spec: PROBE.spec,
      },
    }, signal);
    await clock.sleep(ANSWER_TIME, AbortSignal.any([signal, this.#found.signal]));
    // The watch may lag.
    if (!this.isAmbient) await this.#cluster.refresh(SERVICE_ENTRY, probeIn(namespace), signal);
    if (!this.isAmbient) return;
    const failure = await this.#delete(namespace);
    if (failure === undefined) return;
    log.warn(`cannot delete the ServiceEntry ${probeIn(namespace)}`, { error: failure.message });
  }

  /** Returns why an unanswered probe does not yet mean that the mesh lacks ambient mode. */
  async #doubtOfSilence(namespace: string): Promise<BlockCause | undefined> {
    const leases = await findLeaderLeases(this.#cluster);
    if (leases !== undefined) return leases[0] === undefined ? undefined : noLeader(leases[0]);
    const now = this.#cluster.clock.now();
    if (now - this.#unansweredAt.getOrInsert(namespace, now) >= ELECTION_TIME) return undefined;
    return await probeHasAddress(this.#cluster, namespace) ? MAY_NOT_LEAD : NO_ISTIOD;
  }

  /** Schedules the deletion of any process's probe, because that process may end before it. */
  #followProbe(namespace: string): void {
    const uid = this.#cluster.objects.get(SERVICE_ENTRY, probeIn(namespace))?.uid;
    const known = this.#expiries.get(namespace);
    if (known?.uid === uid) return;
    known?.cancel.abort();
    this.#expiries.delete(namespace);
    this.#unansweredAt.delete(namespace);
    if (uid === undefined) return;
    const cancel = new AbortController();
    this.#expiries.set(namespace, { uid, cancel });
    this.#expire(namespace, cancel.signal).catch((error) => this.#cluster.fail(error));
  }

  async #expire(namespace: string, cancelled: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([this.#cluster.signal, cancelled]);
    while (!signal.aborted && await this.#mayBeAnsweredLate(namespace)) {
      await this.#cluster.clock.sleep(PROBE_LIFETIME, signal);
    }
    let failure: ApiError | undefined;
    // An account may be allowed to watch a namespace in which it cannot delete.
    do {
      await this.#cluster.clock.sleep(PROBE_LIFETIME, signal);
      if (signal.aborted) return;
      failure = await this.#delete(namespace);
    } while (failure !== undefined && failure.status !== 403);
  }

  async #mayBeAnsweredLate(namespace: string): Promise<boolean> {
    try {
      return !this.isAmbient && await findLeaderLeases(this.#cluster) === undefined &&
        !await probeHasAddress(this.#cluster, namespace);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return true;
    }
  }

  /** Resolves with the cluster's refusal, if any. */
  async #delete(namespace: string): Promise<ApiError | undefined> {
    const { resources, signal } = this.#cluster;
    try {
      const path = this.#pathIn(namespace);
      await resources.client.call({ method: "DELETE", path, body: {} }, signal);
      return undefined;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return error.status === 404 ? undefined : error;
    }
  }

  #pathIn(namespace: string): string {
    return `${this.#cluster.resources.path({ kind: SERVICE_ENTRY, namespace })}/${PROBE_NAME}`;
  }
}
