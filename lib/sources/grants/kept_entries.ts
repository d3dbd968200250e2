/**
 * While the edit of a ServiceEntry is blocked, its previous version stays served, and still gets
 * new endpoints. This file checks that combination of old hosts and ports with new endpoints
 * against the source's grants.
 */
import { keyOf } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { isTunnelStandIn } from "../../base/model/stand_in.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import type { EndpointLimits } from "../../core/safety/resolve/destination.ts";
import { isAmong } from "../../core/snapshot/backends.ts";
import { type Claims, claimsOfResource } from "./claims.ts";
import { Disagreements } from "./disagreements.ts";
import type { Candidate, EndpointChanges } from "./endpoint_changes.ts";
import type { EndpointRights } from "./endpoint_rights.ts";
import type { QuotaUse } from "./quota.ts";
import type { SourceGrants, Violation } from "./rights.ts";
import { findWidening } from "./widening.ts";

/** What `admit` knows once it has checked every change of the source against the grants. */
export interface Judged {
  readonly changes: readonly Candidate[];
  /** Whether a change that has a wanted version is known to wait. */
  readonly waiting: (change: Candidate) => boolean;
  readonly grants: SourceGrants;
  readonly domain: string;
  readonly endpointRights: EndpointRights;
  readonly endpoints: EndpointChanges;
  readonly quota: QuotaUse;
  readonly violationsOf: (claims: Claims) => Violation[];
}

export class KeptEntries {
  readonly #judged: Judged;
  /** By key, the most endpoints that each entry may come to have. Only growth needs it. */
  #sizes: Map<string, number> | undefined;

  constructor(judged: Judged) {
    this.#judged = judged;
  }

  readonly limitsOf = (servedEntry: Resource, newestEntry: Resource): EndpointLimits => {
    const { endpointRights, quota } = this.#judged;
    const served = this.#claimsOf(servedEntry);
    const newest = this.#claimsOf(newestEntry);
    const refused = new Set(endpointRights.refusedOf(newest).map(({ backend }) => backend.address));
    // Over the quota, no endpoint is added, because the choice of those that fit would be
    // arbitrary.
    const isExcess = quota.hasExcessEndpoints && newest.endpoints > served.endpoints;
    return {
      mayAdd: ({ address }) => !isExcess && !refused.has(address),
      mayGain: (entry) => this.#allows(served, this.#claimsOf(entry), newest),
    };
  };

  #allows(served: Claims, result: Claims, newest: Claims): boolean {
    const { endpoints, violationsOf } = this.#judged;
    if (endpoints.judge({ served, wanted: result }).gained.length > 0) return false;
    if (this.#leadsToTunnels(result, served, newest)) return false;
    if (findWidening(served, result, () => violationsOf(served), violationsOf(result))) {
      return false;
    }
    return !this.#disagrees(served, result) && this.#takeQuota(served, result, newest);
  }

  /** New endpoints were checked with their own ports, but the served entry gives them its own. */
  #leadsToTunnels(result: Claims, served: Claims, newest: Claims): boolean {
    const range = this.#judged.endpointRights.network.tunnelPorts;
    if (range === undefined) return false;
    const isChecked = isAmong([...served.backends, ...newest.backends]);
    return result.backends.some((backend) =>
      backend.ports.some((port) => port >= range.first && port <= range.last) &&
      !isTunnelStandIn(backend.address) && !isChecked(backend)
    );
  }

  /** Either version of each other object may be served beside the entry. */
  #disagrees(served: Claims, result: Claims): boolean {
    if (JSON.stringify(served.hostSettings) === JSON.stringify(result.hostSettings)) return false;
    const { changes, grants } = this.#judged;
    const all = [...changes.flatMap((one) => [one.served, one.wanted]), result]
      .map((claims) => ({ served: claims, wanted: claims }));
    const disagreements = new Disagreements(all, grants, false);
    const before = () => disagreements.violations(served);
    return findWidening(served, result, before, disagreements.violations(result)) !== undefined;
  }

  /** Endpoints that stay for a route count too. */
  #takeQuota(served: Claims, result: Claims, newest: Claims): boolean {
    if (result.endpoints <= served.endpoints) return true;
    const sizes = this.#sizes ??= this.#countEndpoints();
    const key = keyOf(served);
    // A renamed entry waits while its old version does, even for a cause that is unknown here.
    const isNewHalf = (one: Candidate): boolean =>
      one.served === undefined && one.wanted !== undefined && keyOf(one.wanted) === keyOf(newest);
    if (keyOf(newest) !== key && this.#judged.changes.some(isNewHalf)) sizes.delete(keyOf(newest));
    const others = sizes.values().reduce((sum, size) => sum + size, 0) - (sizes.get(key) ?? 0);
    if (others + result.endpoints > this.#judged.quota.maxEndpoints) return false;
    sizes.set(key, Math.max(result.endpoints, sizes.get(key) ?? 0));
    return true;
  }

  #countEndpoints(): Map<string, number> {
    const { changes, waiting } = this.#judged;
    const sizes = new Map<string, number>();
    for (const change of changes) {
      const { served, wanted } = change;
      const passing = wanted === undefined || waiting(change) ? 0 : wanted.endpoints;
      const size = Math.max(served?.endpoints ?? 0, passing);
      if (size > 0) sizes.set(keyOf((served ?? wanted)!), size);
    }
    return sizes;
  }

  #claimsOf(entry: Resource): Claims {
    return claimsOfResource(SERVICE_ENTRY, entry, this.#judged.domain);
  }
}
