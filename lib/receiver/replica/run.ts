/** Runs a replica in place of the Kubernetes sink's single owner. */
import { errorMessage } from "../../base/error_message.ts";
import type { KubernetesSinkSettings } from "../../model/settings.ts";
import type { SinkContext } from "../../plugin/sink.ts";
import { runConnected } from "../../sinks/kubernetes/run.ts";
import { runReplica } from "./replica.ts";

/** Implements `Sink.run`. */
export async function run(
  config: KubernetesSinkSettings,
  context: SinkContext,
  signal: AbortSignal,
): Promise<void> {
  try {
    await runConnected(config, context, signal, runReplica);
  } catch (error) {
    if (!signal.aborted) context.inbound.failed(errorMessage(error));
    throw error;
  }
}
