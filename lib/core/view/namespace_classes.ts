/** Groups the namespaces whose clients see the same objects. An update takes time for its change. */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { Relation } from "../../base/util/indexes/relation.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { wildcardsOf } from "./rules/host_rule_index.ts";
import { namespacesWithOwnNames } from "./shared/domains.ts";

/** How an object depends on the namespace of its clients. */
export interface NamespaceRestriction {
  /** Namespaces that the object is exported to, or `*` for all. */
  readonly audience: "*" | readonly string[];
  /** The `sourceNamespace` values in its matches. */
  readonly sources: readonly string[];
  /** The host of a DestinationRule. The rule takes precedence for clients in its own namespace. */
  readonly host?: string;
  /** The hosts of a ServiceEntry. */
  readonly hosts?: readonly string[];
}

export class NamespaceClasses {
  readonly #domain: string;
  /** From each cause to the namespaces to which it gives a class of their own. */
  readonly #apart = new Relation();
  /** From each object to the JSON list of other namespaces that it is exported to. */
  readonly #audiences = new Relation();
  /** The hosts of each ServiceEntry, by `namespace/name`. */
  readonly #entries = new Map<string, readonly string[]>();
  readonly #entriesByHost = new Multimap();
  /** ServiceEntries by their name, and by the first label of each host in the cluster's domain. */
  readonly #entriesByBareName = new Multimap();
  /** From each DestinationRule to its host. */
  readonly #rules = new Relation();
  readonly #changedHosts = new Set<string>();
  readonly #changedBareNames = new Set<string>();
  #representatives: ReadonlyMap<string, string> | undefined;

  /** `domain` is the cluster's service domain. */
  constructor(domain: string) {
    this.#domain = domain;
  }

  /** Replaces the restriction of the object `namespace/name`. Undefined removes it. */
  set(kind: string, name: string, restriction: NamespaceRestriction | undefined): void {
    const { audience = "*", sources = [], host, hosts } = restriction ?? {};
    const [id, own] = [`${kind} ${name}`, namespaceOf(name)];
    const named = audience === "*" ? [] : audience;
    const others = named.filter((namespace) => namespace !== own).sort();
    this.#relate(this.#audiences, id, others.length === 0 ? [] : [JSON.stringify(others)]);
    this.#relate(this.#apart, id, named.includes(own) ? [...sources, own] : sources);
    if (kind === "ServiceEntry") this.#setEntry(name, restriction && (hosts ?? []));
    if (kind !== "DestinationRule") return;
    this.#rules.set(name, host === undefined ? [] : [host]);
    this.#checkRule(name, host);
  }

  /** Maps each namespace that an object depends on to the first, by name, that sees the same. */
  representatives(): ReadonlyMap<string, string> {
    if (this.#changedHosts.size > 0) this.#checkHosts();
    for (const name of this.#changedBareNames) this.#checkBareName(name);
    this.#changedBareNames.clear();
    return this.#representatives ??= this.#classify();
  }

  #classify(): ReadonlyMap<string, string> {
    const lists = new Map<string, string>();
    [...this.#audiences.targets()].forEach((list, index) => {
      for (const namespace of new Set<string>(JSON.parse(list))) {
        lists.set(namespace, `${lists.get(namespace) ?? ""} ${index}`);
      }
    });
    const representatives = new Map(Array.from(this.#apart.targets(), (one) => [one, one]));
    const others = [...lists.keys()].filter((namespace) => !this.#apart.has(namespace)).sort();
    for (const same of Map.groupBy(others, (namespace) => lists.get(namespace)).values()) {
      for (const namespace of same) representatives.set(namespace, same[0]!);
    }
    return representatives;
  }

  #setEntry(name: string, hosts: readonly string[] | undefined): void {
    const index = (hosts: readonly string[], change: "add" | "delete") => {
      const bareNames = [name.slice(name.indexOf("/") + 1)];
      for (const host of hosts) {
        this.#entriesByHost[change](host, name);
        this.#changedHosts.add(host);
        if (host.endsWith(`.${this.#domain}`)) bareNames.push(host.slice(0, host.indexOf(".")));
      }
      for (const bareName of bareNames) {
        this.#entriesByBareName[change](bareName, name);
        this.#changedBareNames.add(bareName);
      }
    };
    const before = this.#entries.get(name);
    if (before !== undefined) index(before, "delete");
    if (hosts === undefined) return void this.#entries.delete(name);
    this.#entries.set(name, hosts);
    index(hosts, "add");
  }

  /** If several namespaces declare a host, the clients of each one get their own service. */
  #checkHosts(): void {
    const changed = this.#changedHosts;
    for (const host of changed) {
      const homes = new Set(this.#entriesByHost.get(host).values().map(namespaceOf));
      this.#relate(this.#apart, `host ${host}`, homes.size > 1 ? [...homes] : []);
    }
    const hasWildcard = changed.values().some((host) => host.startsWith("*"));
    for (const host of hasWildcard ? this.#rules.targets() : changed) {
      for (const name of this.#rules.keysOf(host)) this.#checkRule(name, host);
    }
    changed.clear();
  }

  /** A DestinationRule ranks higher in its own namespace if its host may belong to another. */
  #checkRule(name: string, host: string | undefined): void {
    const own = namespaceOf(name);
    const isOutside = (one: string) =>
      this.#entriesByHost.get(one).values().some((entry) => namespaceOf(entry) !== own);
    const mayBeOutside = host !== undefined &&
      (host.includes("*") || [host, ...wildcardsOf(host)].some(isOutside));
    this.#relate(this.#apart, `rule ${name}`, mayBeOutside ? [own] : []);
  }

  #checkBareName(name: string): void {
    const claims = Array.from(this.#entriesByBareName.get(name), (key) => {
      const hosts = this.#entries.get(key)!.filter((host) => host.startsWith(`${name}.`));
      return [key, { hosts }] as const;
    });
    const isUncontested = claims.length === 1 && claims[0]![1].hosts.length < 2;
    const namespaces = isUncontested ? [] : namespacesWithOwnNames(claims, this.#domain);
    this.#relate(this.#apart, `name ${name}`, [...namespaces]);
  }

  #relate(relation: Relation, key: string, targets: readonly string[]): void {
    if (relation.set(key, targets).length > 0) this.#representatives = undefined;
  }
}
