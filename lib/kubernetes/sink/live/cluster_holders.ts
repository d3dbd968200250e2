/**
 * To check a source's grants, the sink must know who else has a host or an address. This indexes
 * the cluster's Services and ServiceEntries by both. The index is built on the first lookup.
 */
import { compact } from "../../../base/util/compact.ts";
import { intern } from "../../../base/util/intern.ts";
import { type Holder, Holders, keysOfHolder } from "../../../sources/grants/holders.ts";
import { parseRange, type Range } from "../../../sources/grants/ranges.ts";
import { SERVICE } from "../../api/resources.ts";
import type { ExistingHosts } from "../../../sources/grants/rights.ts";
import { isGone, type LiveObject, ownerLabel } from "./objects.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { canonicalHost, SERVICE_DOMAIN } from "../../../sources/grants/hosts.ts";
import type { ObjectIndex } from "./object_index.ts";

const HOLDING_KINDS: readonly string[] = [SERVICE, SERVICE_ENTRY];

export class ClusterHolders {
  readonly #objects: ObjectIndex;
  #holders = new Holders();
  /** Undefined until the first use. */
  #domain: string | undefined;

  constructor(objects: ObjectIndex) {
    this.#objects = objects;
  }

  /** Returns the lookups for checking an owner's grants. Each adds its key to `reads`. */
  existingHostsFor(owner: string, domain: string, reads: Set<string>): ExistingHosts {
    if (domain !== this.#domain) this.#rebuild(domain);
    const label = ownerLabel(owner);
    return {
      holders: this.#holders.queries(reads),
      domain,
      // A new owner is a change of the entry, so the keys that have found it cover this lookup.
      ownerOf: ({ name, isService }) => {
        const found = isService ? undefined : this.#objects.get(SERVICE_ENTRY, name)?.owner;
        if (found === undefined) return "none";
        return found === label ? "self" : "source";
      },
    };
  }

  /** Records no key in a plan's reads, because a later Service would not remove an endpoint. */
  isClusterIp(address: Range): boolean {
    return this.#holders.queries(new Set()).ofRange(address).some(({ isService }) => isService);
  }

  /** Takes the old or new state of a changed object. Returns the keys that find that state. */
  changed(live: LiveObject): string[] {
    const domain = this.#domain;
    if (domain === undefined || !HOLDING_KINDS.includes(live.kind)) return [];
    this.#update(live, domain);
    return [...keysOfHolder(holderOf(live, domain))];
  }

  #rebuild(domain: string): void {
    this.#domain = domain;
    this.#holders = new Holders();
    for (const kind of HOLDING_KINDS) {
      for (const live of this.#objects.ofKind(kind)) this.#update(live, domain);
    }
  }

  #update(object: ObjectName, domain: string): void {
    const live = this.#objects.get(object.kind, object.name);
    const isPresent = live !== undefined && !isGone(live);
    this.#holders.set(keyOf(object), isPresent ? holderOf(live, domain) : undefined);
  }
}

function holderOf(live: LiveObject, domain: string): Holder {
  const { kind, name, opaquePorts } = live;
  const isService = kind === SERVICE;
  const namespace = intern(namespaceOf(name));
  const hosts = isService
    ? [`${name.slice(namespace.length + 1)}.${namespace}.${SERVICE_DOMAIN}`]
    : live.hosts.map((host) => canonicalHost(host, domain));
  const addresses = (live.addresses ?? []).flatMap((text) => parseRange(text) ?? []);
  return { name, namespace, hosts, addresses: compact(addresses), opaquePorts, isService };
}
