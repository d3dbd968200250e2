/**
 * A set of hosts that supports overlap tests with wildcards.
 *
 * @module
 */
import { hostsOver } from "./seen_index.ts";

/** Holds lower-case hosts and wildcards. A lookup takes one step per DNS label of the query. */
export class HostSet {
  readonly #hosts = new Set<string>();
  /** Every host in the set, and every wildcard that covers one. */
  readonly #over = new Set<string>();

  add(host: string): void {
    this.#hosts.add(host);
    for (const wildcard of hostsOver(host)) this.#over.add(wildcard);
  }

  /** Whether some name matches both `host` and a member of the set. */
  overlaps(host: string): boolean {
    if (this.#over.has(host)) return true;
    for (const wildcard of hostsOver(host)) if (this.#hosts.has(wildcard)) return true;
    return false;
  }
}
