/**
 * Suppose that an edit adds the subset `green` and a route to it, and the subset is blocked. The
 * route must then wait too, or requests would fail. For one such subset (a need), this file chooses
 * the remedy that delays the least: a further change waits, or a removed endpoint stays.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { type DecodedChange, type HostChanges, ROUTE, RULE } from "./host_changes.ts";
import {
  endpointsOf,
  type Labelled,
  type Need,
  routedSubsets,
  subsetLabels,
  type TrafficObject,
  unmetNeeds,
} from "./needs.ts";

export interface RepairOptions<Own> {
  readonly isWaiting: (change: Own) => boolean;
  /** Whether this is an entry that waits, and has not been asked to meet the need yet. */
  readonly mayRetain: (change: Own) => boolean;
  /** A backend that has left its registry is gone, so its removal never waits for a route. */
  readonly isOfRegistry: (change: Own) => boolean;
}

/** Has neither field if nothing can meet the need. */
export interface Repair<Own> {
  /** The further changes that must wait. */
  readonly wait?: readonly Own[];
  /** The entries that must keep or get an endpoint for the subset. */
  readonly retain?: readonly Own[];
}

/** Returns what else must wait or stay so that the subset of `need` exists, and has an endpoint. */
export function findRepair<Own>(
  need: Need,
  { changes, unchanged }: HostChanges<Own>,
  { isWaiting, mayRetain, isOfRegistry }: RepairOptions<Own>,
): Repair<Own> {
  const passing = (test: (one: DecodedChange<Own>) => boolean): Own[] =>
    changes.filter((one) => !isWaiting(one.change) && test(one)).map(({ change }) => change);
  const served = [...unchanged, ...changes.flatMap(({ served }) => served ?? [])];

  // A subset gets no traffic before it works.
  const routes = passing(({ served, wanted }) => routesTo(wanted, need) && !routesTo(served, need));
  if (routes.length > 0 && !worksIn(served, need)) return { wait: routes };

  const rules = passing((one) => redefines(one, need));
  if (rules.length > 0) return { wait: rules };

  const entries = changes.map(({ change }) => change).filter(mayRetain);
  if (need.lacks === "endpoint" && entries.length > 0) return { retain: entries };

  const workloads = served.filter(({ kind }) => kind === WORKLOAD_ENTRY);
  const wanted = changes.filter(({ change }) => !isWaiting(change)).flatMap((one) =>
    one.wanted ?? []
  );
  const selectors = new Set([...unchanged, ...wanted].map(selectorOf));
  const removals = passing((one) =>
    endpointsAtRisk(one, workloads, selectors).some((endpoint) =>
      hasLabels(endpoint, need.labels)
    ) &&
    need.lacks === "endpoint" && !isOfRegistry(one.change)
  );
  // An endpoint that only changes its labels can serve the subset, so the removed ones need not stay.
  const edited = new Set(passing((one) => one.wanted?.kind === WORKLOAD_ENTRY));
  const edits = removals.filter((change) => edited.has(change));
  if (edits.length > 0) return { wait: edits };
  return { wait: removals.length > 0 ? removals : routes };
}

function routesTo(object: TrafficObject | undefined, { host, subset }: Need): boolean {
  if (object?.kind !== ROUTE) return false;
  return routedSubsets(object.spec).some((one) => one.host === host && one.subset === subset);
}

/** Whether the subset gets traffic from these objects, and has an endpoint. */
function worksIn(objects: readonly TrafficObject[], need: Need): boolean {
  if (!objects.some((one) => routesTo(one, need))) return false;
  return !unmetNeeds(objects).some((one) => one.host === need.host && one.subset === need.subset);
}

/** Whether a change of a rule removes the subset, or gives it the labels that no endpoint has. */
function redefines({ served, wanted }: DecodedChange<unknown>, need: Need): boolean {
  const before = definitionIn(served, need);
  const after = definitionIn(wanted, need);
  if (need.lacks === "definition") return before !== undefined;
  return after !== before && after === canonicalJson(need.labels);
}

function definitionIn(rule: TrafficObject | undefined, { host, subset }: Need): string | undefined {
  if (rule?.kind !== RULE || rule.spec.host?.toLowerCase() !== host) return undefined;
  const labels = subsetLabels(rule.spec, subset);
  return labels && canonicalJson(labels);
}

/** Returns the served endpoints that a change can take from a host that keeps these `selectors`. */
function endpointsAtRisk(
  { served }: DecodedChange<unknown>,
  workloads: readonly TrafficObject[],
  selectors: ReadonlySet<string | undefined>,
): readonly Labelled[] {
  if (served?.kind === WORKLOAD_ENTRY) return [served.spec];
  if (served?.kind !== SERVICE_ENTRY) return [];
  const selector = selectorOf(served);
  return selector !== undefined && selectors.has(selector) ? [] : endpointsOf(served, workloads);
}

function selectorOf({ kind, name, spec: { workloadSelector } }: TrafficObject): string | undefined {
  if (kind !== SERVICE_ENTRY || workloadSelector === undefined) return undefined;
  return `${namespaceOf(name)} ${canonicalJson(workloadSelector)}`;
}
