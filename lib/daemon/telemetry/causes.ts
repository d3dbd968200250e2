/** Formats the causes and changes of a publication as short strings. */
import type { Cause } from "../../model/cause.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";

/** Maximum number of causes or resources to list by name. The rest are counted. */
const MAX_LISTED = 3;

/** Lists the first few causes and counts the rest: `shop.yaml, edge-1 and 7 more`. */
export function formatCauses(causes: readonly Cause[]): string {
  const named = causes.filter((cause) => cause.kind !== "more");
  const shown = named.slice(0, MAX_LISTED).map(formatCause);
  const more = named.length - shown.length +
    causes.reduce((sum, cause) => sum + (cause.kind === "more" ? cause.count : 0), 0);
  return shown.join(", ") + (more > 0 ? ` and ${more} more` : "");
}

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

function formatCause(cause: Cause): string {
  switch (cause.kind) {
    case "file":
      return cause.what === "changed" ? cause.name : `${cause.name} (${cause.what})`;
    case "source":
      return cause.name;
    case "confirmed":
      return `confirmed ${cause.id}`;
    case "start":
      return "startup";
    case "settings":
      return "settings";
    case "more":
      return `${cause.count} more`;
  }
}
