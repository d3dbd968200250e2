/** The terms of a service with `healthCheck.primary` that its edge shares with receivers. */

/** `true` on the ServiceEntry of such a service. As it is served, the entry has one endpoint. */
export const PRIMARY_ANNOTATION = "pinnace-primary";

/** Whether these are the annotations of such an entry. */
export function hasPrimary(annotations: Readonly<Record<string, string>>): boolean {
  return annotations[PRIMARY_ANNOTATION] === "true";
}
