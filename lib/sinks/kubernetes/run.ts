/** Connects the Kubernetes sink to its cluster, and runs it as a single owner or as a replica. */
import { canonicalJson } from "../../base/canonical_json.ts";
import { errorMessage } from "../../base/error_message.ts";
import { replicaSink } from "../../model/kubernetes_sinks.ts";
import type { KubernetesSinkSettings } from "../../model/settings.ts";
import type { SinkContext } from "../../plugin/sink.ts";
import { ApiClient } from "./api/client.ts";
import { readAccess } from "./api/kubeconfig.ts";
import { Cluster } from "./cluster.ts";
import { runReplica } from "./replica/replica.ts";
import { runSingleOwner } from "./single_owner.ts";
import { warningLog } from "./api/warnings.ts";

/** Implements `Sink.run`. */
export async function run(
  config: KubernetesSinkSettings,
  context: SinkContext,
  signal: AbortSignal,
): Promise<void> {
  const { clock, folder, inbound } = context;
  const isReplica = replicaSink(context.settings())?.name === config.name;
  try {
    const access = await readAccess(config.kubernetes, folder);
    using client = new ApiClient(
      access,
      clock,
      warningLog(context.log.with({ sink: config.name })),
    );
    using cluster = new Cluster(client, config.kubernetes.namespaces, clock, signal);
    cluster.repeat(async () => {
      // An unreadable file may be in the middle of a write. The current credentials still work.
      const latest = await readAccess(config.kubernetes, folder).catch(() => client.access);
      if (canonicalJson(latest) !== canonicalJson(client.access)) {
        throw new Error("the kubeconfig has changed; connecting again");
      }
    });
    await (isReplica ? runReplica : runSingleOwner)(config, context, cluster);
  } catch (error) {
    if (isReplica && !signal.aborted) inbound.failed(errorMessage(error));
    throw error;
  }
}
