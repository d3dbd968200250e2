/** Orders the requests of a plan. Does no I/O. */
import { isOfRegistry } from "../../snapshot/instances.ts";
import type { ClusterChange } from "./blocked_objects.ts";
import type { Change } from "./retries.ts";

export interface PhasedStep extends Change, ClusterChange {
  /** Set if the write is only tested, because other writes must not precede its rejection. */
  readonly isDryRun?: boolean;
  /** Set for a generated WorkloadEntry: the name of its ServiceEntry. */
  readonly parent?: string;
}

export const ROUTE_KIND = "VirtualService";

/** Each phase ends before the next begins, so that no object ever refers to one that is missing. */
const PHASES = [
  // An entry that selects them must not be empty for a moment.
  "writeWorkloads",
  // A write that would be rejected must be known before those that depend on it are made.
  "dryRuns",
  "writeOthers",
  // See {@link createsFurtherPort}.
  "createFurtherPorts",
  // Routes refer to hosts and subsets, so they come after them, and go before them.
  "writeRoutes",
  "deleteRoutes",
  "deleteOthers",
  "deleteWorkloads",
] as const;

export function firstPhase<Step extends PhasedStep>(steps: readonly Step[]): Step[] {
  const first = steps.reduce((lowest, step) => Math.min(lowest, positionOf(step)), Infinity);
  // Updates come first, so that a backlog of creates does not delay an edit.
  const { create = [], other = [] } = Object.groupBy(
    steps.filter((step) => positionOf(step) === first),
    ({ verb }) => verb === "create" ? verb : "other",
  );
  return [...other, ...create];
}

export function positionOf(step: PhasedStep): number {
  return PHASES.indexOf(phaseOf(step));
}

function phaseOf(step: PhasedStep): typeof PHASES[number] {
  const { kind, verb, isDryRun, parent } = step;
  if (parent !== undefined) return verb === "delete" ? "deleteWorkloads" : "writeWorkloads";
  if (isDryRun) return "dryRuns";
  if (verb === "delete") return kind === ROUTE_KIND ? "deleteRoutes" : "deleteOthers";
  if (createsFurtherPort(step)) return "createFurtherPorts";
  return kind === ROUTE_KIND ? "writeRoutes" : "writeOthers";
}

/**
 * Whether a step creates a second entry for a registry's host. Ambient mode keeps only the oldest,
 * by whole seconds, which must be that of the main port.
 */
export function createsFurtherPort({ verb, name, resource, isDryRun }: PhasedStep): boolean {
  return verb === "create" && !isDryRun && /\.\d+$/.test(name) && isOfRegistry(resource!);
}
