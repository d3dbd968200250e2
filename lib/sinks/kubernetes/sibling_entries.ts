/**
 * Handles siblings: the entries of one owner that share a host in a namespace. Does no I/O.
 *
 * istiod gives a sidecar the ports of all of them only if their selectors and labels are equal.
 * Otherwise it takes the oldest, or any of those from one second, anew for each push. See
 * `canMergeServices` in https://github.com/istio/istio/blob/1.29.6/pilot/pkg/model/sidecar.go
 */
import { cachedByIdentity } from "../../base/cached_by_identity.ts";
import { Multimap } from "../../base/indexes/multimap.ts";
import { namespaceOf, type Resource } from "../../model/resource.ts";
import type { Collection } from "../../snapshot/collection.ts";
import { editEntry } from "../../snapshot/endpoints.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { decodeEntry } from "../../wire/decode_entry.ts";
import { type Problem, problem, RULES } from "./findings.ts";
import type { ObjectIndex } from "./object_index.ts";
import { isGone, type LiveObject, selectsGenerated, summarizeDesired } from "./objects.ts";
import { SELECTOR_KEY } from "./spec_summary.ts";

const HINT = "put all ports in one service, or give each its own host, as `portHosts: true` does " +
  "for a registry";

export const HAS_SIBLING: Pick<Problem, "message" | "hint"> = {
  message: "another entry has its host, and sidecars would get the ports of only one of them",
  hint: HINT,
};

/** Maps the name of each entry with siblings to the entries of one of its hosts, in name order. */
const siblingsIn = cachedByIdentity((entries: Collection): ReadonlyMap<string, Resource[]> => {
  const byHost = new Multimap<Resource>();
  const repeated = new Set<string>();
  for (const entry of entries) {
    for (const host of summarizeDesired(entry).hosts) {
      if (byHost.has(host)) repeated.add(host);
      byHost.add(host, entry);
    }
  }
  const groups = new Map<string, Resource[]>();
  for (const host of repeated) {
    for (const group of Map.groupBy(byHost.get(host), ({ name }) => namespaceOf(name)).values()) {
      if (group.length < 2) continue;
      for (const { name } of group) groups.set(name, group);
    }
  }
  return groups;
});

export function liveSiblingsOf(
  { name, owner, hosts }: Pick<LiveObject, "name" | "owner" | "hosts">,
  objects: ObjectIndex,
): IteratorObject<LiveObject> {
  return hosts.values().flatMap((host) => objects.find(host)).filter((one) =>
    one.owner === owner && one.name !== name && !isGone(one) &&
    namespaceOf(one.name) === namespaceOf(name)
  );
}

/**
 * Whether an entry has a sibling among `entries`, or an inline one in the cluster, whose change or
 * removal may be blocked. `owner` is a value of the owner label.
 */
export function hasSibling(
  entry: Resource,
  entries: Collection,
  objects: ObjectIndex,
  owner: string,
): boolean {
  if (siblingsIn(entries).has(entry.name)) return true;
  const { hosts } = summarizeDesired(entry);
  return liveSiblingsOf({ name: entry.name, owner, hosts }, objects)
    .some((one) => !selectsGenerated(one));
}

/** Of a registry's entries for one host, the first has the main port. */
export function isFirstOfHost({ name }: Resource, entries: Collection): boolean {
  const [first] = siblingsIn(entries).get(name) ?? [];
  return first === undefined || first.name === name;
}

/**
 * Exports the siblings of an entry with a generated selector to no namespace, so that sidecars
 * always get that entry. `shaped` is `entries` with those selectors.
 */
export function hideSiblings(
  entries: Collection,
  shaped: Collection,
  objects: ObjectIndex,
): { readonly entries: Collection; readonly problems: readonly Problem[] } {
  const createdAt = ({ name }: Resource): number =>
    Date.parse(objects.get(SERVICE_ENTRY, name)?.createdAt ?? "") || Number.MAX_SAFE_INTEGER;
  const hidden = new Map<Resource, Problem>();
  for (const names of new Set(siblingsIn(entries).values())) {
    const group = names.flatMap(({ name }) => shaped.get(name) ?? []);
    const [visible] = group.filter((one) => summarizeDesired(one).selector?.[SELECTOR_KEY])
      .sort((a, b) => createdAt(a) - createdAt(b));
    if (visible === undefined) continue;
    for (const entry of group.filter((one) => one !== visible && competesWith(one, visible))) {
      hidden.set(entry, hiddenEntry(entry.name, visible.name));
    }
  }
  if (hidden.size === 0) return { entries: shaped, problems: [] };
  return {
    entries: shaped.patch(Array.from(hidden.keys(), (one) => unexported(one)), []),
    problems: [...hidden.values()],
  };
}

/** Whether every sidecar that sees one of the entry's hosts must choose between it and `other`. */
function competesWith(entry: Resource, other: Resource): boolean {
  const hostsOf = (one: Resource): Set<string> => new Set(summarizeDesired(one).hosts);
  return hostsOf(entry).isSubsetOf(hostsOf(other)) && exportsOf(entry) === exportsOf(other);
}

const exportsOf = cachedByIdentity((entry: Resource): string | undefined =>
  decodeEntry(entry)?.entry.exportTo.toSorted().join()
);

const unexported = cachedByIdentity((entry: Resource): Resource =>
  editEntry(entry, decodeEntry(entry)!, { exportTo: ["~"] })
);

function hiddenEntry(name: string, visible: string): Problem {
  const message = `sidecars do not get its ports, because ${visible} has its host and selects ` +
    "WorkloadEntries";
  return problem(RULES.hiddenEntry, { kind: SERVICE_ENTRY, name }, message, HINT);
}
