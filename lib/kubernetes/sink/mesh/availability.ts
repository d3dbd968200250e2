/** Tells from its Deployments whether istiod runs. No I/O. */
import { namespaceOf } from "../../../base/model/resource.ts";
import { type CheckStep, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { Mesh } from "./settings.ts";

/** It is only a warning, because proxies keep the configuration that they have. */
export function availabilitySteps({ istiodPods }: Mesh): CheckStep[] {
  const isAnyAvailable = istiodPods.values().some(({ available }) => available > 0);
  // An upgrade by revisions may leave the old one scaled to zero.
  const down = [...istiodPods].filter(([, { wanted, available }]) =>
    available === 0 && (wanted > 0 || !isAnyAvailable)
  );
  return down.map(([deployment]) => {
    const namespace = namespaceOf(deployment);
    const name = deployment.slice(namespace.length + 1);
    return warning(
      "mesh",
      `istiod's Deployment ${deployment} has no available pod, so its proxies get no edits, and ` +
        "new pods get no configuration",
      `find out why, and start it: kubectl --namespace ${namespace} describe deployment ${name}`,
    );
  });
}
