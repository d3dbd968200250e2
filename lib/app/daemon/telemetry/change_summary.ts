/** Summarizes the changes of a publication in a short string. */
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";

/** Maximum number of resources to list by name. The rest are counted. */
const MAX_LISTED = 3;

/**
 * Formats the counts of added, changed and removed resources with the first few names: `+1 ~0 -2:
 * shop/a, shop/b, shop/c`. Names have a kind prefix, except for ServiceEntries. Returns an empty
 * string if nothing changed.
 */
export function formatChange(before: Snapshot, after: Snapshot): string {
  const names: string[] = [];
  let [added, changed, removed] = [0, 0, 0];
  for (const [kind, collection] of after.collections) {
    const old = before.collections.get(kind);
    const diff = old && collection.diff(old);
    const nameOf = (name: string) => kind === "ServiceEntry" ? name : `${kind}/${name}`;
    for (const { name } of diff?.changed ?? collection) {
      if (diff?.adds(name) ?? true) added++;
      else changed++;
      if (names.length < MAX_LISTED) names.push(nameOf(name));
    }
    removed += diff?.removed.length ?? 0;
    for (const name of diff?.removed.slice(0, MAX_LISTED - names.length) ?? []) {
      names.push(nameOf(name));
    }
  }
  const all = added + changed + removed;
  if (all === 0) return "";
  const more = all > names.length ? ` and ${all - names.length} more` : "";
  return `+${added} ~${changed} -${removed}: ${names.join(", ")}${more}`;
}
