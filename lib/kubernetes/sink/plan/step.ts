/** The types of a step (one request to the API server) and of the results of earlier steps. */
import type { Resource } from "../../../base/model/resource.ts";
import type { Departure } from "./departure.ts";
import { isCreatedDuringHold, isGone, type LiveObject } from "../live/objects.ts";
import type { PhasedStep } from "../order/phases.ts";
import type { Write } from "./plan.ts";
import { Retries } from "../write/retries.ts";

/** One request. It writes `endpoints` if they are set, or else `resource`, or else deletes `live`. */
export interface WriteStep extends PhasedStep {
  readonly isDuringHold?: boolean;
  /** Set if a generated WorkloadEntry shows a blocked site's wish to join, and needs no entry. */
  readonly isOffer?: boolean;
  /** Set with `isOffer` if nothing else blocks the entry, which is the new object of a rename. */
  readonly isAwaited?: boolean;
  /** Set if `resource` is the live version of a waiting route, with the weight for a new primary. */
  readonly isSwitch?: boolean;
  /** Set on the deletion of an entry that stays for other sites. */
  readonly departure?: Departure | undefined;
  /** Set on the deletion of a rule because another site owns this entry. */
  readonly evictedBy?: LiveObject | undefined;
  /** The routes of other owners that are deleted just before this write, which would break them. */
  readonly evicts?: readonly LiveObject[];
}

/** The results of earlier requests. */
export interface StepHistory {
  readonly retries: Retries;
  /** The requests that have not been answered yet, by {@link attemptKey}. */
  readonly running: ReadonlyMap<string, WriteStep>;
  /** The resources that have passed a dry run. */
  readonly tested: Pick<WeakSet<Resource>, "has">;
  /** The digest of an entry whose update with this resource's endpoints a webhook has undone. */
  readonly unchangedBy: Pick<WeakMap<Resource, string>, "get">;
}

/** The state before any request. */
export function noProgress(): StepHistory {
  return {
    retries: new Retries(),
    running: new Map(),
    tested: new WeakSet(),
    unchangedBy: new WeakMap(),
  };
}

export function writeStep(write: Write, isHeld: boolean): WriteStep {
  const { resource, live } = write;
  const isNew = live === undefined || isGone(live);
  const isDuringHold = isHeld && (isNew || isCreatedDuringHold(live));
  return { ...write, verb: isNew ? "create" : "update", target: resource.version, isDuringHold };
}

export function deleteStep(live: LiveObject): WriteStep {
  return { kind: live.kind, name: live.name, verb: "delete", target: live.uid, live };
}
