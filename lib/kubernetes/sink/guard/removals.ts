/**
 * An edge's own Kubernetes sink may find orphans: objects with its owner label that it does not
 * want. They may come from an earlier run or another process, so this decides which of them the
 * sink may delete. No I/O.
 */
import { listFirst } from "../../../base/util/text.ts";
import { DeletionGuard, type GuardInput } from "./deletion_guard.ts";
import { problem, removalDeferred, RULES, type SinkProblem } from "../findings.ts";
import type { LiveObject } from "../live/objects.ts";
import type { Review } from "../order/steps_input.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

export interface RemovalInput extends Omit<GuardInput, "passedEarlierGuard"> {
  readonly desired: Collections;
  /** Changes when the sink's `peers` filter does. */
  readonly filter: string;
  /** Why resources that exist may be missing from `desired`, if they may. */
  readonly incomplete: string | undefined;
}

/**
 * The publisher has already guarded the removal of whatever this process wanted before. Any other
 * orphan dates from an earlier process or an earlier filter, and is checked against the cluster.
 */
export class Removals {
  readonly guard: DeletionGuard;
  #accepted: Pick<RemovalInput, "desired" | "filter"> | undefined;
  /** The UIDs of the orphans that this process has wanted. */
  #own: ReadonlySet<string> = new Set();

  constructor(scope: string) {
    this.guard = new DeletionGuard(scope);
  }

  review(input: RemovalInput): Review {
    const { desired, filter, incomplete, plan } = input;
    const accepted = this.#accepted;
    const wasWanted = ({ kind, name }: LiveObject) =>
      accepted?.desired.get(kind)?.get(name) !== undefined;
    const { own = [], older = [], foreign = [] } = Object.groupBy(plan.orphans, (one) => {
      if (wasWanted(one) || this.#own.has(one.uid)) return "own";
      return one.hasAppeared ? "foreign" : "older";
    });
    this.#own = new Set(own.map(({ uid }) => uid));
    const hold = this.guard.check({
      ...input,
      plan: { ...plan, orphans: [...own, ...older] },
      passedEarlierGuard: (one) => accepted?.filter === filter && wasWanted(one),
      isUnproven: input.isUnproven && accepted === undefined,
    });
    if (hold === undefined) this.#accepted = { desired, filter };
    const problems = otherWriter(foreign);
    if (incomplete === undefined || hold !== undefined) {
      return { hold, removable: [...own, ...older], problems };
    }
    return { hold, removable: own, problems: [...problems, ...removalDeferred(older, incomplete)] };
  }
}

/** Two processes with one owner name would otherwise keep deleting each other's objects. */
function otherWriter(objects: readonly LiveObject[]): SinkProblem[] {
  if (objects.length === 0) return [];
  const message = `another process has created ${listFirst(objects.map(keyOf), 3)} under this ` +
    "sink's owner name; the next start deletes such objects";
  const hint = "give each Pinnace its own `instance` or kubernetes.owner";
  return [problem(RULES.otherWriter, objects[0]!, message, hint)];
}
