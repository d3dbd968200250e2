/** Finds the Kubernetes sinks of a configuration. */
import type { KubernetesSinkSettings, Settings } from "./settings.ts";

export function kubernetesSinks({ sinks }: Pick<Settings, "sinks">): KubernetesSinkSettings[] {
  return sinks.filter((sink): sink is KubernetesSinkSettings => sink.kind === "kubernetes");
}

/**
 * Returns the sink that makes this process a receiver replica, if any. A replica knows only the
 * sources that are connected to it, and the cluster holds the state of all others.
 */
export function replicaSink(
  settings: Pick<Settings, "sinks" | "receive">,
): KubernetesSinkSettings | undefined {
  if (settings.receive === undefined) return undefined;
  return kubernetesSinks(settings).find(({ kubernetes }) => kubernetes.replicated !== false);
}
