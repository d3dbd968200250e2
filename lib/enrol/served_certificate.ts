/** Predicts which sites will refuse the receiver's certificate when they next connect. */
import type { EnrolledSite } from "../fleet/fleet.ts";
import { trustStore, verifyChain } from "../net/tls/x509/verify_chain.ts";
import { confirmedCas } from "./confirmed_cas.ts";
import type { Profile } from "./profile.ts";
import type { SiteRecord } from "./record.ts";

export class ServedCertificate {
  readonly #profile: Pick<Profile, "chain" | "cas">;
  readonly #now: number;
  /** By the CAs, which most sites share. */
  readonly #verdicts = new Map<string, boolean>();

  /** `now` is the wall clock, in milliseconds since the epoch. */
  constructor(profile: Pick<Profile, "chain" | "cas">, now: number) {
    this.#profile = profile;
    this.#now = now;
  }

  /** False for a site whose CAs are unknown, such as one that has not started since it joined. */
  isUntrustedBy({ credential }: SiteRecord): boolean {
    const ca = credential && (credential.trustedCas ?? confirmedCas(credential, this.#profile.cas));
    if (ca === undefined) return false;
    const known = this.#verdicts.get(ca);
    if (known !== undefined) return known;
    const chain = trustStore(this.#profile.chain);
    const isUntrusted = verifyChain(chain, { ca, role: "server", now: this.#now }) !== undefined;
    this.#verdicts.set(ca, isUntrusted);
    return isUntrusted;
  }

  /** Returns the records for the fleet, with the verdict of each. */
  assess(records: readonly SiteRecord[]): EnrolledSite[] {
    return records.map((one) =>
      this.isUntrustedBy(one) ? { ...one, distrustsReceiver: true } : one
    );
  }
}
