/**
 * An edit that ends a version removes its endpoints, its subset and its share of a split. While the
 * old split is served, those endpoints must stay, or its requests would have no backend.
 */
import { Multimap } from "../base/indexes/multimap.ts";
import { type ObjectChange, removed } from "./dependence.ts";
import { endpointLabelsAmong, hostsOfSubsets, type Labelled, labelPairsOf } from "./references.ts";

export class KeptSubsets {
  /** By host: the labels of the subsets in blocked rules. */
  readonly #labels = new Multimap<string>();
  /** The hosts with a subset that a blocked route would stop using. */
  readonly #routed = new Set<string>();

  constructor(blocked: Iterable<ObjectChange>) {
    for (const change of blocked) {
      for (const { host, label } of endpointLabelsAmong(change.before?.uses ?? [])) {
        this.#labels.add(host, label);
      }
      for (const host of hostsOfSubsets(removed(change, "uses"))) this.#routed.add(host);
    }
  }

  get isEmpty(): boolean {
    return this.#routed.size === 0;
  }

  /** Returns the labels that must keep an endpoint. `hosts` are the served ones, in lower case. */
  labelsFor(hosts: readonly string[]): string[] {
    return hosts.filter((host) => this.#routed.has(host))
      .flatMap((host) => [...this.#labels.get(host)]);
  }
}

/** Returns the labels that none of the endpoints has. */
export function missingLabels(labels: readonly string[], endpoints: readonly Labelled[]): string[] {
  if (labels.length === 0) return [];
  const present = new Set(endpoints.flatMap(labelPairsOf));
  return labels.filter((label) => !present.has(label));
}

export function hasAnyLabel(endpoint: Labelled, labels: readonly string[]): boolean {
  return labels.length > 0 && labelPairsOf(endpoint).some((pair) => labels.includes(pair));
}
