/**
 * A shared DNS entry is STATIC while it selects nothing (`sink/write/last_workloads.ts`). Every
 * replica resumes it once it has an endpoint again, because its owner may be offline.
 */
import type { Finding } from "../../base/model/finding.ts";
import type { Cluster } from "../sink/live/cluster.ts";
import { type LiveObject, ownerNameOf } from "../sink/live/objects.ts";
import { isSelected } from "../sink/workloads/selection.ts";
import { Writer } from "../sink/write/writer.ts";
import { isSuspended } from "./sharing/definition.ts";
import type { SharedEntry } from "./sharing/withdrawal.ts";

/** The milliseconds that the writer of a suspension has to take the last WorkloadEntry away. */
const LEAVE_TIME = 2000;

export class SuspendedEntries {
  readonly #cluster: Cluster;
  /** When each version of a suspended entry was first seen. */
  readonly #seenAt = new WeakMap<LiveObject, number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Resolves with the failures. */
  async resume(entries: readonly SharedEntry[]): Promise<Finding[]> {
    const cluster = this.#cluster;
    const now = cluster.clock.now();
    const failures: Finding[] = [];
    for (const { live, bySite } of entries.filter(({ live }) => isSuspended(live))) {
      if (!this.#seenAt.has(live)) this.#seenAt.set(live, now);
      const hasEndpoint = bySite.values().some((workloads) => workloads.some(isSelected));
      if (!hasEndpoint || now < this.#seenAt.get(live)! + LEAVE_TIME) continue;
      const writer = new Writer(cluster, ownerNameOf(live)!, cluster.signal, undefined);
      const result = await writer.update(live, { spec: { resolution: "DNS" } });
      if (typeof result === "object") failures.push(result.problem);
    }
    return failures;
  }
}
