/**
 * Several sources may send an object with the same name or host. This file defines the types for
 * one source's object (a claim), for a claim that has lost to a rival, and for the tables that
 * choose the winner. The union is the merged set of all winners.
 */
import type { MergeObstacle, Minority } from "../hosts/verdict.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { withEitherExport } from "../../core/snapshot/default_export.ts";
import { withoutMovingFrom } from "../hosts/site_moves.ts";

/** A contributor to the union: the local configuration or a remote source. */
export interface MergeSource {
  /** The source's name, or `LOCAL_PART` for the local configuration. */
  readonly name: string;
  /** The precedence, lowest first. The local configuration has 0. */
  readonly order: number;
}

/** A resource and its source. */
export interface MergeClaim {
  readonly source: MergeSource;
  readonly resource: Resource;
}

/** A claim that is not served, because that of another source is. */
export interface LostClaim {
  readonly is: "conflict";
  readonly claim: MergeClaim;
  readonly rival: MergeClaim;
  /** Undefined if the rival has the name. */
  readonly host: string | undefined;
  readonly obstacle: MergeObstacle;
}

/** The changes that sources have sent, and that are not in the union. */
export interface PendingEntries {
  /** Returns the versions that a source has sent of the entries whose change is blocked, by name. */
  readonly blocked?: (source: string) => ReadonlyMap<string, Resource>;
  /** Returns the version that a source has sent of a DestinationRule whose change is blocked. */
  readonly blockedRule?: (source: string, name: string) => Resource | undefined;
  /** Whether the source in question removes this entry in the same change. */
  readonly isRemoved?: ((name: string) => boolean) | undefined;
  /** The hosts of that source's new entries that are refused. Any other source wins these hosts. */
  readonly refusedHosts?: readonly string[] | undefined;
}

/** Gives the resource to serve under a name. A merged one is built when it is first read. */
export type ClaimedResource = Pick<MergeClaim, "resource">;

/** The names whose owner or content may have changed. Undefined stands for a removal. */
export type ServedChanges = ReadonlyMap<string, ClaimedResource | undefined>;

/** Settles the claims of several sources to the resources of one kind. */
export interface ClaimTable {
  /** Forgets everything, and serves these claims. They must all come from one source. */
  reset(claims: Iterable<MergeClaim>): void;
  /** Sets or removes a source's resource. Takes effect on the next {@link resolve}. */
  put(source: MergeSource, name: string, resource: Resource | undefined): void;
  /**
   * Chooses the winners. `restored`, the set served before a restart, decides the owners if given.
   */
  resolve(restored?: Collection): ServedChanges;
  owner(name: string): MergeSource | undefined;
  /** Returns why a claim would not be served. Changes nothing. */
  predict(claim: MergeClaim, pending: PendingEntries): LostClaim | Minority | undefined;
}

/**
 * Whether the rival serves the same content under the same name. A service that is limited to one
 * site is never a copy, because the two sites may choose differently at any time.
 */
export function isCopy(
  { claim, rival, host, obstacle }: Omit<LostClaim, "is">,
): boolean {
  return host === undefined && obstacle.is !== "oneSite" &&
    hasSameContent(claim.resource, rival.resource);
}

/** Ignores the default of `exportTo`, and `movingFrom`, which only the new site of a move has. */
export function hasSameContent(a: Resource, b: Resource): boolean {
  const { version } = withoutMovingFrom(b);
  return withEitherExport(withoutMovingFrom(a), (form) => form.version === version);
}
