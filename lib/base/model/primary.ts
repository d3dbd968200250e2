/** The terms of a service with `healthCheck.primary` that its edge shares with receivers. */

/** `true` on the ServiceEntry of such a service. As it is served, the entry has one endpoint. */
export const PRIMARY_ANNOTATION = "pinnace-primary";

/** Whether these are the annotations of such an entry. */
export function hasPrimary(annotations: Readonly<Record<string, string>>): boolean {
  return annotations[PRIMARY_ANNOTATION] === "true";
}

/** Completes the reason of a conflict between two entries, of which one has a primary. */
export const ONE_SITE_REASON = "a service with healthCheck.primary has only one site";

export const ONE_SITE_REMEDY = "keep the service at one site, and list all its endpoints there; " +
  "for a second edge, give both the same identity as an HA pair; or use another host";
