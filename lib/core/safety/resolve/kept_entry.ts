/**
 * While the edit of a ServiceEntry is blocked, its previous version stays served, and still gets
 * new endpoints. This file returns that served entry with its endpoints updated from the source's
 * newest version, which may have another name. It is step 2 in `resolve.ts`.
 */
import type { Resource } from "../../../base/model/resource.ts";
import type { Change, EndpointLimits } from "./destination.ts";
import { keepEndpoints, type KeepOptions } from "./kept_endpoints.ts";
import { joinSuccessors } from "./listed_endpoints.ts";
import type { Instance } from "./needs.ts";

/** A change that holds the newest version of an entry, in the form that the source sent. */
export type NewestVersion = Pick<Change, "resource" | "hasRefusedEndpoints">;

export interface KeptEntry {
  /** The newest version of the served entry as its source sent it, perhaps under another name. */
  readonly newest: Resource;
  /** The served entry with the endpoints that it gets. */
  readonly entry: Resource;
}

export interface KeptEntryOptions extends Omit<KeepOptions, "limits"> {
  readonly limitsOf: (newest: Resource) => EndpointLimits | undefined;
  /** Whether a new endpoint must wait for a route or a TLS rule. */
  readonly isEarly?: (endpoint: Instance) => boolean;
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
