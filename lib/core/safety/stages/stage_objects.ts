/**
 * Each stage of a route's edit is decided as a layout: plain lists of routes, subsets and
 * endpoints. This file turns the layout back into Istio objects, unless istiod, Envoy or the API
 * server might reject the objects.
 */
import { namespaceOf } from "../../../base/model/resource.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import type { WorkloadEntry } from "../../../base/wire/istio.ts";
import { exceedsTotalWeight, MAX_TOTAL_WEIGHT, totalWeightOf } from "../../snapshot/endpoints.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { type Edit, entryHosts, type EntrySpec, type RuleSpec } from "./edit.ts";
import { encode } from "./encode.ts";
import {
  hasMember,
  type LayoutEndpoint,
  type LayoutRoute,
  selectsAll,
  targetsOf,
  type TrafficLayout,
} from "./layout.ts";
import type { Stage } from "./next_stage.ts";
import { keyOfObject, ROUTE, RULE, type StagedObject } from "./objects.ts";

/** The limit of Istio's CRD for the endpoints of an entry. */
const MAX_ENDPOINTS = 4096;

/** Returns the objects of a stage, unless it is impossible. Unchanged ones keep their identity. */
export function objectsOf(stage: Stage, edit: Edit): StagedObject[] | undefined {
  const entries = entriesOf(stage, edit);
  const rules = rulesOf(stage, edit);
  if (entries === undefined || rules === undefined) return undefined;
  const newRoutes = edit.newRoutes
    .filter((route) => worksIn(route, stage.layout) || !worksIn(route, edit.wanted));
  const routes = [...stage.layout.routes, ...newRoutes].filter((one) => !one.isImplicit)
    .map(({ origin, spec, name }) => encode(ROUTE, origin, spec, { name }));
  const workloads = stage.layout.endpoints.values().flatMap(workloadOf);
  const objects = [...entries, ...workloads, ...rules, ...routes];
  // An edit may give the name of a retained object to one for another host.
  return new Set(objects.map(keyOfObject)).size === objects.length ? objects : undefined;
}

/** A new host may share its endpoints with an old one, whose stages then delay them. */
function worksIn(route: LayoutRoute, layout: TrafficLayout): boolean {
  return targetsOf({ ...layout, routes: [route] })
    .every((target) => selectsAll(target) || hasMember(target, layout.endpoints));
}

function entriesOf(
  { layout, needed, awaitsRoutes }: Stage,
  edit: Edit,
): StagedObject[] | undefined {
  const { before, after, successors, served, wanted } = edit;
  const inline = layout.endpoints.values().flatMap(({ inline, labels }) =>
    inline ? [{ entry: inline.entry, spec: { ...inline.spec, labels } }] : []
  );
  const byEntry = Map.groupBy(inline, ({ entry }) => entry);
  const ending = needed.map(({ host }) => host)
    .filter((host) => served.hosts.has(host) && !wanted.hosts.has(host));
  const wantedNames = new Set(after.entries.map(({ resource }) => resource.name));
  const retained = before.entries.filter((entry) => {
    const { name } = entry.resource;
    const hasEndpoints = byEntry.has(name) && !wantedNames.has(name);
    return !successors.has(entry) &&
      (hasEndpoints || entryHosts(entry).some((host) => ending.includes(host)));
  });
  const declared = new Set(retained.flatMap(entryHosts));
  if (!ending.every((host) => declared.has(host))) return undefined;
  const predecessors = new Map(
    successors.entries().flatMap(([old, all]) => all.map((next) => [next, old])),
  );
  const objects: StagedObject[] = [];
  const due = awaitsRoutes ? after.entries.filter((one) => predecessors.has(one)) : after.entries;
  for (const entry of [...due, ...retained]) {
    const endpoints = byEntry.get(entry.resource.name)?.map(({ spec }) => spec) ?? [];
    const spec = withEndpoints(entry, predecessors.get(entry) ?? entry, endpoints);
    if (spec === undefined) return undefined;
    objects.push(encode(SERVICE_ENTRY, entry, spec));
  }
  return objects;
}

/** Returns undefined if Envoy, istiod or the API server might not accept the result. */
function withEndpoints(
  { spec }: EntrySpec,
  old: EntrySpec,
  listed: readonly WorkloadEntry[],
): EntrySpec["spec"] | undefined {
  const wanted = new Set(spec.endpoints.map(placeOf));
  const isWanted = (one: WorkloadEntry): boolean => wanted.has(placeOf(one));
  if (listed.every(isWanted) && listed.length <= wanted.size) return { ...spec, endpoints: listed };
  const endpoints = withinTotalWeight(listed, isWanted);
  if (endpoints.length > MAX_ENDPOINTS || exceedsTotalWeight(endpoints)) return undefined;
  const resolutions = [spec.resolution, old.spec.resolution];
  if (resolutions.every((one) => one === "STATIC")) return { ...spec, endpoints };
  if (!resolutions.every((one) => one === "STATIC" || one === "DNS")) return undefined;
  // istiod may crash on a DNS entry in further localities than the checks have seen.
  const checked = new Set(spec.resolution === "DNS" ? spec.endpoints.map(localityOf) : []);
  const isSafe = endpoints.map(localityOf).every((one) => one === "" || checked.has(one));
  const isResolvable = endpoints.every(({ address }) => !address.startsWith("unix:"));
  return isSafe && isResolvable ? { ...spec, resolution: "DNS", endpoints } : undefined;
}

/** Scales the retained endpoints into the weight that the wanted ones leave. */
function withinTotalWeight(
  endpoints: readonly WorkloadEntry[],
  isWanted: (endpoint: WorkloadEntry) => boolean,
): readonly WorkloadEntry[] {
  const excess = totalWeightOf(endpoints) - MAX_TOTAL_WEIGHT;
  if (excess <= 0) return endpoints;
  const retained = endpoints.filter((one) => !isWanted(one));
  // Each may be rounded up to 1.
  const factor = 1 - (excess + retained.length) / totalWeightOf(retained);
  return endpoints.map((one) =>
    isWanted(one) ? one : { ...one, weight: Math.max(1, Math.floor(one.weight * factor)) }
  );
}

function placeOf({ labels: _, ...endpoint }: WorkloadEntry): string {
  return canonicalJson(endpoint);
}

/** Returns "" for an endpoint that has neither a locality nor a network. */
function localityOf({ locality, network, labels }: WorkloadEntry): string {
  const topology = Object.entries(labels)
    .filter(([key]) => /^istio-locality$|^topology\.istio\.io\//.test(key));
  return locality || network || topology.length > 0
    ? canonicalJson([locality, network, topology.sort()])
    : "";
}

function rulesOf({ layout }: Stage, { before, after }: Edit): StagedObject[] | undefined {
  const byRule = Map.groupBy(layout.subsets, ({ rule }) => rule);
  const rules = new Map(after.rules.map((rule) => [rule.resource.name, rule]));
  const retained = before.rules
    .filter(({ resource: { name } }) => byRule.has(name) && !rules.has(name));
  for (const rule of retained) rules.set(rule.resource.name, rule);
  const isPlaced = layout.subsets
    .every(({ rule, host }) => rules.get(rule)?.spec.host.toLowerCase() === host);
  if (!isPlaced) return undefined;
  return Array.from(rules, ([name, rule]) => {
    const subsets = byRule.get(name)?.map(({ spec }) => spec) ?? [];
    const exportTo = exportToBeside(retained, rule, before.rules);
    return encode(RULE, rule, { ...rule.spec, subsets, exportTo });
  });
}

/**
 * Istio merges only rules with the same `exportTo`. A rule that took it from a generated one
 * therefore keeps it while a stage retains that one, whose subsets it would otherwise hide.
 */
function exportToBeside(
  retained: readonly RuleSpec[],
  { resource: { name }, spec: { host, exportTo } }: RuleSpec,
  served: readonly RuleSpec[],
): readonly string[] {
  if (retained.length === 0 || exportTo.length > 0) return exportTo;
  const old = served.find(({ resource }) => resource.name === name)?.spec.exportTo ?? [];
  const isMerged = retained.some(({ resource, spec }) =>
    namespaceOf(resource.name) === namespaceOf(name) && spec.host === host &&
    spec.exportTo.join() === old.join()
  );
  return isMerged ? old : exportTo;
}

function workloadOf({ workload, labels }: LayoutEndpoint): StagedObject[] {
  if (workload === undefined) return [];
  const own = { ...workload.spec.labels, ...workload.labels };
  const changed = Object.fromEntries(Object.entries(labels).filter(([key, to]) => own[key] !== to));
  const spec = { ...workload.spec, labels: { ...workload.spec.labels, ...changed } };
  // The labels of the metadata override those of the spec.
  const metadata = Object.entries(workload.labels).filter(([key]) => !Object.hasOwn(changed, key));
  return [encode(WORKLOAD_ENTRY, workload, spec, { labels: Object.fromEntries(metadata) })];
}
