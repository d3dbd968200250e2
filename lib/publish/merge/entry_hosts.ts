/** Extracts the hosts of an encoded ServiceEntry, decoding each resource once. */
import type { Resource } from "../../model/resource.ts";
import { decodeEntry } from "../../wire/decode_entry.ts";

/** The hosts of an entry, normalized for comparison. */
export interface EntryHosts {
  /** Lower-cased, sorted and deduplicated. Wildcards are compared as plain strings. */
  readonly hosts: readonly string[];
  /** Equal for entries with equal hosts. */
  readonly key: string;
}

const NO_HOSTS: EntryHosts = { hosts: [], key: "" };

const cache = new WeakMap<Resource, EntryHosts>();

/** Returns the hosts of a ServiceEntry resource, or none if it cannot be decoded. */
export function hostsOf(resource: Resource): EntryHosts {
  let found = cache.get(resource);
  if (found === undefined) {
    found = toHosts(decodeEntry(resource)?.entry.hosts ?? []);
    cache.set(resource, found);
  }
  return found;
}

function toHosts(rawHosts: readonly string[]): EntryHosts {
  if (rawHosts.length === 0) return NO_HOSTS;
  const hosts = [...new Set(rawHosts.map((host) => host.toLowerCase()))].sort();
  return { hosts, key: JSON.stringify(hosts) };
}
