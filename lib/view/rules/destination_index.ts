/**
 * Indexes which services route to which hosts, so that a change to one service invalidates the
 * services that route to it.
 */
import type { Traffic } from "../served_service.ts";
import type { Target } from "./route_features.ts";

/** A two-way index between service keys and the hosts that they route to. */
export class DestinationIndex {
  readonly #byHost = new Map<string, Set<string>>();
  readonly #byKey = new Map<string, readonly string[]>();

  /** Returns the keys of the services that route to a host. */
  callersOf(host: string): Iterable<string> {
    return this.#byHost.get(host) ?? [];
  }

  /** Replaces the hosts that a service routes to. */
  set(key: string, hosts: readonly string[]): void {
    for (const host of this.#byKey.get(key) ?? []) {
      const keys = this.#byHost.get(host)!;
      keys.delete(key);
      if (keys.size === 0) this.#byHost.delete(host);
    }
    this.#byKey.delete(key);
    if (hosts.length === 0) return;
    this.#byKey.set(key, hosts);
    for (const host of hosts) {
      const keys = this.#byHost.get(host);
      if (keys === undefined) this.#byHost.set(host, new Set([key]));
      else keys.add(key);
    }
  }
}

/** Returns the distinct hosts that the routes lead or mirror to. */
export function routeHosts({ http, streams }: Pick<Traffic, "http" | "streams">): string[] {
  const hosts = new Set<string>();
  const add = ({ host }: Target) => hosts.add(host);
  for (const { to } of streams) to.forEach(add);
  for (const { to, features } of http) {
    to.forEach(add);
    for (const mirror of features?.mirrors ?? []) add(mirror.to);
  }
  return [...hosts];
}
