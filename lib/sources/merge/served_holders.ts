/**
 * To check a source's grants, a receiver must know who else has a host, an address or a TCP port.
 * This file indexes the ServiceEntries that a single receiver serves (the holders) by those three.
 * The index is built on the first query, and then follows the changes of the served entries.
 */
import { type Holder, Holders, keysOfHolder } from "../grants/holders.ts";
import { Collection, type Collections } from "../../core/snapshot/collection.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import type { ExistingHosts } from "../grants/rights.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { claimsOfResource } from "../grants/claims.ts";
import { LOCAL_PART, type Merger } from "../../core/publish/source_states.ts";
import { changesOf } from "../../core/snapshot/changes_of.ts";
import { sourceOf } from "../../core/snapshot/snapshot.ts";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

type Served = Pick<Merger, "collections" | "origins">;

export class ServedHolders {
  #holders = new Holders();
  #entries = EMPTY;
  #origins: Collections | undefined;
  /** Undefined until the first use. */
  #domain: string | undefined;
  #changedKeys = new Map<string, Set<string>>();

  /** Returns the index as `source` sees it. Each query adds the keys that it reads to `reads`. */
  existingHostsOf(
    source: string,
    served: Served | undefined,
    domain: string,
    reads: Set<string>,
  ): ExistingHosts {
    if (domain === this.#domain) this.#follow(served, domain);
    else this.#rebuild(served, domain);
    return {
      holders: this.#holders.queries(reads),
      domain,
      isLocal: ({ name }) => ownerIn(this.#origins, name) === LOCAL_PART,
      ownerOf: ({ name }) => ownerIn(this.#origins, name) === source ? "self" : "source",
    };
  }

  /**
   * Returns, by owner, the index keys of the entries whose hosts, addresses or owner have changed
   * since the last call. An entry's old keys are listed under its old owner, and its new keys under
   * its new owner.
   */
  takeChangedKeys(served: Served | undefined): ReadonlyMap<string, ReadonlySet<string>> {
    if (this.#domain !== undefined) this.#follow(served, this.#domain);
    const keys = this.#changedKeys;
    this.#changedKeys = new Map();
    return keys;
  }

  /** With another domain, every source is judged again. */
  #rebuild(served: Served | undefined, domain: string): void {
    this.#holders = new Holders();
    this.#entries = EMPTY;
    this.#origins = undefined;
    this.#domain = domain;
    this.#follow(served, domain);
    this.#changedKeys.clear();
  }

  #follow(served: Served | undefined, domain: string): void {
    const entries = served?.collections.get(SERVICE_ENTRY) ?? EMPTY;
    const origins = served?.origins;
    const changes = [
      ...changesOf(this.#entries, entries),
      ...changesOf(this.#origins?.get(SERVICE_ENTRY), origins?.get(SERVICE_ENTRY)),
    ];
    for (const name of new Set(changes.map(({ name }) => name))) {
      const before = this.#holders.get(name);
      const after = holderIn(entries, name, domain);
      const oldOwner = ownerIn(this.#origins, name);
      const newOwner = ownerIn(origins, name);
      if (oldOwner === newOwner && JSON.stringify(before) === JSON.stringify(after)) continue;
      this.#holders.set(name, after);
      if (before !== undefined) this.#addChange(oldOwner, before);
      if (after !== undefined) this.#addChange(newOwner, after);
    }
    this.#entries = entries;
    this.#origins = origins;
  }

  #addChange(owner: string, holder: Holder): void {
    const keys = this.#changedKeys.get(owner) ?? new Set();
    for (const key of keysOfHolder(holder)) keys.add(key);
    this.#changedKeys.set(owner, keys);
  }
}

function ownerIn(origins: Collections | undefined, name: string): string {
  return sourceOf(origins, SERVICE_ENTRY, name) ?? LOCAL_PART;
}

function holderIn(entries: Collection, name: string, domain: string): Holder | undefined {
  const resource = entries.get(name);
  if (resource === undefined) return undefined;
  const { namespace, hosts, addresses, opaquePorts } = claimsOfResource(
    SERVICE_ENTRY,
    resource,
    domain,
  );
  return { name, namespace, hosts, addresses, opaquePorts, isService: false };
}
