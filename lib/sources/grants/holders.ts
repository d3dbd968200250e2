/**
 * A source must not take a host, an address or a TCP port from someone else. This file indexes the
 * holders, which are the existing ServiceEntries and Kubernetes Services, by host, address and
 * port. Lookups also match wildcards and address ranges.
 */
import type { Claims } from "./claims.ts";
import { blocksOf, containsRange, isSingleAddress, type Range } from "./ranges.ts";
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { SERVICE_DOMAIN } from "./hosts.ts";

export interface Holder extends Pick<Claims, "name" | "namespace" | "hosts" | "addresses"> {
  readonly isService: boolean;
  readonly opaquePorts?: Claims["opaquePorts"] | undefined;
}

/** As in `name.namespace.svc.cluster.local`. */
const SERVICE_LABELS = 5;

export class Holders {
  readonly #byName = new Map<string, Holder>();
  readonly #index = new Multimap<Holder>();

  /** Adds, replaces or removes the holder with this key. */
  set(key: string, holder: Holder | undefined): void {
    const before = this.#byName.get(key);
    if (before !== undefined) {
      for (const one of keysOfHolder(before)) this.#index.delete(one, before);
    }
    if (holder === undefined) return void this.#byName.delete(key);
    this.#byName.set(key, holder);
    for (const one of keysOfHolder(holder)) this.#index.add(one, holder);
  }

  get(key: string): Holder | undefined {
    return this.#byName.get(key);
  }

  /**
   * The queries add the keys that they read to `reads`. A holder affects their results only if it
   * has one of those among its {@link keysOfHolder}.
   */
  queries(reads: Set<string>): HolderQueries {
    return new HolderQueries((key) => {
      reads.add(key);
      return this.#index.get(key);
    });
  }
}

export class HolderQueries {
  readonly #find: (key: string) => ReadonlySet<Holder>;

  constructor(find: (key: string) => ReadonlySet<Holder>) {
    this.#find = find;
  }

  /** Yields the holders that can be called by this canonical host, or by a host that it covers. */
  *ofHost(host: string): Generator<Holder, void> {
    if (!host.startsWith("*")) {
      yield* this.#find(host);
      // The pods of a headless Service have names below its own.
      const parent = serviceAbove(host);
      if (parent === undefined) return;
      for (const holder of this.#find(parent)) if (holder.isService) yield holder;
      return;
    }
    for (const holder of this.#find(`below ${host.replace(/^\*[^.]*/, "*")}`)) {
      if (holder.hosts.some((one) => one.endsWith(host.slice(1)))) yield holder;
    }
  }

  /**
   * Yields the holders of a wildcard that covers this host, except for `*` and the like of `*.com`.
   */
  *above(host: string): Generator<Holder, void> {
    for (const wildcard of wildcardsOf(host).slice(0, -2)) yield* this.#find(wildcard);
  }

  /** Returns the entries that take plain TCP on this port of all addresses. */
  ofOpaquePort(port: number): ReadonlySet<Holder> {
    return this.#find(`port ${port}`);
  }

  /**
   * Yields the holders whose addresses overlap `range`, perhaps repeatedly. Only ranges of at most
   * a /16 (IPv6: /48) are compared.
   */
  *ofRange(range: Range): Generator<Holder, void> {
    const overlaps = (one: Range) => containsRange(range, one) || containsRange(one, range);
    const blocks = blocksOf(range);
    const around = blocks.map((block) => `at ${block}`);
    const within = isSingleAddress(range) ? [] : blocks.slice(-1).map((block) => `in ${block}`);
    for (const key of [...around, ...within]) {
      for (const holder of this.#find(key)) if (holder.addresses.some(overlaps)) yield holder;
    }
  }
}

/** Yields a holder's index keys. A range is `at` its narrowest block, and `in` the wider ones. */
export function* keysOfHolder(holder: Holder): Generator<string, void> {
  const { hosts, addresses, isService, opaquePorts = [] } = holder;
  for (const port of opaquePorts) yield `port ${port}`;
  for (const host of hosts) {
    yield host;
    for (const wildcard of wildcardsOf(host)) yield `below ${wildcard}`;
    // Sidecars also route the names that a pod's DNS search list completes.
    if (host.endsWith(`.${SERVICE_DOMAIN}`)) yield host.slice(0, -SERVICE_DOMAIN.length - 1);
    if (isService) yield host.slice(0, host.indexOf("."));
  }
  for (const blocks of addresses.map(blocksOf)) {
    yield* blocks.map((block, index) => `${index === blocks.length - 1 ? "at" : "in"} ${block}`);
  }
}

/** Returns the end of a host that has more labels than the name of a Service. */
function serviceAbove(host: string): string | undefined {
  let dot = host.length;
  for (let count = 0; count < SERVICE_LABELS; count++) {
    dot = host.lastIndexOf(".", dot - 1);
    if (dot < 0) return undefined;
  }
  return host.slice(dot + 1);
}

/** The narrowest comes first, and `*` last. */
function wildcardsOf(host: string): string[] {
  const wildcards: string[] = [];
  for (let dot = host.indexOf("."); dot >= 0; dot = host.indexOf(".", dot + 1)) {
    wildcards.push(`*${host.slice(dot)}`);
  }
  wildcards.push("*");
  return wildcards;
}
