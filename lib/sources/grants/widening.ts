/**
 * A served object may exceed its source's grants, for example after the grants were narrowed. The
 * source can still edit the object. This file finds the edits that would exceed the grants further.
 */
import type { Claims } from "./claims.ts";
import type { Violation } from "./rights.ts";

/**
 * Returns the violation for which an edit is refused. That is a new violation, or any violation if
 * the edit widens the object's reach, as with a further host or port.
 */
export function findWidening(
  served: Claims | undefined,
  wanted: Claims,
  checkServed: () => readonly Violation[],
  now: readonly Violation[],
): Violation | undefined {
  if (served === undefined) return now.find(({ isHostLost }) => isHostLost) ?? now[0];
  if (now.length === 0) return undefined;
  const known = new Set(checkServed().map(identityOf));
  const reachOf = ({ hosts, ports, gateways, addresses, exportTo }: Claims) =>
    new Set([
      ...hosts,
      ...ports,
      ...gateways,
      ...addresses.map(({ bits }) => bits),
      ...served.exportTo.includes("*") ? [] : exportTo.map((to) => `to ${to}`),
    ]);
  const isWithin = reachOf(wanted).isSubsetOf(reachOf(served)) &&
    (wanted.hasSelector || !served.hasSelector);
  return now.find((one) => !known.has(identityOf(one))) ?? (isWithin ? undefined : now[0]);
}

/** Returns a text that is equal for the same violation of two versions of an object. */
export function identityOf({ grant, variant = "" }: Violation): string {
  return JSON.stringify([grant, variant]);
}
