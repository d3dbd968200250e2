/** The inputs of a merge: sources and the resources that they offer. */
import type { Resource } from "../../model/resource.ts";

export { LOCAL_PART as OWN_PART } from "../source_states.ts";

/** A contributor to the union: the local configuration or a remote source. */
export interface MergeSource {
  /** The source's name, or {@link OWN_PART} for the local configuration. */
  readonly name: string;
  /** The precedence, lowest first. The local configuration has 0. */
  readonly order: number;
}

/** A resource and the source that offers it. */
export interface Offer {
  readonly source: MergeSource;
  readonly resource: Resource;
}

/** Compares by source order, then by name, independently of the locale. */
export function compareOffers(a: Offer, b: Offer): number {
  if (a.source.order !== b.source.order) return a.source.order - b.source.order;
  return a.resource.name < b.resource.name ? -1 : a.resource.name > b.resource.name ? 1 : 0;
}
