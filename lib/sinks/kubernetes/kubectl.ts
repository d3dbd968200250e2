/** Points the kubectl commands that messages suggest at the sink's cluster. */
import { shellWords } from "../../base/shell.ts";
import { expandFile } from "../../config/settings/expand_files.ts";
import type { KubernetesSettings } from "../../model/settings.ts";

/** Returns the start of a kubectl command. `folder` is the base of relative paths. */
export function kubectlFor({ kubeconfig, context }: KubernetesSettings, folder: string): string {
  const file = kubeconfig === undefined ? undefined : expandFile(kubeconfig, { folder });
  return shellWords([
    "kubectl",
    ...(file?.ok ? ["--kubeconfig", file.path] : []),
    ...(context === undefined ? [] : ["--context", context]),
  ]);
}
