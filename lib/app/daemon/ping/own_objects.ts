/** Tells `ping` whether a blocked or held object belongs to a service. Does no I/O. */
import type { ObjectName } from "../../../base/model/blocks.ts";
import { generatorsOf } from "../../../base/model/generated_names.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { SELECTOR_KEY } from "../../../kubernetes/sink/live/spec_summary.ts";
import type { Delivered } from "./destination.ts";

export function belongsTo({ service, rules }: Delivered, { kind, name }: ObjectName): boolean {
  const { spec } = rules.find((rule) => rule.kind === kind && rule.name === name) ?? {};
  if (service.hosts.some((host) => spec?.host === host || spec?.hosts?.includes(host))) return true;
  if (namespaceOf(name) !== service.namespace) return false;
  if (kind === WORKLOAD_ENTRY) {
    // A block has no labels, so any workload of the namespace may be one that is selected. Generated
    // workloads are blocked under the name of their entry.
    const { workloadSelector } = service;
    return workloadSelector !== undefined && !(SELECTOR_KEY in workloadSelector);
  }
  return generatorsOf(kind, name.slice(service.namespace.length + 1)).includes(service.name);
}
