/** The causes of a publication, which are kept with it so that operators can trace a push. */

/** One cause of a publication. */
export type Cause =
  | {
    readonly kind: "file";
    /** Relative to the configuration folder, with `/` separators. */
    readonly name: string;
    readonly what: "added" | "changed" | "removed";
  }
  /** A remote source pushed, returned or was removed. */
  | { readonly kind: "source"; readonly name: string }
  /** A setting changed, or the whole configuration was reloaded. */
  | { readonly kind: "settings" }
  /** An operator confirmed a change that the guard held. */
  | { readonly kind: "confirmed"; readonly id: string }
  /** The process started and published the stored snapshot or its first load. */
  | { readonly kind: "start" }
  /** The number of further causes that are not listed. */
  | { readonly kind: "more"; readonly count: number };

/** Maximum number of causes listed for one publication. */
export const MAX_CAUSES = 100;

/**
 * Merges the causes of two changes that are published together. Removes duplicates, lists up to
 * {@link MAX_CAUSES} and counts the rest.
 */
export function mergeCauses(a: readonly Cause[], b: readonly Cause[]): readonly Cause[] {
  if (b.length === 0) return a;
  if (a.length === 0 && b.length <= MAX_CAUSES) return b; // the usual case
  const seen = new Map<string, Cause>();
  let more = 0;
  for (const cause of [...a, ...b]) {
    if (cause.kind === "more") more += cause.count;
    else if (seen.size < MAX_CAUSES) seen.set(JSON.stringify(cause), cause);
    else if (!seen.has(JSON.stringify(cause))) more++;
  }
  return more === 0 ? [...seen.values()] : [...seen.values(), { kind: "more", count: more }];
}

/** Maximum number of causes to list by name. The rest are counted. */
const MAX_LISTED = 3;

/** Lists the first few causes and counts the rest: `shop.yaml, edge-1 and 7 more`. */
export function formatCauses(causes: readonly Cause[]): string {
  const named = causes.filter((cause) => cause.kind !== "more");
  const shown = named.slice(0, MAX_LISTED).map(formatCause);
  const more = named.length - shown.length +
    causes.reduce((sum, cause) => sum + (cause.kind === "more" ? cause.count : 0), 0);
  return shown.join(", ") + (more > 0 ? ` and ${more} more` : "");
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
