/** Tells `ping` whether a blocked or held object belongs to a service. Does no I/O. */
import type { ObjectName } from "../../../base/model/blocks.ts";
import { generatorsOf } from "../../../base/model/generated_names.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { SELECTOR_KEY } from "../../../kubernetes/sink/live/spec_summary.ts";
import type { Delivered } from "./destination.ts";

export function belongsTo(delivered: Delivered, { kind, name }: ObjectName): boolean {
  const { service, rules, declaredAs = [] } = delivered;
  const { spec } = rules.find((rule) => rule.kind === kind && rule.name === name) ?? {};
  if (service.hosts.some((host) => spec?.host === host || spec?.hosts?.includes(host))) return true;
  const namespace = namespaceOf(name);
  if (kind === WORKLOAD_ENTRY) {
    // A block has no labels, so any workload of the namespace may be one that is selected. Generated
    // workloads are blocked under the name of their entry.
    const { workloadSelector } = service;
    const selectsAny = workloadSelector !== undefined && !(SELECTOR_KEY in workloadSelector);
    return selectsAny && namespace === service.namespace;
  }
  const keys = [`${service.namespace}/${service.name}`, ...declaredAs];
  return generatorsOf(kind, name.slice(namespace.length + 1))
    .some((generator) => keys.includes(`${namespace}/${generator}`));
}
