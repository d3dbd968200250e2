/** A ServiceEntry that is served with the endpoints of several sources. */
import type { HostState, SiteName } from "../hosts/offer.ts";
import { findSameAddresses, type SameAddress } from "../hosts/same_addresses.ts";
import { type ServedEntry, stateOf, type WithdrawalReason } from "../hosts/verdict.ts";
import type { Resource } from "../../base/model/resource.ts";
import { type ClaimOffer, type EntryClaim, hasEndpoints } from "./entry_claim.ts";
import { collectEndpoints, mergeEndpoints } from "./merge_endpoints.ts";
import { withName } from "./substitute_names.ts";

interface Merged {
  readonly resource: Resource;
  readonly sameAddresses: readonly SameAddress[];
}

export class SharedEntry {
  readonly owner: EntryClaim;
  readonly members: readonly EntryClaim[];
  /** The sites to leave out on delivery. {@link resource} has the endpoints of all. */
  withdrawn: ReadonlyMap<SiteName, WithdrawalReason>;
  readonly state: HostState;
  readonly #isIsolated: boolean;
  #merged: Merged | undefined;

  /** `isIsolated` keeps each source from affecting the endpoints and the share of the others. */
  constructor(entry: ServedEntry<ClaimOffer>, isIsolated: boolean) {
    this.owner = entry.owner.claim;
    this.members = entry.members.map(({ claim }) => claim);
    this.withdrawn = entry.withdrawn;
    this.state = stateOf(entry);
    this.#isIsolated = isIsolated;
  }

  /** The entries of all sources, the owner's first. */
  get claims(): readonly EntryClaim[] {
    return [this.owner, ...this.members];
  }

  get sitesWithEndpoints(): ReadonlySet<SiteName> {
    const serving = this.claims.filter(({ resource }) => hasEndpoints(resource));
    return new Set(serving.map(({ source }) => source.name));
  }

  get resource(): Resource {
    return (this.#merged ??= this.#merge()).resource;
  }

  get sameAddresses(): readonly SameAddress[] {
    return (this.#merged ??= this.#merge()).sameAddresses;
  }

  /** Whether both give the same resource. */
  equals(other: SharedEntry): boolean {
    return this.owner === other.owner && this.state.definition === other.state.definition &&
      this.state.entry === other.state.entry &&
      this.#isIsolated === other.#isIsolated && this.members.length === other.members.length &&
      this.members.every((member, index) => member === other.members[index]);
  }

  #merge(): Merged {
    const bySource = collectEndpoints(this.owner, this.members);
    const { resolution } = this.state.definition;
    const endpoints = bySource.entries().flatMap(([{ name: site }, all]) =>
      all.map(({ address, network }) => ({ site, address, network }))
    );
    const options = { resolution, isIsolated: this.#isIsolated };
    return {
      resource: withName(mergeEndpoints(this.owner, bySource, options), this.state.entry),
      sameAddresses: findSameAddresses(endpoints),
    };
  }
}
