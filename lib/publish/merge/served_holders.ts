/** Keeps an index of the union's ServiceEntries, from its first use. */
import { Holders } from "../../snapshot/grants/holders.ts";
import type { Union } from "./union.ts";
import { Collection } from "../../snapshot/collection.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../model/kind.ts";
import type { ExistingHosts } from "../../snapshot/grants/rights.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { claimsOfResource } from "../../snapshot/grants/claims.ts";
import { LOCAL_PART } from "../source_states.ts";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

export class ServedHolders {
  #holders = new Holders();
  #indexed = EMPTY;
  #domain = "";

  existingHostsOf(source: string, union: Union | undefined, domain: string): ExistingHosts {
    if (domain !== this.#domain) {
      this.#holders = new Holders();
      this.#indexed = EMPTY;
      this.#domain = domain;
    }
    const holders = this.#holders;
    const entries = union?.collections.get(SERVICE_ENTRY) ?? EMPTY;
    const { changed, removed } = entries.diff(this.#indexed);
    this.#indexed = entries;
    for (const name of removed) holders.set(name, undefined);
    for (const resource of changed) {
      const { name, namespace, hosts, addresses } = claimsOfResource(
        SERVICE_ENTRY,
        resource,
        domain,
      );
      holders.set(name, { name, namespace, hosts, addresses, isService: false });
    }
    return {
      holders,
      domain,
      isLocal: ({ name }) => union?.owner(SERVICE_ENTRY, name) === LOCAL_PART,
      ownerOf: ({ name }) => union?.owner(SERVICE_ENTRY, name) === source ? "self" : "source",
    };
  }
}
