/** Keeps an index of a cluster's Services and ServiceEntries, from its first use. */
import { Holders } from "../../snapshot/grants/holders.ts";
import { parseRange } from "../../snapshot/grants/ranges.ts";
import { SERVICE } from "./api/resources.ts";
import type { Cluster } from "./cluster.ts";
import type { ExistingHosts } from "../../snapshot/grants/rights.ts";
import { isGone, ownerLabel } from "./objects.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { keyOf, type ObjectName } from "../../model/blocks.ts";
import { namespaceOf } from "../../model/resource.ts";
import { canonicalHost, SERVICE_DOMAIN } from "../../snapshot/grants/hosts.ts";

interface Index {
  readonly holders: Holders;
  readonly domain: string;
  readonly subscription: Disposable;
}

const indexes = new WeakMap<Cluster, Index>();

export function existingHostsIn(cluster: Cluster, owner: string, domain: string): ExistingHosts {
  let index = indexes.get(cluster);
  if (index?.domain !== domain) {
    index?.subscription[Symbol.dispose]();
    index = follow(cluster, domain);
    indexes.set(cluster, index);
  }
  const label = ownerLabel(owner);
  return {
    holders: index.holders,
    domain,
    ownerOf({ name, isService }) {
      const found = isService ? undefined : cluster.objects.get(SERVICE_ENTRY, name)?.owner;
      if (found === undefined) return "none";
      return found === label ? "self" : "source";
    },
  };
}

function follow(cluster: Cluster, domain: string): Index {
  const { objects } = cluster;
  const holders = new Holders();
  const update = ({ kind, name }: ObjectName) => {
    const isService = kind === SERVICE;
    if (!isService && kind !== SERVICE_ENTRY) return;
    const live = objects.get(kind, name);
    if (live === undefined || isGone(live)) return holders.set(keyOf({ kind, name }), undefined);
    const namespace = namespaceOf(name);
    const hosts = isService
      ? [`${name.slice(namespace.length + 1)}.${namespace}.${SERVICE_DOMAIN}`]
      : live.hosts.map((host) => canonicalHost(host, domain));
    const addresses = (live.addresses ?? []).flatMap((text) => parseRange(text) ?? []);
    holders.set(keyOf(live), { name, namespace, hosts, addresses, isService });
  };
  for (const kind of [SERVICE, SERVICE_ENTRY]) objects.ofKind(kind).forEach(update);
  return { holders, domain, subscription: cluster.subscribe(update) };
}
