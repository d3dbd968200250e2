/**
 * The owner of a shared host removes the endpoints of a disconnected member whose calls have lost
 * their TLS, as when someone's wildcard rule goes. This does so while the owner is disconnected too.
 */
import { ROOT_NAMESPACE } from "../../base/model/audience.ts";
import type { Finding } from "../../base/model/finding.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { RULE } from "../../core/safety/resolve/host_changes.ts";
import { ownerNameOf } from "../sink/live/objects.ts";
import { Writer } from "../sink/write/writer.ts";
import type { ReplicaContext } from "./delivery.ts";
import { exposedWorkloadsIn } from "./sharing/shared_tls.ts";
import type { SharedEntry } from "./sharing/withdrawal.ts";

/** Resolves with the findings of the deletions that failed. */
export async function removeExposedMembers(
  entries: readonly SharedEntry[],
  { cluster, directory, leases, log }: ReplicaContext,
): Promise<Finding[]> {
  const failures: Finding[] = [];
  for (const { live } of entries) {
    if (directory.siteFacts(ownerNameOf(live)!)?.isConnected !== false) continue;
    const find = () => exposedWorkloadsIn({ ...live, live }, cluster.objects, directory);
    if (find().length === 0) continue;
    // A replica without sources has not read the rules yet.
    if (await cluster.watch({ kind: RULE, namespace: namespaceOf(live.name) })) continue;
    await cluster.watch({ kind: RULE, namespace: ROOT_NAMESPACE });
    for (const [site, workloads] of Map.groupBy(find(), (one) => ownerNameOf(one)!)) {
      // The watch of the Leases may lag behind a site that has returned without TLS.
      if (await leases.isHeld(site, cluster.signal)) continue;
      const writer = new Writer(cluster, site, cluster.signal, undefined);
      let count = 0;
      for (const workload of workloads) {
        const result = await writer.delete(workload);
        if (result === "deleted") count++;
        else if (typeof result === "object") failures.push(result.problem);
      }
      const action =
        "removed the endpoints of a disconnected site, whose calls have lost their TLS";
      if (count > 0) log.warn(action, { source: site, count });
    }
  }
  return failures;
}
