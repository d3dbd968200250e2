/**
 * Who sees what: `exportTo`, as Istio reads it.
 *
 * @module
 */

/** Something that is seen by some namespaces. */
export interface Exported {
  readonly namespace: string;
  /** Namespaces, `.` for its own, `*` for all, `~` for none; empty: all. */
  readonly exportTo: readonly string[];
}

/** Whether clients of this namespace see it. */
export function isSeenBy({ namespace, exportTo }: Exported, viewer: string): boolean {
  if (exportTo.length === 0 || exportTo.includes("*")) return true;
  return exportTo.includes(viewer) || (namespace === viewer && exportTo.includes("."));
}

/** Namespaces that see it; `*`: all of them. */
export function audienceOf({ namespace, exportTo }: Exported): "*" | readonly string[] {
  if (exportTo.length === 0 || exportTo.includes("*")) return "*";
  return exportTo.filter((entry) => entry !== "~")
    .map((entry) => (entry === "." ? namespace : entry));
}
