/** Namespace visibility, following Istio's `exportTo` semantics. */

/** An object whose visibility `exportTo` controls. */
export interface Exported {
  readonly namespace: string;
  /** Namespaces, with `.` for the object's own, `*` for all and `~` for none. Empty means all. */
  readonly exportTo: readonly string[];
}

/** Whether the object is visible to clients in the namespace `viewer`. */
export function isVisibleTo({ namespace, exportTo }: Exported, viewer: string): boolean {
  if (exportTo.length === 0 || exportTo.includes("*")) return true;
  return exportTo.includes(viewer) || (namespace === viewer && exportTo.includes("."));
}

/** Returns the namespaces in which the object is visible, or `*` for all. */
export function audienceOf({ namespace, exportTo }: Exported): "*" | readonly string[] {
  if (exportTo.length === 0 || exportTo.includes("*")) return "*";
  return exportTo.filter((entry) => entry !== "~")
    .map((entry) => (entry === "." ? namespace : entry));
}
