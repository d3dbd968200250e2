/** Relates an edge whose certificate has a DNS name to the site record that revokes it. */
import type { SiteContact } from "../../base/model/fleet.ts";

type Contact = Pick<SiteContact, "source" | "certificateExpires" | "refusal">;

/** Returns the sources that a record governs. A token or an `instance` may give the same name. */
export function sourcesUnder(source: string, contacts: readonly Contact[]): string[] {
  const name = /^spiffe:\/\/[^/]+\/edge\/([^/]+)$/.exec(source)?.[1];
  const named = contacts.find((one) => one.source === name && hasCertificate(one));
  return named === undefined ? [source] : [source, named.source];
}

function hasCertificate({ certificateExpires, refusal }: Contact): boolean {
  return certificateExpires !== undefined || refusal?.cause === "certificate";
}
