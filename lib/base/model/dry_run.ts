/** The result of judging a source's objects as a push would, without changing anything. */
import { type BlockCode, type BlockedObject, keyOf } from "./blocks.ts";
import { withRootCauses } from "./root_causes.ts";

/**
 * A receiver's answer to a dry run, which is sent as JSON. It says no more about other sources than
 * the verdicts on a push do.
 */
export interface DryRun {
  /** The first objects that would not be served as they are, without those that wait for them. */
  readonly refused: readonly Refusal[];
  /** The number of all such objects. */
  readonly refusedCount: number;
  /** Set if the guard would hold the removals. */
  readonly held?: { readonly removed: number; readonly of: number } | undefined;
  /** The number of objects that the destination does not have in this form yet. */
  readonly pending: number;
  /** Describes a part of the judgement that was left out. */
  readonly untested?: string | undefined;
  /** The first accepted objects whose loopback endpoints the receiver would pass to other machines. */
  readonly loopback?: readonly LoopbackEndpoint[] | undefined;
  /** The first warnings about other people's rules and Services that can cancel a key of a service. */
  readonly cancelled?: readonly Omit<Refusal, "kind" | "code">[] | undefined;
}

export interface LoopbackEndpoint {
  /** The object's `namespace/name`. */
  readonly name: string;
  readonly address: string;
}

export interface Refusal extends Pick<BlockedObject, "kind" | "name" | "reason" | "remedy"> {
  /** A `BlockCode`, possibly of a later release. */
  readonly code: string;
}

export const MAX_REFUSALS = 20;

/** These blocks end without anybody's help, or are a wait that the source has asked for. */
const PASSING: readonly BlockCode[] = ["slow", "staged", "terminating", "moving"];

/** Lists each blocked object once, with its root cause. Passing blocks are left out. */
export function lastingBlocks(blocked: readonly BlockedObject[]): BlockedObject[] {
  const lasting = withRootCauses(blocked).filter(({ code }) => !PASSING.includes(code));
  return [...new Map(lasting.map((one) => [keyOf(one), one])).values()];
}

export function listRefusals(
  blocked: readonly BlockedObject[],
): Pick<DryRun, "refused" | "refusedCount"> {
  const distinct = lastingBlocks(blocked);
  const causes = distinct.filter(({ waitsFor }) => waitsFor === undefined);
  const refused = (causes.length > 0 ? causes : distinct).slice(0, MAX_REFUSALS)
    .map(({ kind, name, code, reason, remedy }) => ({ kind, name, code, reason, remedy }));
  return { refused, refusedCount: distinct.length };
}
