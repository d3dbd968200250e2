/**
 * Looks up objects by host and viewing namespace, including objects for a matching wildcard.
 * Objects with the same host and visibility are merged into one group, so a lookup takes one step
 * per DNS label however many objects share the host.
 *
 * @module
 */
import { audienceOf, type Exported } from "../../model/audience.ts";

/** Aggregates the objects that have the same host and visibility. */
export interface Group<T> {
  add(thing: T): void;
}

/** The objects for one host. */
interface Held<T, G> {
  /** The first object added, regardless of visibility. */
  readonly first: T;
  everyone?: G;
  /** Objects that are not exported to all namespaces, by viewing namespace. */
  readonly only: Map<string, G>;
}

/** Groups objects by host. Hosts may be wildcards such as `*.example.com`. */
export class SeenIndex<T extends Exported, G extends Group<T>> {
  readonly #byHost = new Map<string, Held<T, G>>();
  readonly #make: () => G;

  /** `createGroup` must return an empty group. */
  constructor(make: () => G) {
    this.#make = make;
  }

  /** Adds an object. `host` must be in lower case. */
  add(host: string, thing: T): void {
    const held = this.#byHost.get(host) ?? { first: thing, only: new Map<string, G>() };
    this.#byHost.set(host, held);
    const audience = audienceOf(thing);
    if (audience === "*") {
      (held.everyone ??= this.#make()).add(thing);
      return;
    }
    for (const namespace of new Set(audience)) {
      const group = held.only.get(namespace) ?? this.#make();
      held.only.set(namespace, group);
      group.add(thing);
    }
  }

  /**
   * Returns the groups for the host and its matching wildcards that are visible from the namespace
   * `viewer`, most specific first.
   */
  seen(host: string, viewer: string): G[] {
    const groups: G[] = [];
    for (const { everyone, only } of this.#under(host)) {
      const own = only.get(viewer);
      if (own !== undefined) groups.push(own);
      if (everyone !== undefined) groups.push(everyone);
    }
    return groups;
  }

  /** Returns an object that matches the host, regardless of visibility. */
  any(host: string): T | undefined {
    for (const { first } of this.#under(host)) return first;
    return undefined;
  }

  *#under(host: string): Iterable<Held<T, G>> {
    for (const one of hostsOver(host)) {
      const held = this.#byHost.get(one);
      if (held !== undefined) yield held;
    }
  }
}

/** Yields the host and then every wildcard that matches it, most specific first. */
export function* hostsOver(host: string): Iterable<string> {
  yield host;
  const first = host.startsWith("*.") ? 2 : 0;
  for (let dot = host.indexOf(".", first); dot >= 0; dot = host.indexOf(".", dot + 1)) {
    yield `*${host.slice(dot)}`;
  }
  if (host !== "*") yield "*";
}
