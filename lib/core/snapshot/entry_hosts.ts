/** Reads the hosts of a ServiceEntry. */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { bareHost } from "../../base/model/full_host.ts";
import type { Resource } from "../../base/model/resource.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";

/** Returns each once, in lower case. There are none if the entry cannot be decoded. */
export const hostsOfEntry: (resource: Resource) => readonly string[] = cachedByIdentity(
  (resource: Resource) => [...new Set(decodeEntry(resource)?.entry.hosts.map(bareHost))],
);

/** Returns the hosts of `after` that its earlier version, if there is one, lacks. */
export function addedHosts(before: Resource | undefined, after: Resource): string[] {
  const known = before ? hostsOfEntry(before) : [];
  return hostsOfEntry(after).filter((host) => !known.includes(host));
}
