/** Bounds the objects and endpoints that one source may have served. */
import type { Quota } from "../../base/model/grants.ts";
import { namesAndHostsOf } from "../../core/safety/references.ts";
import type { Claims } from "./claims.ts";
import type { ClaimsChange } from "./endpoint_changes.ts";
import type { SourceGrants, Violation } from "./rights.ts";

export const CONFINED_QUOTA = { objects: 2000, endpoints: 20_000 } as const;

/** Bounds what the quota does not count, such as hosts and refused objects. */
export function maxBytesOf({ confined, quota }: SourceGrants): number {
  if (!confined) return Infinity;
  const objects = Math.max(quota?.objects ?? 0, CONFINED_QUOTA.objects);
  const endpoints = Math.max(quota?.endpoints ?? 0, CONFINED_QUOTA.endpoints);
  return 5000 * objects + 300 * endpoints;
}

const MEASURES = ["objects", "endpoints"] as const;
type Measure = typeof MEASURES[number];

/** Only growth is refused, so a lower quota removes nothing. */
export class QuotaUse {
  readonly #limits: Quota;
  readonly #used = { objects: 0, endpoints: 0 };
  readonly #wanted = { objects: 0, endpoints: 0 };
  /** For each renamed object, its old version, which stays served if the rename is blocked. */
  readonly #oldHalves: ReadonlyMap<Claims, Claims>;

  constructor(candidates: readonly ClaimsChange[], { confined, quota }: SourceGrants) {
    const defaults: Quota = confined ? CONFINED_QUOTA : {};
    this.#limits = {
      objects: quota?.objects ?? defaults.objects,
      endpoints: quota?.endpoints ?? defaults.endpoints,
    };
    this.#oldHalves = findOldHalves(candidates);
    const renamed = new Set(this.#oldHalves.values());
    for (const measure of MEASURES) {
      let leaving = 0;
      let removed = 0;
      for (const { served: own, wanted } of candidates) {
        if (own !== undefined && renamed.has(own)) continue;
        const served = own ?? (wanted && this.#oldHalves.get(wanted));
        const staying = Math.min(sizeOf(served, measure), sizeOf(wanted, measure));
        this.#used[measure] += staying;
        this.#wanted[measure] += sizeOf(wanted, measure);
        leaving += sizeOf(served, measure) - staying;
        if (wanted === undefined) removed += sizeOf(served, measure);
      }
      const limit = this.#limits[measure] ?? Infinity;
      // Beyond the quota some change is refused, and the removal of an object may wait for that.
      const uncertain = this.#wanted[measure] > limit ? removed : 0;
      // A removal may be held, so removals make room only up to the quota.
      this.#used[measure] += Math.max(uncertain, leaving - limit);
    }
  }

  get maxEndpoints(): number {
    return this.#limits.endpoints ?? Infinity;
  }

  get hasExcessEndpoints(): boolean {
    return this.#wanted.endpoints > this.maxEndpoints;
  }

  take(served: Claims | undefined, wanted: Claims): Violation | undefined {
    if (served === wanted) return undefined;
    const before = served ?? this.#oldHalves.get(wanted);
    const growth = (measure: Measure) =>
      Math.max(0, sizeOf(wanted, measure) - sizeOf(before, measure));
    for (const measure of MEASURES) {
      const limit = this.#limits[measure] ?? Infinity;
      const total = this.#used[measure] + growth(measure);
      if (growth(measure) === 0 || total <= limit) continue;
      const reason = `it exceeds the source's quota of ${limit} ${measure}`;
      return { reason, grant: [measure, String(Math.max(total, this.#wanted[measure]))] };
    }
    for (const measure of MEASURES) this.#used[measure] += growth(measure);
    return undefined;
  }
}

/** Pairs each removed object with at most one new object that takes over its name or a host. */
function findOldHalves(candidates: readonly ClaimsChange[]): Map<Claims, Claims> {
  const removed = new Map<string, Claims>();
  for (const { served, wanted } of candidates) {
    if (served === undefined || wanted !== undefined) continue;
    for (const identity of namesAndHostsOf(served)) removed.set(identity, served);
  }
  const oldHalves = new Map<Claims, Claims>();
  const free = new Set(removed.values());
  for (const { served, wanted } of candidates) {
    if (free.size === 0) break;
    if (served !== undefined || wanted === undefined) continue;
    const old = namesAndHostsOf(wanted).map((one) => removed.get(one)!).find((one) =>
      free.has(one)
    );
    if (old === undefined) continue;
    free.delete(old);
    oldHalves.set(wanted, old);
  }
  return oldHalves;
}

function sizeOf(claims: Claims | undefined, measure: Measure): number {
  if (claims === undefined) return 0;
  return measure === "objects" ? 1 : claims.endpoints;
}
