/** Finds Kubernetes sinks that would prune each other's objects. */
import { kubernetesSinks } from "../../../base/model/kubernetes_sinks.ts";
import type { KubernetesSettings, Settings } from "../../../base/model/settings.ts";
import { type Problem, problem } from "../problem.ts";
import { expandFile, type ExpandOptions } from "../settings/expand_files.ts";

/** Rejects each sink that shares a cluster, an owner and a namespace with an earlier one. */
export function checkSharedOwners(settings: Settings, options: ExpandOptions): Problem[] {
  const ownerOf = ({ owner = settings.instance }: KubernetesSettings) => owner;
  const groups = Map.groupBy(kubernetesSinks(settings), ({ kubernetes }) => {
    const { kubeconfig, context } = kubernetes;
    const file = kubeconfig === undefined ? undefined : expandFile(kubeconfig, options);
    return JSON.stringify([file?.ok ? file.path : kubeconfig, context, ownerOf(kubernetes)]);
  });
  return [...groups.values()].flatMap((group) =>
    group.flatMap((sink, index) => {
      const first = group.slice(0, index).find((one) => overlap(one.kubernetes, sink.kubernetes));
      if (first === undefined) return [];
      const message = `the sinks ${first.name} and ${sink.name} write to the same cluster as ` +
        `the owner ${ownerOf(sink.kubernetes)}, so each would delete the other's objects`;
      const hint = "set a different `owner` for one of them, or `namespaces` that do not overlap";
      return [problem("config/duplicate", ["sinks", settings.sinks.indexOf(sink)], message, hint)];
    })
  );
}

function overlap(
  { namespaces: a }: KubernetesSettings,
  { namespaces: b }: KubernetesSettings,
): boolean {
  return a === undefined || b === undefined || !new Set(a).isDisjointFrom(new Set(b));
}
