/** One owner may write the objects of several sources, so a host can change hands within its plan. */
import type { ObjectName } from "../../../base/model/blocks.ts";
import type { StageOptions } from "../../../core/safety/stages/running_stage.ts";

/** `changesOwner` is false if the next source has endpoints in the hosts already. */
export type Takeover = Pick<StageOptions, "changesOwner" | "skipsRoutes">;

/** Tells which hosts and names pass between the sources of one owner. */
export interface Takeovers {
  /** Returns undefined unless a wanted entry has another source than the live ones. */
  takeoverOf(live: readonly ObjectName[], wanted: readonly ObjectName[]): Takeover | undefined;
  /** Whether the cluster's version of an object is from a source that may no longer have it. */
  isOfRevokedSource(object: ObjectName): boolean;
  /** Whether the change of an object may hand its hosts over, and so depends on other sources. */
  mayHandOver(object: ObjectName): boolean;
}
