/**
 * The writes for one site may depend on another site's Lease. This records which Leases a plan of
 * writes has read, and asks for a new plan when one of those sites reconnects or changes what it
 * waits for.
 */
import type { LeaseDirectory } from "./directory.ts";
import { leaseName } from "./lease_rules.ts";
import type { SiteFacts } from "./sharing/offers.ts";

export class FollowedSites implements Disposable {
  readonly #directory: LeaseDirectory;
  readonly #onChange: () => void;
  readonly #subscriptions = new Map<string, Disposable>();
  /** The records as a plan last read them. */
  readonly #seen = new Map<string, SiteFacts>();

  constructor(directory: LeaseDirectory, onChange: () => void) {
    this.#directory = directory;
    this.#onChange = onChange;
  }

  sitesOffering(mark: string): ReadonlySet<string> {
    return this.#directory.sitesOffering(mark);
  }

  siteFacts(site: string): SiteFacts | undefined {
    const record = this.#directory.siteFacts(site);
    if (record === undefined) return undefined;
    this.#seen.set(site, record);
    if (!this.#subscriptions.has(site)) {
      const subscription = this.#directory.subscribe(leaseName(site), () => this.#check(site));
      this.#subscriptions.set(site, subscription);
    }
    return record;
  }

  [Symbol.dispose](): void {
    for (const subscription of this.#subscriptions.values()) subscription[Symbol.dispose]();
  }

  #check(site: string): void {
    const seen = this.#seen.get(site)!;
    const record = this.#directory.siteFacts(site);
    const hasReturned = !seen.isConnected && record?.isConnected !== false;
    if (!hasReturned && record?.offers === seen.offers) return;
    this.#subscriptions.get(site)![Symbol.dispose]();
    this.#subscriptions.delete(site);
    this.#seen.delete(site);
    this.#onChange();
  }
}
