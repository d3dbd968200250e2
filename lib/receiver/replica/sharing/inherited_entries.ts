/**
 * An entry that has passed to a site keeps its previous owner's name, and serves until the site has
 * written its own. Does no I/O.
 */
import { keyOf } from "../../../model/blocks.ts";
import { namespaceOf } from "../../../model/resource.ts";
import { type LiveObject, summarizeDesired } from "../../../sinks/kubernetes/objects.ts";
import { existingWorkloads, successorOf } from "../../../sinks/kubernetes/workloads/changes.ts";
import { SERVICE_ENTRY } from "../../../snapshot/instances.ts";
import { isFailingSplit } from "./failing_split.ts";
import { ownRulesFor } from "./handover.ts";
import { entriesOf, workloadsOf } from "./members.ts";
import type { DecidedEntry, SiteInput } from "./site_verdict.ts";
import type { Served } from "./site_workloads.ts";

/** Returns the site's entry that selects these WorkloadEntries, if the site may still have it. */
export function ownEntryOf(
  workloads: readonly LiveObject[],
  { objects, owner: site, mayWrite = () => true }: SiteInput,
): LiveObject | undefined {
  return workloads.values()
    .flatMap((one) => entriesOf(objects, one).filter(({ owner }) => owner === one.owner))
    .find(({ name }) => mayWrite(site, namespaceOf(name)));
}

/** Returns the inherited entry if it is not in the namespace of the site's own. */
export function foreignEntryOf({ name, inherited }: Served): LiveObject | undefined {
  return inherited && namespaceOf(inherited.name) !== namespaceOf(name) ? inherited : undefined;
}

/** Whether the heir has had to yield one of the entry's hosts to another site's entry. */
export function isDisplaced(inherited: LiveObject, { verdict }: DecidedEntry): boolean {
  if (verdict.is !== "blocked" || verdict.cause.is !== "conflict") return false;
  const rival = verdict.cause.rival.live;
  if (rival === undefined || rival.owner === inherited.owner) return false;
  return rival.hosts.some((host) => inherited.hosts.includes(host));
}

/** Groups a site's WorkloadEntries by its name for their entry. Those of an heir follow a rename. */
export function workloadsByEntry(input: SiteInput): Map<string, readonly LiveObject[]> {
  const byName = existingWorkloads(input);
  for (const [name, workloads] of [...byName]) {
    const newName = newNameOf(name, workloads, input);
    if (newName === undefined) continue;
    byName.delete(name);
    byName.set(newName, [...byName.get(newName) ?? [], ...workloads]);
  }
  return byName;
}

function newNameOf(
  name: string,
  workloads: readonly LiveObject[],
  input: SiteInput,
): string | undefined {
  const { objects, desired, refused, memberships } = input;
  if (desired.get(SERVICE_ENTRY)!.get(name) || memberships?.has(name)) return undefined;
  if (refused?.has(keyOf({ kind: SERVICE_ENTRY, name }))) return undefined;
  const entry = ownEntryOf(workloads, input);
  if (!entry || objects.get(SERVICE_ENTRY, name)?.owner === entry.owner) return undefined;
  if (desired.get(SERVICE_ENTRY)!.get(entry.name)) return undefined;
  const successor = successorOf(entry, input);
  const hosts = successor ? summarizeDesired(successor).hosts : [];
  return hosts.some((host) => entry.hosts.includes(host)) ? successor!.name : undefined;
}

/** Returns the rules that stay with an entry from another namespace, where the heir's do not apply. */
export function inheritedRules(entry: LiveObject, input: SiteInput): LiveObject[] {
  const namespace = namespaceOf(entry.name);
  return ownRulesFor(entry, input).filter(({ name }) => namespaceOf(name) === namespace);
}

/** Returns the inherited splits that must not wait for the heir's routes to replace them. */
export function failingSplits(entry: LiveObject, input: SiteInput): LiveObject[] {
  const rules = inheritedRules(entry, input);
  const workloads = workloadsOf(input.objects, entry).toArray();
  return rules
    .filter(({ kind, name }) => input.desired.get(kind)?.get(name) === undefined)
    .filter((rule) => rule.isWritten && isFailingSplit(rule, rules, workloads));
}
