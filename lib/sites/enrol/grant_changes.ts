/** Describes how the grants of a site have changed, for the log. */
import type { ListedGrants } from "../../base/model/fleet.ts";
import { grantItems, grantLines } from "../fleet/query.ts";

/** Each is a text such as "namespaces: shop; hosts: a.example.org", and absent if it is empty. */
export interface GrantChanges {
  readonly added?: string;
  readonly removed?: string;
}

/** A changed limit is both added and removed. The order of values has no effect. */
export function grantChanges(before: ListedGrants, after: ListedGrants = {}): GrantChanges {
  const added = describeSurplus(after, before);
  const removed = describeSurplus(before, after);
  return { ...(added && { added }), ...(removed && { removed }) };
}

function describeSurplus(grants: ListedGrants, others: ListedGrants): string {
  const surplus = Object.entries(grants).map(([key, value]) => {
    const known = new Set(grantItems(others[key]));
    return [key, grantItems(value).filter((item) => !known.has(item))];
  });
  return grantLines(Object.fromEntries(surplus)).join("; ");
}
