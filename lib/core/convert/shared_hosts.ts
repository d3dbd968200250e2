/** Warns where Istio would drop or mix entries of one namespace that share a host. */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { audienceOf } from "../../base/model/audience.ts";
import type { EntryOutline, ServiceFinding } from "../../base/model/conversion.ts";
import { quote } from "./rules/names.ts";
import { type RuleInfo, type RuleViolation, toFinding } from "./rules/rule.ts";

export const SHARED_HOST_RULE: RuleInfo = { id: "pinnace/shared-host", severity: "warning" };

/** The fields that must be equal for istiod to merge two entries (`canMergeServices`). */
const MERGE_FIELDS: Readonly<Record<string, (entry: EntryOutline) => unknown>> = {
  resolution: ({ resolution }) => resolution,
  labels: ({ labels }) => labels,
  workloadSelector: ({ workloadSelector }) => workloadSelector ?? {},
  exportTo: (entry) => [audienceOf(entry)].flat().sort(),
};

interface HostUsers {
  readonly first: EntryOutline;
  /** The first port with each name, and its entry. Built when a second entry has the host. */
  byPortName?: Map<string, { readonly entry: EntryOutline; readonly number: number }>;
}

/** Returns at most one warning for each entry. Entries with the same port number conflict instead. */
export function checkSharedHosts(entries: readonly EntryOutline[]): ServiceFinding[] {
  if (!hasRepeatedHost(entries)) return [];
  const users = new Map<string, HostUsers>();
  const findings: ServiceFinding[] = [];
  entries.forEach((entry, index) => {
    let problem: RuleViolation | undefined;
    entry.hosts.forEach((host, at) => {
      const key = `${entry.namespace} ${host.toLowerCase()}`;
      const earlier = users.get(key);
      if (earlier === undefined) users.set(key, { first: entry });
      else {
        const mixed = sharedPortName(entry, host, earlier);
        problem ??= unmergeable(entry, at, earlier.first) ?? mixed;
      }
    });
    if (problem === undefined) return;
    const name = `${entry.namespace}/${entry.name}`;
    findings.push({ service: index, finding: toFinding(SHARED_HOST_RULE, name, [], problem) });
  });
  return findings;
}

/** Hosts are rarely repeated, and this is much faster than indexing them by namespace. */
function hasRepeatedHost(entries: readonly EntryOutline[]): boolean {
  const seen = new Set<string>();
  let count = 0;
  for (const { hosts } of entries) {
    for (const host of hosts) seen.add(host.toLowerCase());
    count += hosts.length;
  }
  return seen.size < count;
}

function unmergeable(
  entry: EntryOutline,
  at: number,
  other: EntryOutline,
): RuleViolation | undefined {
  const fields = Object.entries(MERGE_FIELDS)
    .filter(([, read]) => canonicalJson(read(entry)) !== canonicalJson(read(other)))
    .map(([field]) => `\`${field}\``).join(" and ");
  if (fields === "") return undefined;
  return {
    path: ["hosts", at],
    message: `${other.namespace}/${other.name} also has the host ${quote(entry.hosts[at]!)} but ` +
      `other ${fields}, so Istio's sidecars get the ports of only one of them`,
    hint: `give both the same ${fields}, or different hosts`,
  };
}

/** Records the entry's port names, and returns a problem for one that another number has. */
function sharedPortName(
  entry: EntryOutline,
  host: string,
  users: HostUsers,
): RuleViolation | undefined {
  const { first } = users;
  const taken = users.byPortName ??= new Map(
    first.ports.map(({ name, number }) => [name, { entry: first, number }]),
  );
  for (const { name, number } of entry.ports) {
    if (!taken.has(name)) taken.set(name, { entry, number });
  }
  const at = entry.ports.findIndex(({ name, number }) => taken.get(name)!.number !== number);
  if (at < 0) return undefined;
  const { name, number } = entry.ports[at]!;
  const other = taken.get(name)!.entry;
  return {
    path: ["ports", at],
    message: `${other.namespace}/${other.name} also has a port named ${quote(name)} on ` +
      `${quote(host)}, so Istio sends the traffic of each port to the endpoints of both entries`,
    hint: `rename this port, for example to ${name}-${number}`,
  };
}
