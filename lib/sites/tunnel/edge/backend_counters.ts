/** The counters of each backend of one sink. All tunnels of the sink add to them. */
import type { BackendCounts, TunnelTarget } from "../../../base/model/tunnel.ts";

/** A registry can publish any number of backends. Further ones share one set of counters. */
const MAX_BACKENDS = 1000;
/** No target has this name, because each has a port. */
const OTHER = "other";

export class BackendCounters {
  readonly #byBackend = new Map<string, BackendCounts>();

  get all(): ReadonlyMap<string, Readonly<BackendCounts>> {
    return this.#byBackend;
  }

  /** Returns the counters to add to. Call it only for a target that the edge publishes. */
  of(target: TunnelTarget): BackendCounts {
    const named = this.#byBackend.size - Number(this.#byBackend.has(OTHER));
    const key = this.#byBackend.has(target) || named < MAX_BACKENDS ? target : OTHER;
    const counts = this.#byBackend.get(key) ??
      { connections: 0, failures: 0, bytesToSite: 0, bytesFromSite: 0 };
    this.#byBackend.set(key, counts);
    return counts;
  }

  /** Forgets the backends that are no longer published. */
  prune(isPublished: (target: TunnelTarget) => boolean): void {
    for (const key of this.#byBackend.keys()) {
      if (key !== OTHER && !isPublished(key)) this.#byBackend.delete(key);
    }
  }
}
