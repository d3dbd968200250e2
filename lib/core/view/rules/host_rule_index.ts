/**
 * Indexes VirtualServices and DestinationRules by host, and selects those that apply to a service.
 *
 * A client that reports its namespace uses the objects exported to that namespace. A client that
 * reports none is assumed to be in the namespace of the service it calls. An object then applies to
 * services in its own namespace and in those it is exported to.
 */
import { isVisibleTo } from "../../../base/model/audience.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import type { Service } from "../../../base/model/service.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { Timestamp } from "../../../base/wire/messages.ts";
import type { ViewContext } from "../served_service.ts";

/** A parsed VirtualService or DestinationRule. */
export interface HostRule<Content> {
  /** `namespace/name`. */
  readonly name: string;
  /** Fully qualified hosts, possibly wildcards. */
  readonly hosts: readonly string[];
  /** Namespaces, `.`, `*` or `~`, as written. Empty means all namespaces. */
  readonly exportTo: readonly string[];
  /** An object without a creation time sorts as the oldest. */
  readonly createTime?: Timestamp;
  /** Names of other objects of the same kind that the content depends on. */
  readonly uses?: readonly string[];
  readonly content: Content;
}

/** The namespaces that determine rule precedence. */
export interface RuleContext {
  /** The client's namespace, if it reports one. */
  readonly client?: string;
  /** The namespace of the called service. */
  readonly service: string;
}

/** Defines how the objects of one kind are parsed and ranked. */
export interface HostRuleIndexOptions<Content> {
  /** Returns undefined to skip the object. `find` looks up another object of the same kind. */
  readonly parse: (
    resource: Resource,
    context: ViewContext,
    find: (name: string) => Resource | undefined,
  ) => HostRule<Content> | undefined;
  /** Ranks an object for a client and service. Lower values take precedence. */
  readonly distance: (rule: HostRule<Content>, from: RuleContext) => number;
  /** Whether distance is compared before host specificity rather than after it. */
  readonly distanceFirst: boolean;
  /** Called for each changed object. `rule` is undefined if it is gone or not for the clients. */
  readonly onChange?: (name: string, rule: HostRule<Content> | undefined) => void;
}

/** The objects of one kind, indexed by host. */
export class HostRuleIndex<Content> {
  readonly #options: HostRuleIndexOptions<Content>;
  /** The clients' namespace, if they report one. */
  readonly #client: string | undefined;
  readonly #byName = new Map<string, HostRule<Content>>();
  /** The objects for each host, oldest first. */
  readonly #byHost = new Map<string, HostRule<Content>[]>();
  /** Maps an object's name to the objects that depend on it. */
  readonly #dependents = new Map<string, Set<string>>();
  #collection: Collection | undefined;
  #context: ViewContext | undefined;

  constructor(options: HostRuleIndexOptions<Content>, client?: string) {
    this.#options = options;
    this.#client = client;
  }

  /** Applies the current objects. Returns the hosts whose rules changed. */
  update(collection: Collection | undefined, context: ViewContext): string[] {
    if (collection === undefined) return [];
    if (collection === this.#collection && context === this.#context) return [];
    const hosts = new Set<string>();
    const fresh = this.#collection === undefined || context !== this.#context;
    const { changed, removed } = fresh
      ? { changed: [...collection], removed: [...this.#byName.keys()] }
      : collection.diff(this.#collection!);
    const touched = [...removed, ...changed.map(({ name }) => name)];
    const users = touched.flatMap((name) => [...this.#dependents.get(name) ?? []]);
    const find = (name: string) => collection.get(name);
    for (const name of new Set([...touched, ...users])) {
      this.#remove(name, hosts);
      const resource = collection.get(name);
      const rule = resource && this.#options.parse(resource, context, find);
      if (rule !== undefined) this.#add(rule, hosts);
      const isExported = rule !== undefined && this.#applies(rule, namespaceOf(name));
      this.#options.onChange?.(name, isExported ? rule : undefined);
    }
    this.#collection = collection;
    this.#context = context;
    return [...hosts];
  }

  /** Returns the names of all objects. */
  names(): Iterable<string> {
    return this.#byName.keys();
  }

  /** Returns the names of the objects that list exactly this host. */
  naming(host: string): string[] {
    return this.#byHost.get(host)?.map(({ name }) => name) ?? [];
  }

  /** Returns the hosts that an object lists, or none if there is no such object. */
  hostsOf(name: string): readonly string[] {
    return this.#byName.get(name)?.hosts ?? [];
  }

  /**
   * Returns the distinct objects that apply to a service, in order of precedence. They are ranked
   * by distance and by host specificity (exact host, then longest wildcard), in the order that
   * `distanceFirst` sets. As in Istio, the oldest object wins ties. With `anyHost`, specificity
   * does not count.
   */
  of(
    { hosts, namespace }: Pick<Service, "hosts" | "namespace">,
    anyHost = false,
  ): readonly HostRule<Content>[] {
    if (this.#byHost.size === 0) return [];
    const found = new Map<HostRule<Content>, number>();
    const add = (host: string, width: number) => {
      for (const one of this.#byHost.get(host) ?? []) {
        const before = found.get(one) ?? Infinity;
        if (width < before && this.#applies(one, namespace)) found.set(one, width);
      }
    };
    for (const host of hosts) add(host, -Infinity);
    for (const host of hosts) {
      for (const one of wildcardsOf(host)) add(one, anyHost ? -Infinity : -one.length);
    }
    if (found.size < 2) return [...found.keys()];
    return this.#sorted(found, {
      service: namespace,
      ...(this.#client === undefined ? {} : { client: this.#client }),
    });
  }

  #sorted(found: ReadonlyMap<HostRule<Content>, number>, from: RuleContext): HostRule<Content>[] {
    const { distance, distanceFirst } = this.#options;
    const placed = Array.from(found, ([rule, width]) => {
      const far = distance(rule, from);
      return { ruling: rule, order: distanceFirst ? [far, width] : [width, far] };
    });
    placed.sort((a, b) =>
      compare(a.order[0]!, b.order[0]!) || compare(a.order[1]!, b.order[1]!) ||
      byAge(a.ruling, b.ruling)
    );
    return placed.map(({ ruling: rule }) => rule);
  }

  /**
   * Whether the object applies to services in the namespace. For clients without a namespace, an
   * object always applies to its own namespace, even if it is exported only to others. The
   * exception is an object that is exported to none.
   */
  #applies({ name, exportTo }: HostRule<Content>, namespace: string): boolean {
    const own = namespaceOf(name);
    if (this.#client !== undefined) return isVisibleTo({ namespace: own, exportTo }, this.#client);
    if (own === namespace && exportTo.some((to) => to !== "~")) return true;
    return isVisibleTo({ namespace: own, exportTo }, namespace);
  }

  #add(rule: HostRule<Content>, touched: Set<string>): void {
    this.#byName.set(rule.name, rule);
    for (const host of new Set(rule.hosts)) {
      const others = this.#byHost.get(host) ?? [];
      this.#byHost.set(host, [...others, rule].sort(byAge));
      touched.add(host);
    }
    for (const name of rule.uses ?? []) {
      const users = this.#dependents.get(name) ?? new Set();
      this.#dependents.set(name, users.add(rule.name));
    }
  }

  #remove(name: string, touched: Set<string>): void {
    const rule = this.#byName.get(name);
    if (rule === undefined) return;
    this.#byName.delete(name);
    for (const host of new Set(rule.hosts)) {
      const left = this.#byHost.get(host)!.filter((one) => one !== rule);
      if (left.length === 0) this.#byHost.delete(host);
      else this.#byHost.set(host, left);
      touched.add(host);
    }
    for (const used of rule.uses ?? []) {
      const users = this.#dependents.get(used)!;
      users.delete(name);
      if (users.size === 0) this.#dependents.delete(used);
    }
  }
}

/** Sorts oldest first, then by name, then by namespace. */
function byAge(a: HostRule<unknown>, b: HostRule<unknown>): number {
  const [one, other] = [a.createTime, b.createTime];
  return compare(Number(one?.seconds ?? -Infinity), Number(other?.seconds ?? -Infinity)) ||
    compare(one?.nanos ?? 0, other?.nanos ?? 0) ||
    compare(shortName(a.name), shortName(b.name)) || compare(a.name, b.name);
}

function shortName(name: string): string {
  return name.slice(name.indexOf("/") + 1);
}

function compare<T extends number | string>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Returns the wildcards that match a host, from the longest to `*`. */
export function wildcardsOf(host: string): string[] {
  const wildcards: string[] = [];
  for (let dot = host.indexOf("."); dot >= 0; dot = host.indexOf(".", dot + 1)) {
    const wildcard = `*${host.slice(dot)}`;
    if (wildcard !== host) wildcards.push(wildcard);
  }
  return [...wildcards, "*"];
}
