/** Finds the kubeconfig that kubectl uses without flags. */
import { join } from "node:path";
import { type Environment, processEnvironment } from "../../../core/config/settings/expand.ts";
import { hasKubeconfig } from "../../../kubernetes/api/kubeconfig.ts";

/** Returns a path or a list of paths, or undefined if none of the files exists. */
export function defaultKubeconfig(
  environment: Environment = processEnvironment,
): string | undefined {
  const listed = environment("KUBECONFIG");
  if (listed) return hasKubeconfig(listed) ? listed : undefined;
  const homes = Deno.build.os === "windows" ? ["HOME", "USERPROFILE"] : ["HOME"];
  return homes.flatMap((name) => environment(name) || [])
    .map((home) => join(home, ".kube", "config"))
    .find(hasKubeconfig);
}

/** Whether a command without flags has a cluster: that of a kubeconfig, or of its own pod. */
export function hasDefaultCluster(): boolean {
  return defaultKubeconfig() !== undefined ||
    Boolean(processEnvironment("KUBERNETES_SERVICE_HOST"));
}

/** Says why {@link defaultKubeconfig} found nothing. */
export function describeNoKubeconfig(): string {
  const listed = processEnvironment("KUBECONFIG");
  return listed
    ? `no file in KUBECONFIG exists (${listed})`
    : "KUBECONFIG is not set and ~/.kube/config does not exist";
}
