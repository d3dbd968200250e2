/**
 * An edit of a route is served in stages, for a whole group of related objects. Unrelated hosts end
 * up in one group if the edit passes an object's name from one host to another. This file takes out
 * the hosts that cannot be staged, so that the other hosts still are.
 */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { hostsOf, keyOfObject, type RelatedObjects, type StagedObject } from "./objects.ts";

/**
 * Returns the group without the served objects of the parts that must change at once. Their wanted
 * objects then count as new, so every stage of the other parts has them.
 */
export function withoutParts(
  group: RelatedObjects,
  isImmediate: (part: RelatedObjects) => boolean,
): RelatedObjects {
  const dropped = new Set(partsOf(group).filter(isImmediate).flatMap(({ served }) => served));
  if (dropped.size === 0) return group;
  return { ...group, served: group.served.filter((one) => !dropped.has(one)) };
}

function partsOf({ served, wanted }: RelatedObjects): RelatedObjects[] {
  const all = [...served, ...wanted];
  // A route refers to its delegate by name.
  const referred = new Set(
    all.flatMap((one) => hostsOf(one).filter((key) => key !== keyOfObject(one))),
  );
  const linksOf = (object: StagedObject) => hostsOf(object).filter((key) => referred.has(key));
  const byLink = new Multimap<StagedObject>();
  for (const object of all) for (const link of linksOf(object)) byLink.add(link, object);
  const unvisited = new Set(referred);
  const parts: RelatedObjects[] = [];
  for (const first of unvisited) {
    const links = new Set([first]);
    const members = new Set<StagedObject>();
    for (const link of links) {
      unvisited.delete(link);
      for (const object of byLink.get(link)) members.add(object);
      for (const next of [...byLink.get(link)].flatMap(linksOf)) links.add(next);
    }
    const isMember = (object: StagedObject): boolean => members.has(object);
    parts.push({
      hosts: [...links],
      served: served.filter(isMember),
      wanted: wanted.filter(isMember),
    });
  }
  return parts;
}
