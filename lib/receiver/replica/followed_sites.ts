/** Gives plans the records of other sites, and tells when one that they saw disconnected returns. */
import type { LeaseDirectory } from "./directory.ts";
import { leaseName } from "./lease_rules.ts";
import type { SiteRecord } from "./sharing/offers.ts";

export class FollowedSites implements Disposable {
  readonly #directory: LeaseDirectory;
  readonly #onReturn: () => void;
  readonly #subscriptions = new Map<string, Disposable>();

  constructor(directory: LeaseDirectory, onReturn: () => void) {
    this.#directory = directory;
    this.#onReturn = onReturn;
  }

  recordOf(site: string): SiteRecord | undefined {
    const record = this.#directory.siteRecord(site);
    if (record?.isConnected === false && !this.#subscriptions.has(site)) {
      const subscription = this.#directory.subscribe(leaseName(site), () => this.#check(site));
      this.#subscriptions.set(site, subscription);
    }
    return record;
  }

  [Symbol.dispose](): void {
    for (const subscription of this.#subscriptions.values()) subscription[Symbol.dispose]();
  }

  #check(site: string): void {
    if (this.#directory.siteRecord(site)?.isConnected === false) return;
    this.#subscriptions.get(site)![Symbol.dispose]();
    this.#subscriptions.delete(site);
    this.#onReturn();
  }
}
