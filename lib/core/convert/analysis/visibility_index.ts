/**
 * Looks up objects by host and viewing namespace, including objects for a matching wildcard.
 * Objects with the same host and visibility are merged into one group, so a lookup takes one step
 * per DNS label however many objects share the host.
 */
import { audienceOf, type Exported } from "../../../base/model/audience.ts";

/** Aggregates the objects that have the same host and visibility. */
export interface VisibilityGroup<T> {
  add(object: T): void;
}

/** The objects for one host. */
interface HostEntry<T, G> {
  /** The first object added, regardless of visibility. */
  readonly first: T;
  everyone?: G;
  /** Objects that are not exported to all namespaces, by viewing namespace. */
  readonly byNamespace: Map<string, G>;
}

/** Groups objects by host. Hosts may be wildcards such as `*.example.com`. */
export class VisibilityIndex<T extends Exported, G extends VisibilityGroup<T>> {
  readonly #byHost = new Map<string, HostEntry<T, G>>();
  readonly #createGroup: () => G;

  /** `createGroup` must return an empty group. */
  constructor(createGroup: () => G) {
    this.#createGroup = createGroup;
  }

  /** Adds an object. `host` must be in lower case. */
  add(host: string, object: T): void {
    const entry = this.#byHost.get(host) ?? { first: object, byNamespace: new Map<string, G>() };
    this.#byHost.set(host, entry);
    const audience = audienceOf(object);
    if (audience === "*") {
      (entry.everyone ??= this.#createGroup()).add(object);
      return;
    }
    for (const namespace of new Set(audience)) {
      const group = entry.byNamespace.get(namespace) ?? this.#createGroup();
      entry.byNamespace.set(namespace, group);
      group.add(object);
    }
  }

  /**
   * Returns the groups for the host and its matching wildcards that are visible from the namespace
   * `viewer`, most specific first.
   */
  visibleFrom(host: string, viewer: string): G[] {
    const groups: G[] = [];
    for (const { everyone, byNamespace } of this.#matching(host)) {
      const local = byNamespace.get(viewer);
      if (local !== undefined) groups.push(local);
      if (everyone !== undefined) groups.push(everyone);
    }
    return groups;
  }

  /** Returns an object that matches the host, regardless of visibility. */
  any(host: string): T | undefined {
    for (const { first } of this.#matching(host)) return first;
    return undefined;
  }

  *#matching(host: string): Iterable<HostEntry<T, G>> {
    for (const one of coveringHosts(host)) {
      const entry = this.#byHost.get(one);
      if (entry !== undefined) yield entry;
    }
  }
}

/** Yields the host and then every wildcard that matches it, most specific first. */
export function* coveringHosts(host: string): Iterable<string> {
  yield host;
  const first = host.startsWith("*.") ? 2 : 0;
  for (let dot = host.indexOf(".", first); dot >= 0; dot = host.indexOf(".", dot + 1)) {
    yield `*${host.slice(dot)}`;
  }
  if (host !== "*") yield "*";
}
