/**
 * Judges where a change would send requests. A served object keeps its endpoints, but gains no
 * refused one, and none at all while it serves a host whose grant was withdrawn.
 */
import { keyOf } from "../../model/blocks.ts";
import { isTunnelStandIn } from "../../model/stand_in.ts";
import { SERVICE_ENTRY } from "../instances.ts";
import { type Backend, isAmong } from "./backends.ts";
import type { Claims } from "./claims.ts";
import { EndpointRights } from "./endpoint_rights.ts";
import type { ExistingHosts, SourceGrants, Violation } from "./rights.ts";
import type { WithdrawnHosts } from "./withdrawn_hosts.ts";

export interface ClaimsChange {
  readonly served: Claims | undefined;
  /** The same as `served` if it is unchanged. Undefined if it is removed. */
  readonly wanted: Claims | undefined;
  /** Set if `wanted` is another object than `served`, but has the same spec. */
  readonly hasSameSpec?: boolean;
  /** Set if other objects hold the endpoints of `served`. */
  readonly servedBackends?: (() => readonly Backend[]) | undefined;
}

/** What the older version of an entry may take from a blocked change. Both go by object key. */
export interface EndpointLimits {
  /** The addresses in a wanted entry that no older version may get. It gets the others. */
  readonly refusedAddresses: ReadonlyMap<string, ReadonlySet<string>>;
  /** The served entries that may only lose endpoints, until their change is delivered. */
  readonly frozen: ReadonlySet<string>;
}

export interface EndpointVerdict {
  /** The violations for which the change is refused. */
  readonly gained: readonly Violation[];
  /** Those that the served object has too. */
  readonly kept: readonly Violation[];
}

const CLEAN: EndpointVerdict = { gained: [], kept: [] };

export class EndpointChanges implements EndpointLimits {
  readonly refusedAddresses = new Map<string, ReadonlySet<string>>();
  readonly frozen = new Set<string>();
  readonly #rights: EndpointRights;
  readonly #withdrawn: WithdrawnHosts;

  constructor(grants: SourceGrants, existing: ExistingHosts, withdrawn: WithdrawnHosts) {
    this.#rights = new EndpointRights(grants, existing);
    this.#withdrawn = withdrawn;
  }

  judge(change: ClaimsChange): EndpointVerdict {
    const { served, wanted, hasSameSpec } = change;
    const verdict = wanted === undefined ? CLEAN : this.#judgeBackends(change, wanted);
    if (served === wanted || (served && hasSameSpec)) return verdict;
    if (served && this.#couldLeadToTunnels(served, wanted)) this.frozen.add(keyOf(served));
    const redirection = this.#judgeRedirection(change);
    return redirection ? { ...verdict, gained: [redirection, ...verdict.gained] } : verdict;
  }

  /** A change that gives up the host passes, but its endpoints never serve that host. */
  #judgeRedirection(change: ClaimsChange): Violation | undefined {
    const { served, wanted } = change;
    if (!served || !this.#withdrawn.affecting(served)) {
      return wanted && this.#withdrawn.routedTo(wanted);
    }
    if (!this.#redirects(change)) return undefined;
    this.frozen.add(keyOf(served));
    return wanted && this.#withdrawn.affecting(wanted);
  }

  #judgeBackends(change: ClaimsChange, wanted: Claims): EndpointVerdict {
    const refused = this.#rights.refusedOf(wanted);
    if (refused.length === 0) return CLEAN;
    const before = servedBackendsOf(change);
    const isServed = isAmong(before);
    const gained = refused.filter(({ backend }) => !isServed(backend));
    if (gained.length === 0) return { gained: [], kept: [refused[0]!.violation] };
    const addresses = new Set(gained.map(({ backend }) => backend.address));
    // Leaving out an address would withdraw it where it is served: on another port, or by the old
    // half of a rename.
    const isOfEndpoints = change.served === undefined ||
      before.some(({ address }) => addresses.has(address)) ||
      wanted.backends.every(({ address }) => addresses.has(address));
    if (!isOfEndpoints) this.refusedAddresses.set(keyOf(wanted), addresses);
    return { gained: [{ ...gained[0]!.violation, isOfEndpoints }], kept: [] };
  }

  /** A removal counts, because the old half of a blocked rename gets the new half's endpoints. */
  #redirects(change: ClaimsChange): boolean {
    const { served, wanted } = change;
    if (wanted?.kind !== SERVICE_ENTRY) return true;
    if (wanted.hasSelector && !served!.hasSelector) return true;
    const isServed = isAmong(servedBackendsOf(change));
    return wanted.backends.some((one) => !isServed(one) && !this.#rights.network.isJudged?.(one));
  }

  /** New endpoints are checked with their own ports, but an older version would give them its own. */
  #couldLeadToTunnels(served: Claims, wanted: Claims | undefined): boolean {
    const range = this.#rights.network.tunnelPorts;
    if (range === undefined) return false;
    if (!served.targetPorts.some((port) => port >= range.first && port <= range.last)) return false;
    if (wanted === undefined) return true;
    return String(served.targetPorts) !== String(wanted.targetPorts) &&
      !wanted.backends.every(({ address }) => isTunnelStandIn(address));
  }
}

function servedBackendsOf({ served, servedBackends }: ClaimsChange): readonly Backend[] {
  return servedBackends?.() ?? served?.backends ?? [];
}
