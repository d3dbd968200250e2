/**
 * Several sites may send a ServiceEntry for one host, and `decide_host.ts` chooses whose entry is
 * served. This file defines the inputs of that choice: a summary of each site's entry (an `Offer`),
 * the entries that are served now (`HostState`), and the receiver's settings (`HostPolicy`).
 *
 * The back end is the caller, a single receiver or a replica. A definition is an entry's hosts,
 * ports, resolution and location.
 */
import { type Definition, isSameDefinition } from "./definition.ts";

export type SiteName = string;

/**
 * `leaving` means that the site's edge has said that it stops, and none has returned. `absent` means
 * disconnected for longer than `receive.withdrawAfter`.
 */
export type Presence = "connected" | "leaving" | "disconnected" | "absent";

/** `failing` endpoints all fail their health check. `unreachable` ones have lost their tunnel. */
export type EndpointCondition = "healthy" | "failing" | "unreachable" | "none";

/** One ServiceEntry of one site. */
export interface Offer {
  readonly site: SiteName;
  /** The entry's `namespace/name`. */
  readonly entry: string;
  /** The namespace in the site's own file. Set if `entry` names the shared entry instead. */
  readonly namespace?: string | undefined;
  /**
   * The name of the served entry that this offer edits. Default: `entry`. The names differ if the
   * site has taken over the served entry from a previous owner.
   */
  readonly edits?: string | undefined;
  /** Lower for a site that came earlier. */
  readonly seniority: number;
  /** Whether the entry comes from the receiver's own configuration. */
  readonly isLocal?: boolean;
  /**
   * The definitions under which the site's endpoints can be served, the preferred one first. All
   * have the same hosts. There are none if the site has removed the entry, and two if it has no
   * endpoints, or if a tunnel has replaced their names with an address.
   */
  readonly wanted: readonly Definition[];
  /** Whether the back end can keep the site's previous version while this one is blocked. */
  readonly canWait?: boolean;
  /** Whether the entry is identical to one that another site has been serving. */
  readonly isCopy?: boolean;
  /** Whether the site wants the name `entry` for other hosts. Set if `wanted` cannot show that. */
  readonly needsNameElsewhere?: boolean;
  /** Whether the site has sent a rule that encrypts one of the entry's ports. */
  readonly hasTls?: boolean;
  readonly endpoints: EndpointCondition;
  readonly presence: Presence;
  /** The entry's size, for {@link HostPolicy.bounds}. */
  readonly bytes?: number;
}

/** An entry that is served. */
export interface HostState {
  readonly owner: SiteName;
  readonly entry: string;
  readonly definition: Definition;
  readonly members: ReadonlySet<SiteName>;
}

/** Limits on what can be merged into one entry, besides the owner's. */
export interface MergeBounds {
  readonly entries: number;
  readonly bytes: number;
}

export interface HostPolicy<O extends Offer = Offer> {
  /** `receive.merge: endpoints`. */
  readonly merges: boolean;
  /** `receive.mergeSameName`. Replicas always merge entries of one name. */
  readonly mergesSameName: boolean;
  /** Whether a withdrawn site counts in the majority for an owner's change. Not on replicas. */
  readonly withdrawnSitesVote: boolean;
  /** Set where a change of one member rebuilds the whole entry. */
  readonly bounds?: MergeBounds;
  readonly mayWrite: (site: SiteName, namespace: string) => boolean;
  /** Whether a site, in a host that it shares, may change nothing but its own endpoints. */
  readonly isIsolated: (site: SiteName) => boolean;
  /** Whether a site has the grant to join an owner. Absent if grants are checked earlier. */
  readonly isGranted?: (offer: O, owner: O) => boolean;
}

export function isRemoved({ wanted }: Offer): boolean {
  return wanted.length === 0;
}

export function hostsOf({ wanted }: Offer): readonly string[] {
  return wanted[0]?.hosts ?? [];
}

export function accepts({ wanted }: Offer, definition: Definition): boolean {
  return wanted.some((one) => isSameDefinition(one, definition));
}

export function servesIn({ owner, members }: HostState, site: SiteName): boolean {
  return site === owner || members.has(site);
}

/** Compares by seniority, then by names, independently of the locale. */
export function compareSeniority(a: Offer, b: Offer): number {
  return a.seniority - b.seniority || compareText(a.site, b.site) || compareText(a.entry, b.entry);
}

function compareText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
