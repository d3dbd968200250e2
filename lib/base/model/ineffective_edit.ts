/**
 * Decides which warnings mean that the files ask for something that is not served. An operator who
 * trusted such an edit would stop a machine that still gets traffic, so every command that waits for
 * an edit or checks one fails on these.
 */
import type { Finding } from "./finding.ts";

export const DRAIN_IGNORED = "pinnace/drain-ignored";

/** The `variant` of a registry's finding about a service that Pinnace leaves without endpoints. */
export const EMPTIED = "emptied";

export function isIneffectiveEdit({ rule, variant }: Pick<Finding, "rule" | "variant">): boolean {
  return rule === DRAIN_IGNORED || variant === EMPTIED;
}
