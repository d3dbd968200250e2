/**
 * An edit that ends a version removes its endpoints, its subset and its share of a split. While the
 * old split is served, those endpoints must stay, or its requests would have no backend.
 */
import type { Resource } from "../model/resource.ts";
import { decodeEntry } from "../wire/decode_entry.ts";
import { type ObjectChange, removed } from "./dependence.ts";
import { isOfRegistry } from "./instances.ts";
import { Multimap } from "../base/indexes/multimap.ts";

export class KeptSubsets {
  /** By host: the labels that blocked changes would stop using, as `key,value`. */
  readonly #labels = new Multimap<string>();
  /** The hosts with a subset that a blocked route would stop using. */
  readonly #routed = new Set<string>();

  constructor(blocked: Iterable<ObjectChange>) {
    for (const change of blocked) {
      for (const reference of removed(change, "uses")) {
        const [type, host = "", label = ""] = reference.split(" ");
        if (type === "endpoint") this.#labels.add(host, label);
        if (type === "subset") this.#routed.add(host);
      }
    }
  }

  /** Returns the labels in use that an entry no longer has. A registry's lost instances are gone. */
  labelsMissingFrom(newest: Resource): string[] {
    if (this.#routed.size === 0 || isOfRegistry(newest)) return [];
    const { hosts = [], endpoints = [] } = decodeEntry(newest)?.entry ?? {};
    return hosts.map((host) => host.toLowerCase())
      .filter((host) => this.#routed.has(host))
      .flatMap((host) => [...this.#labels.get(host)])
      .filter((label) => !endpoints.some((one) => hasAnyLabel(one, [label])));
  }
}

/** `wanted` come from {@link KeptSubsets.labelsMissingFrom}. */
export function hasAnyLabel(
  { labels = {} }: { readonly labels?: Readonly<Record<string, string>> },
  wanted: readonly string[],
): boolean {
  return wanted.length > 0 && Object.entries(labels).some((pair) => wanted.includes(String(pair)));
}
