/**
 * Objects that say something of hosts (VirtualServices, DestinationRules), and which of them count for a
 * service.
 *
 * A client that says its namespace goes by what is exported there. One that says none is taken to be in
 * the namespace of the service that it calls, so that an object is for the services of its own namespace
 * and for those of namespaces that it is exported to.
 *
 * @module
 */
import { isSeenBy } from "../../model/audience.ts";
import type { Resource } from "../../model/resource.ts";
import type { Service } from "../../model/service.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { Timestamp } from "../../wire/messages.ts";
import type { ViewContext } from "../served_service.ts";

/** An object that says something of hosts. */
export interface Ruling<Content> {
  /** `namespace/name`. */
  readonly name: string;
  /** Complete; may have wildcards. */
  readonly hosts: readonly string[];
  /** As written: namespaces, `.`, `*`, `~`; empty: all. */
  readonly exportTo: readonly string[];
  /** Absent: older than any. */
  readonly createTime?: Timestamp;
  /** Names of other objects of the kind that the content is made of; absent: none. */
  readonly uses?: readonly string[];
  readonly content: Content;
}

/** Whose eyes it is seen with. */
export interface Standpoint {
  /** The client's namespace; absent: it says none. */
  readonly client?: string;
  /** The namespace of the service that is called. */
  readonly service: string;
}

/** How objects of a kind are read, and which of them goes first. */
export interface RulingsOptions<Content> {
  /** Undefined: it says nothing. `find` finds another object of the kind by its name. */
  readonly parse: (
    resource: Resource,
    context: ViewContext,
    find: (name: string) => Resource | undefined,
  ) => Ruling<Content> | undefined;
  /** How far the object is from that standpoint; less goes first. */
  readonly distance: (ruling: Ruling<Content>, from: Standpoint) => number;
  /** Whether the nearer goes before the one that names more of the host; else after. */
  readonly nearerFirst: boolean;
}

/** The namespace of an object, by its name. */
export function namespaceOf(objectName: string): string {
  return objectName.slice(0, Math.max(0, objectName.indexOf("/")));
}

/** The objects of one kind, by the hosts that they are of. */
export class HostRuleIndex<Content> {
  readonly #options: RulingsOptions<Content>;
  /** Namespace of the clients; undefined: they say none. */
  readonly #client: string | undefined;
  readonly #byName = new Map<string, Ruling<Content>>();
  /** Of each host, the oldest first. */
  readonly #byHost = new Map<string, Ruling<Content>[]>();
  /** Who is made of an object of this name. */
  readonly #users = new Map<string, Set<string>>();
  #taken: Collection | undefined;
  #context: ViewContext | undefined;

  constructor(options: RulingsOptions<Content>, client?: string) {
    this.#options = options;
    this.#client = client;
  }

  /** Takes the objects there are; gives the hosts of which something changed. */
  take(collection: Collection | undefined, context: ViewContext): string[] {
    if (collection === undefined) return [];
    if (collection === this.#taken && context === this.#context) return [];
    const hosts = new Set<string>();
    const fresh = this.#taken === undefined || context !== this.#context;
    if (fresh) { for (const name of [...this.#byName.keys()]) this.#remove(name, hosts); }
    const { changed, removed } = fresh
      ? { changed: [...collection], removed: [] }
      : collection.diff(this.#taken!);
    const touched = [...removed, ...changed.map(({ name }) => name)];
    const users = touched.flatMap((name) => [...this.#users.get(name) ?? []]);
    const find = (name: string) => collection.get(name);
    for (const name of new Set([...touched, ...users])) {
      this.#remove(name, hosts);
      const resource = collection.get(name);
      const ruling = resource && this.#options.parse(resource, context, find);
      if (ruling !== undefined) this.#add(ruling, hosts);
    }
    this.#taken = collection;
    this.#context = context;
    return [...hosts];
  }

  /** The hosts that any object is of. */
  hosts(): Iterable<string> {
    return this.#byHost.keys();
  }

  /**
   * The objects for this service, each once: by how near they are and by how much they name of one of
   * its hosts (the host itself, then wildcards, the longest first), whichever goes first with this kind;
   * then the oldest first, as Istio has it.
   */
  of({ hosts, namespace }: Pick<Service, "hosts" | "namespace">): readonly Ruling<Content>[] {
    if (this.#byHost.size === 0) return [];
    const found = new Map<Ruling<Content>, number>();
    const add = (host: string, width: number) => {
      for (const one of this.#byHost.get(host) ?? []) {
        const before = found.get(one) ?? Infinity;
        if (width < before && this.#counts(one, namespace)) found.set(one, width);
      }
    };
    for (const host of hosts) add(host, -Infinity);
    for (const host of hosts) for (const one of wildcardsOf(host)) add(one, -one.length);
    if (found.size < 2) return [...found.keys()];
    return this.#sorted(found, {
      service: namespace,
      ...(this.#client === undefined ? {} : { client: this.#client }),
    });
  }

  #sorted(found: ReadonlyMap<Ruling<Content>, number>, from: Standpoint): Ruling<Content>[] {
    const { distance, nearerFirst } = this.#options;
    const placed = Array.from(found, ([ruling, width]) => {
      const far = distance(ruling, from);
      return { ruling, order: nearerFirst ? [far, width] : [width, far] };
    });
    placed.sort((a, b) =>
      compare(a.order[0]!, b.order[0]!) || compare(a.order[1]!, b.order[1]!) ||
      byAge(a.ruling, b.ruling)
    );
    return placed.map(({ ruling }) => ruling);
  }

  /**
   * Whether the object is for services of this namespace. To a client that says no namespace its own
   * always is, unless it is for nobody: what is exported to others alone is of that service all the same.
   */
  #counts({ name, exportTo }: Ruling<Content>, namespace: string): boolean {
    const own = namespaceOf(name);
    if (this.#client !== undefined) return isSeenBy({ namespace: own, exportTo }, this.#client);
    if (own === namespace && exportTo.some((to) => to !== "~")) return true;
    return isSeenBy({ namespace: own, exportTo }, namespace);
  }

  #add(ruling: Ruling<Content>, touched: Set<string>): void {
    this.#byName.set(ruling.name, ruling);
    for (const host of new Set(ruling.hosts)) {
      const others = this.#byHost.get(host) ?? [];
      this.#byHost.set(host, [...others, ruling].sort(byAge));
      touched.add(host);
    }
    for (const name of ruling.uses ?? []) {
      const users = this.#users.get(name) ?? new Set();
      this.#users.set(name, users.add(ruling.name));
    }
  }

  #remove(name: string, touched: Set<string>): void {
    const ruling = this.#byName.get(name);
    if (ruling === undefined) return;
    this.#byName.delete(name);
    for (const host of new Set(ruling.hosts)) {
      const left = this.#byHost.get(host)!.filter((one) => one !== ruling);
      if (left.length === 0) this.#byHost.delete(host);
      else this.#byHost.set(host, left);
      touched.add(host);
    }
    for (const used of ruling.uses ?? []) {
      const users = this.#users.get(used)!;
      users.delete(name);
      if (users.size === 0) this.#users.delete(used);
    }
  }
}

/** The oldest first; of one age by name, then by namespace. */
function byAge(a: Ruling<unknown>, b: Ruling<unknown>): number {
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

/** Wildcards that the host falls under, the longest first; `*` alone last. */
export function wildcardsOf(host: string): string[] {
  const wildcards: string[] = [];
  for (let dot = host.indexOf("."); dot >= 0; dot = host.indexOf(".", dot + 1)) {
    const wildcard = `*${host.slice(dot)}`;
    if (wildcard !== host) wildcards.push(wildcard);
  }
  return [...wildcards, "*"];
}
