/**
 * Finds TLS matches that give one server name to two filter chains. istiod drops only a match that
 * repeats another exactly, while Envoy compares single names and ignores their case.
 */
import type { TLSMatchAttributes, VirtualService } from "../../../base/wire/istio.ts";
import type { Reject } from "./values.ts";

/** A match without a port applies to all ports. */
const ALL_PORTS = 0;

export function checkServerNames({ tls, gateways }: VirtualService, reject: Reject): void {
  if (tls.length === 0) return;
  const chains = new FilterChains();
  tls.forEach((route, index) =>
    route.match.forEach((match, at) => {
      const proxies = match.gateways.length > 0 ? match.gateways : gateways;
      if (proxies.length > 0 && !proxies.includes("mesh")) return;
      for (const item of chains.add(match)) {
        const path = ["tls", index, "match", at, "sniHosts", item];
        reject(path, "a server name that is matched twice", "list each name in only one match");
      }
    })
  );
}

class FilterChains {
  /** Numbers the distinct lists of names, which may be long. */
  readonly #lists = new Map<string, number>();
  /** The lists that have a name: by subnets and name, and then also by port. */
  readonly #users = new Map<string, Set<number>>();

  /** Returns the indices of the match's names that overlap. */
  add({ sniHosts, destinationSubnets, port }: TLSMatchAttributes): number[] {
    const list = this.#numberOf(sniHosts);
    const subnets = this.#numberOf(destinationSubnets);
    const seen = new Set<string>();
    return [...sniHosts.keys()].filter((item) => {
      const name = `${subnets} ${sniHosts[item]!.toLowerCase()}`;
      const rivals = port === ALL_PORTS ? [name] : [`${name}:${port}`, `${name}:${ALL_PORTS}`];
      const overlaps = seen.has(name) ||
        rivals.some((key) => this.#users.get(key)?.values().some((other) => other !== list));
      seen.add(name);
      for (const key of [name, `${name}:${port}`]) {
        this.#users.set(key, (this.#users.get(key) ?? new Set<number>()).add(list));
      }
      return overlaps;
    });
  }

  #numberOf(list: readonly string[]): number {
    const text = list.join();
    if (!this.#lists.has(text)) this.#lists.set(text, this.#lists.size);
    return this.#lists.get(text)!;
  }
}
