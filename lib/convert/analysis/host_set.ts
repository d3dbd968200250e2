/** A set of hosts that supports overlap tests with wildcards. */
import { coveringHosts } from "./visibility_index.ts";

/** Holds lower-case hosts and wildcards. A lookup takes one step per DNS label of the query. */
export class HostSet {
  readonly #hosts = new Set<string>();
  /** Every host in the set, and every wildcard that covers one. */
  readonly #covering = new Set<string>();

  add(host: string): void {
    this.#hosts.add(host);
    for (const wildcard of coveringHosts(host)) this.#covering.add(wildcard);
  }

  /** Whether some name matches both `host` and a member of the set. */
  overlaps(host: string): boolean {
    if (this.#covering.has(host)) return true;
    for (const wildcard of coveringHosts(host)) if (this.#hosts.has(wildcard)) return true;
    return false;
  }
}
