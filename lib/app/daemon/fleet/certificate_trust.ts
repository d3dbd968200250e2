/** Follows the receiver's certificate, and raises an alert while a site cannot verify it. */
import { type Profile, readProfile } from "../../../sites/enrol/profile.ts";
import type { SiteRecord } from "../../../sites/enrol/record.ts";
import { ServedCertificate } from "../../../sites/enrol/served_certificate.ts";
import { type EnrolledSite, shortName } from "../../../sites/fleet/fleet.ts";
import { describeDistrust } from "../../../sites/fleet/untrusted_receiver.ts";
import type { Alert } from "../../../base/model/alerts.ts";
import type { Settings } from "../../../base/model/settings.ts";

export class CertificateTrust {
  #profile: Profile | undefined;
  #served: ServedCertificate | undefined;
  #since: number | undefined;

  /** While the files are unusable, the port keeps the last good ones and reports why itself. */
  async refresh(settings: Settings, folder: string, records: readonly SiteRecord[]): Promise<void> {
    this.#profile = await readProfile(settings, folder).catch(() => this.#profile);
    this.#served = this.#profile &&
      await ServedCertificate.verify(this.#profile, records, Date.now());
  }

  assess(records: readonly SiteRecord[]): readonly EnrolledSite[] {
    return this.#served?.assess(records) ?? records;
  }

  /** `now` is monotonic. Call it regularly, because it records the start of the alert. */
  alerts(records: readonly SiteRecord[], now: number): Alert[] {
    const affected = records.filter((record) => this.#served?.isUntrustedBy(record));
    this.#since = affected.length === 0 ? undefined : this.#since ?? now;
    if (this.#since === undefined) return [];
    const names = affected.map(({ source }) => shortName(source)).sort();
    const message = describeDistrust(names, this.#served!.hasExpired);
    return [{ kind: "certificateUntrusted", since: this.#since, message }];
  }
}
