/** Connects the Kubernetes sink to its cluster. */
import { serviceRangesOf } from "./live/service_ranges.ts";
import { needsServiceRanges } from "../../sources/grants/mesh_network.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import type { KubernetesSinkSettings } from "../../base/model/settings.ts";
import type { SinkContext } from "../../core/plugin/sink.ts";
import { ApiClient } from "../api/client.ts";
import { readAccess } from "../api/kubeconfig.ts";
import { Cluster } from "./live/cluster.ts";
import { runSingleOwner } from "./single_owner.ts";
import { warningLog } from "../api/warnings.ts";
import { OutageError } from "../api/errors.ts";
import { Outages } from "./live/recovery.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";

const outagesOf = cachedByIdentity((_: SinkContext): Outages => new Outages());

const BUFFERED = "a watch got no answer, so Pinnace now uses short watches and may notice " +
  "changes late; if a proxy is in front of the API server, turn off its response buffering " +
  "(in nginx, `proxy_buffering off`)";

/** Implements `Sink.run` for a single owner. */
export function run(
  config: KubernetesSinkSettings,
  context: SinkContext,
  signal: AbortSignal,
): Promise<void> {
  return runConnected(config, context, signal, runSingleOwner);
}

/** Keeps the connection to the cluster open while `work` runs. */
export async function runConnected(
  config: KubernetesSinkSettings,
  context: SinkContext,
  signal: AbortSignal,
  work: (config: KubernetesSinkSettings, context: SinkContext, cluster: Cluster) => Promise<void>,
): Promise<void> {
  const { clock, folder } = context;
  const access = await readAccess(config.kubernetes, folder);
  const log = context.log.with({ sink: config.name });
  using client = new ApiClient(access, clock, warningLog(log));
  using cluster = new Cluster(client, config.kubernetes.namespaces, clock, signal);
  cluster.resources.onBuffered = () => log.warn(BUFFERED, { server: access.server });
  cluster.repeat(async () => {
    // An unreadable file may be in the middle of a write. The current credentials still work.
    const latest = await readAccess(config.kubernetes, folder).catch(() => client.access);
    if (canonicalJson(latest) !== canonicalJson(client.access)) {
      throw new Error("the kubeconfig has changed; connecting again");
    }
  });
  const serviceRanges = serviceRangesOf(cluster);
  serviceRanges.onChange = (ranges) => context.onServiceRanges(config.name, ranges);
  const outages = outagesOf(context);
  cluster.recovery = outages.connecting(clock.now());
  try {
    if (needsServiceRanges(context.settings())) await serviceRanges.follow();
    await work(config, context, cluster);
  } catch (error) {
    const isDown = error instanceof OutageError && error.outage.step !== "authentication";
    if (isDown) outages.failed(clock.now(), client.hasAnswered);
    throw error;
  }
}
