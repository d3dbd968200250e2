/**
 * The API server cannot select objects by their host, only by their owner label. So a replica tells
 * `ping` from its index which owners have objects for a service. Does no I/O.
 */
import type { Service } from "../../base/model/service.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { coveringHosts } from "../../core/convert/analysis/visibility_index.ts";
import { WORKLOAD_ENTRY } from "../../core/snapshot/instances.ts";
import type { ServiceWriters } from "../../sources/receiver/backend.ts";
import type { Cluster } from "../sink/live/cluster.ts";
import { ruledHostKey, splitKey, workloadsKey } from "../sink/live/index_keys.ts";
import { SELECTOR_KEY } from "../sink/live/spec_summary.ts";

export function writersOf(
  cluster: Pick<Cluster, "objects" | "isWatched">,
  { namespace, hosts, workloadSelector }: Service,
): ServiceWriters {
  const keys = new Map(RULE_KINDS.map((kind) => [kind, ruleKeys(kind, namespace, hosts)]));
  const id = workloadSelector?.[SELECTOR_KEY];
  if (id !== undefined) keys.set(WORKLOAD_ENTRY, [workloadsKey(namespace, id)]);
  const writers: Record<string, string[]> = {};
  for (const [kind, lookups] of keys) {
    if (!cluster.isWatched({ kind, namespace })) continue;
    const found = lookups.flatMap((key) => [...cluster.objects.find(key)]);
    const owners = found.filter((live) => live.kind === kind).flatMap(({ owner }) => owner ?? []);
    writers[kind] = [...new Set(owners)].sort();
  }
  return writers;
}

/** A rule may have a host, its short name or a wildcard for it, or may route to its subsets. */
function ruleKeys(kind: string, namespace: string, hosts: readonly string[]): string[] {
  return hosts.map((host) => host.toLowerCase()).flatMap((host) => {
    const written = [...coveringHosts(host), ...host.split(".", 1)];
    return [...written.map((one) => ruledHostKey(kind, namespace, one)), splitKey(host)];
  });
}
