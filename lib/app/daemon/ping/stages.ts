/** Tells `ping` whether an edit of a service is still in stages. Does no I/O. */
import type { BlockedAt } from "../../admin/blocked.ts";
import type { Block } from "../../../base/model/blocks.ts";
import { generatorsOf } from "../../../base/model/generated_names.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Delivered } from "./destination.ts";

export function isInStages({ service, rules }: Delivered, blocked: readonly BlockedAt[]): boolean {
  const own = rules.filter(({ spec }) =>
    service.hosts.some((host) => spec.host === host || spec.hosts?.includes(host))
  );
  const concerns = ({ kind, name }: Block): boolean => {
    if (own.some((rule) => rule.kind === kind && rule.name === name)) return true;
    if (namespaceOf(name) !== service.namespace) return false;
    // A block has no labels, so any workload of the namespace may be one that is selected.
    if (kind === WORKLOAD_ENTRY) return service.workloadSelector !== undefined;
    return generatorsOf(kind, name.slice(service.namespace.length + 1)).includes(service.name);
  };
  return blocked.some(({ blocks }) =>
    blocks.listed.some((block) => block.code === "staged" && concerns(block))
  );
}
