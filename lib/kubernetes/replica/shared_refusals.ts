/**
 * When a replica refuses an edge's connection, the fleet's status on every replica must show it.
 * This collects such refusals in one Lease, so that writes do not grow with the attempts or sites.
 */
import { addRefusal, formatRefusals, type RefusedDial } from "../../sites/fleet/refusals.ts";
import type { SiteRefusal } from "../../base/model/fleet.ts";
import { MANAGED_BY } from "../sink/live/objects.ts";
import type { Leases } from "./lease.ts";
import { refusalsIn } from "./lease_records.ts";
import { ANNOTATIONS, ROLE_KEY } from "./lease_rules.ts";

const LEASE_NAME = "pinnace-refusals";

/** The shortest time between two writes, in milliseconds. */
const WRITE_INTERVAL = 5000;

/** Times are the API server's. */
export class SharedRefusals {
  readonly #leases: Pick<Leases, "get" | "store">;
  readonly #unwritten = new Map<string, SiteRefusal>();
  #triedAt = -Infinity;

  constructor(leases: Pick<Leases, "get" | "store">) {
    this.#leases = leases;
  }

  add(dial: RefusedDial, now: number): void {
    addRefusal(this.#unwritten, dial, now);
  }

  /** Call it regularly. After a conflict or an error, a later call tries again. */
  async flush(now: number, signal: AbortSignal): Promise<void> {
    if (this.#unwritten.size === 0 || Math.abs(now - this.#triedAt) < WRITE_INTERVAL) return;
    this.#triedAt = now;
    const lease = await this.#leases.get(LEASE_NAME, signal);
    const batch = new Map(this.#unwritten);
    const text = formatRefusals([batch, refusalsIn(lease) ?? new Map()], now);
    const metadata = {
      ...lease?.metadata,
      name: LEASE_NAME,
      labels: { ...lease?.metadata.labels, ...MANAGED_BY, [ROLE_KEY]: "refusals" },
      annotations: { ...lease?.metadata.annotations, [ANNOTATIONS.refusals]: text },
    };
    const body = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata };
    if (await this.#leases.store(body, signal) === undefined) return;
    for (const [source, refusal] of batch) {
      if (this.#unwritten.get(source) === refusal) this.#unwritten.delete(source);
    }
  }
}
