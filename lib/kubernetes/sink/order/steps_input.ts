/**
 * The input from which `Steps` chooses the next requests to the API server: a plan, the guard's
 * decision on its deletions, and the results of earlier requests.
 */
import type { BlockCause, BlockedObject, ObjectName } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { ClusterChange } from "../live/cluster_change.ts";
import type { ClusterView } from "./cluster_destination.ts";
import type { ClusterHold } from "../guard/deletion_guard.ts";
import type { SinkProblem } from "../findings.ts";
import type { LiveObject } from "../live/objects.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import type { StepHistory, WriteStep } from "../plan/step.ts";
import type { Takeovers } from "./takeovers.ts";

/** The decision on what a plan would remove. */
export interface Review {
  readonly hold: ClusterHold | undefined;
  /** The orphans that may be deleted, unless they are held. */
  readonly removable: readonly LiveObject[];
  /** The orphans to delete even if they depend on a blocked change, which their source controls. */
  readonly withdrawn?: readonly LiveObject[];
  /** Set if the owner writes the objects of several sources. */
  readonly takeovers?: Takeovers;
  /** The reasons why the other orphans stay. */
  readonly problems: readonly SinkProblem[];
}

export interface StepsInput {
  readonly plan: ClusterPlan;
  readonly review: Review;
  readonly workloads: ClusterView & {
    readonly steps: readonly WriteStep[];
    readonly problems: readonly SinkProblem[];
    readonly blocked?: readonly BlockedObject[];
    /** The entries that are about to add their first endpoints to another site's. */
    readonly joining?: readonly Resource[];
  };
  /** The problems of the scopes that the plan could not cover. */
  readonly unwatched: readonly SinkProblem[];
  readonly progress: StepHistory;
  readonly describeHold: (hold: ClusterHold) => BlockCause;
  readonly sourceOf?: ((object: ObjectName) => string | undefined) | undefined;
  /** Returns why a change that could be made must wait. */
  readonly delayOf?: ((change: ClusterChange) => BlockCause | undefined) | undefined;
  /** Steps are due if their time has come by then. */
  readonly time: number;
}
