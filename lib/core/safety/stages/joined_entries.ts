/**
 * An edit may join several services in one ServiceEntry, whose hosts all have the same endpoints. A
 * staged edit retains old endpoints for a while, so those of one service would get the requests for
 * the other services. This file therefore divides the joined entry by service until the stages end.
 */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { decodeEntries, entryHosts, type EntrySpec } from "./edit.ts";
import { encode } from "./encode.ts";
import { type RelatedObjects, type StagedObject, temporaryName } from "./objects.ts";

/** Returns the group with each joined entry divided into one part for each served entry. */
export function withEntriesApart(group: RelatedObjects): RelatedObjects {
  const served = decodeEntries(group.served);
  if (served.length < 2) return group;
  const wanted = decodeEntries(group.wanted);
  const names = new Set(wanted.map(({ resource }) => resource.name));
  const positions = new Map(served.map((old, at) => [old, at]));
  const byHost = new Multimap<EntrySpec>();
  for (const old of served) for (const host of entryHosts(old)) byHost.add(host, old);
  const joinedBy = (entry: EntrySpec): EntrySpec[] => {
    const found = new Set(entryHosts(entry).flatMap((host) => [...byHost.get(host)]));
    return [...found].sort((a, b) => positions.get(a)! - positions.get(b)!);
  };
  const parts = new Map(wanted.map((one) => [one.resource, partsOf(one, joinedBy(one), names)]));
  if (parts.values().every((all) => all === undefined)) return group;
  return { ...group, wanted: group.wanted.flatMap((one) => parts.get(one.resource) ?? one) };
}

/**
 * Returns undefined if the entry joins nothing. `joined` are the served entries that have one of its
 * hosts, and `taken` the names of the wanted entries.
 */
function partsOf(
  entry: EntrySpec,
  joined: readonly EntrySpec[],
  taken: ReadonlySet<string>,
): StagedObject[] | undefined {
  const { name } = entry.resource;
  const hosts = entryHosts(entry);
  const commonWith = (old: EntrySpec): string[] =>
    entryHosts(old).filter((one) => hosts.includes(one));
  const common = joined.flatMap(commonWith);
  // Entries with a host in common are the halves of a rename, or one service with several ports.
  const areApart = new Set(common).size === common.length;
  if (joined.length < 2 || !areApart || entry.spec.workloadSelector) return undefined;

  const first = joined.find(({ resource }) => resource.name === name) ?? joined[0]!;
  const others = joined.filter((old) => old !== first);
  const nameFor = (old: EntrySpec): string => {
    const own = old.resource.name;
    const mayKeep = (own === name || !taken.has(own)) && namespaceOf(own) === namespaceOf(name);
    return mayKeep ? own : temporaryName(name, commonWith(old));
  };
  const part = (
    name: string,
    fields: Pick<EntrySpec["spec"], "hosts" | "addresses">,
  ): StagedObject => encode(SERVICE_ENTRY, entry, { ...entry.spec, ...fields }, { name });
  const elsewhere = new Set(others.flatMap((old) => [...commonWith(old), ...old.spec.addresses]));
  const isFree = (one: string): boolean => !elsewhere.has(one);
  return [
    part(nameFor(first), {
      hosts: hosts.filter(isFree),
      addresses: entry.spec.addresses.filter(isFree),
    }),
    ...others.map((old) =>
      part(nameFor(old), { hosts: commonWith(old), addresses: old.spec.addresses })
    ),
  ];
}
