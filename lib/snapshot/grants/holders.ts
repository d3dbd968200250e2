/** An index of the hosts and addresses that ServiceEntries and Kubernetes Services have. */
import type { Claims } from "./claims.ts";
import { blockOf, containsRange, type Range } from "./ranges.ts";
import { Multimap } from "../../base/indexes/multimap.ts";
import { SERVICE_DOMAIN } from "./hosts.ts";

export interface Holder extends Pick<Claims, "name" | "namespace" | "hosts" | "addresses"> {
  readonly isService: boolean;
}

export class Holders {
  readonly #byName = new Map<string, Holder>();
  readonly #index = new Multimap<Holder>();

  /** Adds, replaces or removes the holder with this key. */
  set(key: string, holder: Holder | undefined): void {
    const before = this.#byName.get(key);
    for (const one of before ? keysOf(before) : []) this.#index.delete(one, before!);
    for (const one of holder ? keysOf(holder) : []) this.#index.add(one, holder!);
    if (holder === undefined) this.#byName.delete(key);
    else this.#byName.set(key, holder);
  }

  /** Yields those whose clients can call them by this canonical host, or by one that it covers. */
  *ofHost(host: string): Generator<Holder, void> {
    if (!host.startsWith("*")) {
      yield* this.#index.get(host);
      // The pods of a headless Service have names below its own.
      const parent = host.split(".").slice(-5).join(".");
      yield* Iterator.from(this.#index.get(parent)).filter(({ isService }) => isService);
      return;
    }
    for (const holder of this.#index.get(`below ${host.replace(/^\*[^.]*/, "*")}`)) {
      if (holder.hosts.some((one) => one.endsWith(host.slice(1)))) yield holder;
    }
  }

  /** Yields those with a wildcard that covers this host. One for a top-level domain holds nothing. */
  *above(host: string): Generator<Holder, void> {
    for (const wildcard of wildcardsOf(host).slice(0, -2)) yield* this.#index.get(wildcard);
  }

  /** Yields those with an address or a narrow range that overlaps this narrow range. */
  *ofRange(range: Range): Generator<Holder, void> {
    const overlaps = (one: Range) => containsRange(range, one) || containsRange(one, range);
    for (const holder of this.#index.get(`block ${blockOf(range)}`)) {
      if (holder.addresses.some(overlaps)) yield holder;
    }
  }
}

function* keysOf({ hosts, addresses, isService }: Holder): Generator<string, void> {
  for (const host of hosts) {
    yield host;
    for (const wildcard of wildcardsOf(host)) yield `below ${wildcard}`;
    // Sidecars also route the names that a pod's DNS search list completes.
    if (host.endsWith(`.${SERVICE_DOMAIN}`)) yield host.slice(0, -SERVICE_DOMAIN.length - 1);
    if (isService) yield host.slice(0, host.indexOf("."));
  }
  for (const block of addresses.flatMap((one) => blockOf(one) ?? [])) yield `block ${block}`;
}

/** The narrowest comes first, and `*` last. */
function wildcardsOf(host: string): string[] {
  return [...host.matchAll(/\./g).map(({ index }) => `*${host.slice(index)}`), "*"];
}
