/**
 * While the edit of a ServiceEntry is blocked, its previous version still gets new endpoints. This
 * finds the version to take them from, also after a rename, and sets the limits. It is step 2 of
 * `resolve`.
 */
import type { Resource } from "../../../base/model/resource.ts";
import type { Change, EndpointLimits } from "./destination.ts";
import { keepEndpoints, type KeepOptions } from "./kept_endpoints.ts";
import { joinSuccessors } from "./listed_endpoints.ts";
import type { Labelled } from "./needs.ts";

/** A change that `Dependences.newestOf` has returned, with its entry as the source sent it. */
export type NewestVersion = Pick<Change, "resource" | "hasRefusedEndpoints">;

export interface KeptEntry {
  /** The newest version of a served entry as sent: its own, or the new half of its rename. */
  readonly newest: Resource;
  /** The served entry with the endpoints that it gets. */
  readonly entry: Resource;
}

export interface KeptEntryOptions extends Omit<KeepOptions, "limits"> {
  readonly limitsOf: (newest: Resource) => EndpointLimits | undefined;
  /** Whether a new endpoint must wait for a route. */
  readonly isEarly?: (endpoint: Labelled) => boolean;
}

const NO_GAINS: EndpointLimits = { mayAdd: () => false, mayGain: () => false };

/** Returns undefined if the entry has no newer version, so that it stays as it is. */
export function keepEntry(
  served: Resource,
  versions: readonly NewestVersion[],
  { limitsOf, isEarly, ...options }: KeptEntryOptions,
): KeptEntry | undefined {
  const newest = joinSuccessors(versions.flatMap(({ resource }) => resource ?? []));
  if (newest === undefined) return undefined;
  const isRefused = versions.some(({ hasRefusedEndpoints }) => hasRefusedEndpoints);
  const limits = (): EndpointLimits => {
    const own = { ...limitsOf(newest), ...(isRefused && NO_GAINS) };
    return { ...own, mayAdd: (one) => !isEarly?.(one) && own.mayAdd?.(one) !== false };
  };
  return { newest, entry: keepEndpoints(served, newest, { ...options, limits }) };
}
