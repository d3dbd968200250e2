/** Finds the entries and rules for a host in collections, without decoding the others again. */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Collection } from "../../snapshot/collection.ts";
import { hostsOfEntry } from "../../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { KeyIndex } from "../../snapshot/key_index.ts";
import { referencesOfResource } from "../references.ts";

export class HostIndex extends KeyIndex {
  constructor(kind: string) {
    super(kind === SERVICE_ENTRY ? hostsOfEntry : (rule) => referencesOfResource(kind, rule).hosts);
  }
}

const indexesOf = cachedByIdentity((_: Collection) => new Map<string, HostIndex>());

/** Builds an index for each version of a collection, so it suits the set of one source. */
export function findByHost(kind: string, collection: Collection, host: string): Resource[] {
  const indexes = indexesOf(collection);
  if (!indexes.has(kind)) indexes.set(kind, new HostIndex(kind));
  return indexes.get(kind)!.find(collection, host);
}
