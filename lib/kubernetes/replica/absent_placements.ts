/**
 * A new `failoverPriority` waits until the DNS endpoints of its host have no localities, on which
 * istiod could crash. A connected site's replica removes that site's localities. This removes the
 * localities of the disconnected sites of a shared host, which would otherwise keep the rule
 * waiting.
 */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { Finding } from "../../base/model/finding.ts";
import { shortHostDomain } from "../../base/model/full_host.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { endpointOf, expectsPriorities, isDnsEntry } from "../sink/live/dns_endpoints.ts";
import { type LiveObject, ownerNameOf } from "../sink/live/objects.ts";
import { Writer } from "../sink/write/writer.ts";
import type { ReplicaContext } from "./delivery.ts";
import { workloadsOf } from "./sharing/members.ts";
import type { SharedEntry } from "./sharing/withdrawal.ts";
import { isPlaced, PLACEMENT_LABELS } from "../../core/safety/dns_placement.ts";

const WITHOUT_PLACEMENT = {
  spec: {
    locality: null,
    network: null,
    labels: Object.fromEntries(PLACEMENT_LABELS.map((key) => [key, null])),
  },
};

export class AbsentPlacements {
  readonly #context: ReplicaContext;

  constructor(context: ReplicaContext) {
    this.#context = context;
  }

  /** Resolves with the findings of the writes that failed. */
  async remove(entries: readonly SharedEntry[]): Promise<Finding[]> {
    const { cluster, directory, settings } = this.#context;
    const domain = shortHostDomain(settings().defaults);
    const failures: Finding[] = [];
    for (const entry of entries) {
      const { name, hosts } = entry.live;
      const absent = [...this.#placedBySite(entry)]
        .filter(([site]) => directory.siteFacts(site)?.isConnected === false);
      if (absent.length === 0) continue;
      await cluster.watch({ kind: "DestinationRule", namespace: namespaceOf(name) });
      if (!hosts.some((host) => expectsPriorities(cluster.objects, host, domain))) continue;
      for (const [site, workloads] of absent) failures.push(...await this.#write(site, workloads));
    }
    return failures;
  }

  async #write(site: string, workloads: readonly LiveObject[]): Promise<Finding[]> {
    const { cluster, log } = this.#context;
    const writer = new Writer(cluster, site, cluster.signal, undefined);
    const failures: Finding[] = [];
    let count = 0;
    for (const live of workloads) {
      const result = await writer.update(live, WITHOUT_PLACEMENT);
      if (result === "updated") count++;
      else if (result !== undefined) failures.push(result.problem);
    }
    const action =
      "removed the localities of a disconnected site's DNS endpoints for failoverPriority";
    if (count > 0) log.info(action, { source: site, count });
    return failures;
  }

  readonly #placedBySite = cachedByIdentity(({ live }: SharedEntry): Map<string, LiveObject[]> => {
    const all = isDnsEntry(live) ? [...workloadsOf(this.#context.cluster.objects, live)] : [];
    return Map.groupBy(all.filter((one) => isPlaced(endpointOf(one))), (one) => ownerNameOf(one)!);
  });
}
