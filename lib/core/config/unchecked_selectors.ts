/** Finds health checks of services whose selector matches nothing that can be checked. */
import { LabelledItems } from "../../base/util/indexes/label_indexes.ts";
import type { ServiceFinding } from "../../base/model/conversion.ts";
import { namespaceOf } from "../../base/model/resource.ts";
import { readWorkloadLabels } from "../../base/wire/entry_head.ts";
import type { FileChoice } from "./conflicts.ts";
import { warning } from "./problem.ts";
import type { ServiceSummary } from "./services/loaded_service.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";

const NO_WORKLOADS = warning(
  "pinnace/health-check",
  ["workloadSelector"],
  "the health check has no effect: `workloadSelector` matches no WorkloadEntry in the local files",
  "add the WorkloadEntries, or write `healthCheck: false`; pods and remote entries are not checked",
);

const labelsOf = cachedByIdentity((bytes: Uint8Array) =>
  Object.fromEntries(readWorkloadLabels(bytes))
);

export function checkSelectedWorkloads(
  services: readonly ServiceSummary[],
  choices: readonly FileChoice[],
): ServiceFinding[] {
  const findings: ServiceFinding[] = [];
  let workloads: LabelledItems | undefined;
  services.forEach(({ namespace, workloadSelector, healthCheck }, service) => {
    if (workloadSelector === undefined || healthCheck === undefined) return;
    workloads ??= indexWorkloads(choices);
    if (workloads.hasAny(namespace, workloadSelector)) return;
    findings.push({ service, finding: NO_WORKLOADS });
  });
  return findings;
}

function indexWorkloads(choices: readonly FileChoice[]): LabelledItems {
  const workloads = new LabelledItems();
  for (const { content } of choices) {
    for (const { value: { kind, name, resource } } of content.manifests) {
      if (kind !== "WorkloadEntry") continue;
      workloads.add(name, namespaceOf(name), labelsOf(resource.bytes));
    }
  }
  return workloads;
}
