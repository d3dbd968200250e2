/**
 * istiod can crash if `failoverPriority` applies to DNS endpoints in several localities. This
 * indexes the few wanted objects that the workaround (`core/safety/dns_placement.ts`) must check:
 * entries whose endpoints have localities, and rules with that field. No I/O.
 */
import type { Resource } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { KeyIndex } from "../../../core/snapshot/key_index.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { summarizeDesired } from "../live/objects.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

const MATCH = "match";

/** Follows the desired states of one owner, so that an edit does not visit its other objects. */
export class PlacementIndex {
  readonly #placed = new KeyIndex((entry) => mayBePlaced(entry) ? [MATCH] : []);
  readonly #byHost = new KeyIndex((entry) => summarizeDesired(entry).hosts);
  readonly #prioritized = new KeyIndex((rule) =>
    summarizeDesired(rule).rule?.hasPriorities ? [MATCH] : []
  );

  placedEntries(desired: Collections): Resource[] {
    return find(this.#placed, desired, SERVICE_ENTRY, MATCH);
  }

  entriesFor(desired: Collections, host: string): Resource[] {
    return find(this.#byHost, desired, SERVICE_ENTRY, host);
  }

  rulesWithPriorities(desired: Collections): Resource[] {
    return find(this.#prioritized, desired, RULE, MATCH);
  }
}

/** Whether an entry may have localities. An unwritable entry's endpoints may still be used. */
export function mayBePlaced(entry: Resource): boolean {
  const { isPlaced, problem } = summarizeDesired(entry);
  return isPlaced === true || problem !== undefined;
}

/** The result is in the order of the collection, whatever edits have led to it. */
function find(index: KeyIndex, desired: Collections, kind: string, key: string): Resource[] {
  const all = desired.get(kind);
  return all ? index.find(all, key).sort((a, b) => a.name < b.name ? -1 : 1) : [];
}
