/**
 * A new object that loses a conflict is normally stored with its source's other objects (its set),
 * and is served as soon as the winner goes. Some objects must not be served on their own, such as a
 * renamed object whose old version is still served. This file finds those objects.
 *
 * Such an object stays a blocked change, and competes in the merge only as a _placeholder_, while
 * its source is connected. If the placeholder wins, the source's changes are checked again before
 * anything is published.
 */
import { keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import type { Resource } from "../../base/model/resource.ts";
import { Collection, type Collections } from "../../core/snapshot/collection.ts";
import { isPolicy } from "../../core/safety/dependence.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { type References, referencesOfResource } from "../../core/safety/references.ts";

export interface SentObject extends ObjectName {
  /** With complete hosts. */
  readonly resource: Resource;
}

/**
 * Returns the losers that replace a kept object (a previous version that stays served), the routes
 * for the hosts of kept objects, and the rules of the replacing entries. A policy is never
 * returned: it must be in the set, because a failover without it could open access.
 */
export function findPlaceholders(
  losers: readonly SentObject[],
  kept: readonly SentObject[],
): SentObject[] {
  const reserved = new Set<string>();
  for (const { roles, hosts } of kept.map(referencesOf)) {
    for (const role of roles) reserved.add(role);
    for (const host of hosts) reserved.add(`VirtualService for ${host}`);
  }
  const isPlaceholder = (loser: SentObject): boolean =>
    !isPolicy(loser) && referencesOf(loser).roles.some((role) => reserved.has(role));
  for (const entry of losers.filter((one) => one.kind === SERVICE_ENTRY && isPlaceholder(one))) {
    for (const rule of referencesOf(entry).needs) reserved.add(rule);
  }
  return losers.filter(isPlaceholder);
}

/** Returns the objects that a source offers to the merge: its served set and its placeholders. */
export function withPlaceholders(
  served: Collections,
  placeholders: readonly SentObject[],
): Collections {
  let offered = served;
  for (const [kind, all] of Map.groupBy(placeholders, ({ kind }) => kind)) {
    const own = served.get(kind) ?? Collection.empty(MCP_RESOURCE_TYPE_URL);
    const added = all.filter(({ name }) => !own.get(name)).map(({ resource }) => resource);
    offered = new Map(offered).set(kind, own.patch(added, []));
  }
  return offered;
}

export function areSameObjects(a: readonly SentObject[], b: readonly SentObject[]): boolean {
  const textOf = (all: readonly SentObject[]): string =>
    all.map((one) => `${keyOf(one)} ${one.resource.version}`).sort().join();
  return textOf(a) === textOf(b);
}

function referencesOf({ kind, resource }: SentObject): References {
  return referencesOfResource(kind, resource);
}
