/**
 * After an outage of the API server, istiod resumes its watch of each kind at another time. It may
 * then see a route without its subsets, or an entry without its WorkloadEntries, so changes that move
 * traffic between such objects wait. Has no I/O or clock.
 */
import type { BlockCause } from "../../model/blocks.ts";
import { namespaceOf } from "../../model/resource.ts";
import { added, removed } from "../../snapshot/dependence.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { hostsOfSubsets } from "../../snapshot/references.ts";
import { type ClusterChange, withReferences } from "./blocked_objects.ts";
import type { ObjectIndex } from "./object_index.ts";
import { isGone, type LiveObject, summarizeDesired } from "./objects.ts";
import { SELECTOR_KEY } from "./spec_summary.ts";

/**
 * The longest wait of a watch before its next attempt, in milliseconds: 30 s and as much jitter.
 * https://github.com/kubernetes/client-go/blob/master/tools/cache/reflector.go
 */
const RECOVERY_TIME = 60_000;

/** A link that keeps failing must not delay a change for longer. Milliseconds. */
const MAX_RECOVERY_TIME = 300_000;

/** The error of an object's age: both of its times are in whole seconds. Milliseconds. */
const AGE_ERROR = 2000;

const RECOVERING: BlockCause = {
  code: "deferred",
  reason: "the API server was unavailable, so istiod may see only a part of this change",
  remedy: `wait; it is made ${RECOVERY_TIME / 1000} s after the API server has returned`,
};

/** Times on the sink's clock. */
export interface Recovery {
  readonly start: number;
  readonly end: number;
}

/** Follows the connections of one sink. */
export class Outages {
  #latest: Recovery | undefined;
  #isDown = false;
  /** The time for which the sink has been connected since it last completed a recovery. */
  #waited = 0;

  /** Call it for each attempt to connect. */
  connecting(now: number): Recovery | undefined {
    if (!this.#isDown) return this.#latest;
    this.#isDown = false;
    const duration = Math.min(RECOVERY_TIME, MAX_RECOVERY_TIME - this.#waited);
    return this.#latest = { start: now, end: now + duration };
  }

  /** `hasAnswered` tells whether the server answered at all since {@link connecting}. */
  failed(now: number, hasAnswered: boolean): void {
    this.#isDown = true;
    if (this.#latest === undefined || !hasAnswered) return;
    const { start, end } = this.#latest;
    this.#waited = now >= end ? 0 : this.#waited + now - start;
  }
}

/** Decides which changes of one owner wait for the end of a recovery. */
export class RecoveryDelays {
  readonly #objects: ObjectIndex;
  readonly #owner: string;
  /** The wanted hosts that were served before. A new one needs its rules from the start. */
  #served: ReadonlySet<string> = new Set();

  /** `owner` is the value of the owner label. */
  constructor(objects: ObjectIndex, owner: string) {
    this.#objects = objects;
    this.#owner = owner;
  }

  /** Call it with the hosts of each plan. `start` is that of the recovery, in the server's time. */
  follow(hosts: ReadonlySet<string>, start: number): void {
    const isOlder = ({ createdAt }: LiveObject): boolean =>
      Date.parse(createdAt) < start - AGE_ERROR;
    // A rename replaces the entry that shows the host's age.
    const wasServed = (host: string): boolean =>
      this.#served.has(host) || this.#objects.find(host).values().some(isOlder);
    this.#served = new Set(hosts.values().filter(wasServed));
  }

  causeOf(change: ClusterChange): BlockCause | undefined {
    const waits = change.kind === SERVICE_ENTRY
      ? this.#movesEntry(change)
      : this.#changesSubsets(change);
    return waits ? RECOVERING : undefined;
  }

  /** Whether a host gets other generated WorkloadEntries, or the rules of another namespace. */
  #movesEntry({ name, resource }: ClusterChange): boolean {
    if (resource === undefined) return false;
    const { hosts, selector } = summarizeDesired(resource);
    const id = selector?.[SELECTOR_KEY];
    const isInPlace = (entry: LiveObject): boolean =>
      namespaceOf(entry.name) === namespaceOf(name) &&
      (id === undefined || entry.selector?.[SELECTOR_KEY] === id);
    const own = hosts.filter((host) => this.#served.has(host))
      .flatMap((host) => [...this.#objects.find(host)])
      .filter((entry) => entry.owner === this.#owner && !isGone(entry));
    return own.length > 0 && !own.some(isInPlace);
  }

  /** Whether a route starts to use a subset, or a rule loses one. */
  #changesSubsets(change: ClusterChange): boolean {
    const references = withReferences(change);
    const hosts = hostsOfSubsets([...added(references, "needs"), ...removed(references, "roles")]);
    return hosts.some((host) => this.#served.has(host));
  }
}
