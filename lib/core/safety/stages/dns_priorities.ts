/**
 * During a staged edit, a host has its old and its new endpoints at once. If they are DNS endpoints
 * in different localities, `failoverPriority` would crash istiod (`../dns_placement.ts`). This file
 * removes the endpoints' localities for the stage, or reports that there can be no safe stage.
 */
import type { WorkloadEntry } from "../../../base/wire/istio.ts";
import { hasPriorities } from "../priorities.ts";
import { type Edit, entryHosts } from "./edit.ts";
import type { Stage } from "./next_stage.ts";
import { isSplit } from "../dns_placement.ts";
import { covers } from "../../../base/model/wildcard.ts";

/**
 * Returns a stage whose DNS endpoints are in one group wherever `failoverPriority` may apply. To
 * that end, the endpoints lose their localities. Returns undefined if something else, such as a
 * network, separates the endpoints.
 */
export function inOneDnsGroup(stage: Stage, edit: Edit): Stage | undefined {
  const mixed = mixedHosts(edit);
  if (mixed.size === 0) return stage;
  const specs = [...mixed.values()].map((all) => all.map(withoutLocality));
  if (specs.some(isSplit)) return undefined;
  const endpoints = new Map(stage.layout.endpoints);
  for (const [id, { inline, ...endpoint }] of endpoints) {
    if (inline === undefined || !endpoint.hosts.some((host) => mixed.has(host))) continue;
    endpoints.set(id, { ...endpoint, inline: { ...inline, spec: withoutLocality(inline.spec) } });
  }
  return { ...stage, layout: { ...stage.layout, endpoints } };
}

function withoutLocality(endpoint: WorkloadEntry): WorkloadEntry {
  return { ...endpoint, locality: "" };
}

/** Returns the old and new endpoints of each host that has `failoverPriority` and several groups. */
function mixedHosts({ before, after }: Edit): Map<string, WorkloadEntry[]> {
  const rules = [...before.rules, ...after.rules].filter(({ spec }) => hasPriorities(spec));
  const ranked = rules.map(({ spec }) => spec.host.toLowerCase());
  const entries = [...before.entries, ...after.entries];
  const dnsHosts = entries.filter(({ spec }) => spec.resolution === "DNS").flatMap(entryHosts);
  const mixed = new Map<string, WorkloadEntry[]>();
  for (const host of new Set(dnsHosts)) {
    if (!ranked.some((pattern) => covers(pattern, host))) continue;
    const own = entries.filter((entry) => entryHosts(entry).includes(host));
    const endpoints = own.flatMap(({ spec }) => spec.endpoints);
    if (isSplit(endpoints)) mixed.set(host, endpoints);
  }
  return mixed;
}
