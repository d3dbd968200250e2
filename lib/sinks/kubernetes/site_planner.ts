/** The planner's inputs for an owner whose endpoints are merged with those of other owners. */
import type { BlockedObject } from "../../model/blocks.ts";
import type { Collections } from "../../publish/source_states.ts";
import type { GrantsOf } from "./confinement.ts";
import type { ObjectIndex } from "./object_index.ts";
import type { LiveObject } from "./objects.ts";
import type { Membership, Plan, PlanInput } from "./plan.ts";
import type { Departure } from "./departure.ts";
import type { WorkloadGenerator } from "./workloads/generate.ts";
import type { ShapeInput } from "./workloads/changes.ts";
import type { Shaped } from "./workloads/shapes.ts";

export interface SharingInput extends ShapeInput {
  /** Whether the site may add its endpoints to another owner's entry. */
  readonly mayJoin: (entry: LiveObject) => boolean;
}

export interface SitePlan {
  readonly plan: Plan;
  readonly shaped: Shaped;
  readonly results: {
    /** The entries that have been accepted without some of their endpoints. */
    readonly blocked: readonly BlockedObject[];
    readonly departures: ReadonlyMap<LiveObject, Departure>;
    /** Maps each rule that the site wrote before it joined to the other owner's entry. */
    readonly evictedBy: ReadonlyMap<LiveObject, LiveObject>;
  };
  /** Whether it can change without a change of any object. */
  readonly needsRecheck: boolean;
  /** Whether a change of another site's rule or endpoint can change the plan. */
  readonly dependsOn: (live: LiveObject) => boolean;
}

export interface SitePlanner {
  /** Returns the names of a site's entries, and of the others that have their hosts. */
  entriesToShare(desired: Collections, objects: ObjectIndex): string[];
  joinRule(input: PlanInput, grantsOf: GrantsOf | undefined): SharingInput["mayJoin"];
  /** Returns the other owners' entries that the site serves, by the name of its own entry. */
  findMemberships(input: PlanInput, mayJoin: SharingInput["mayJoin"]): Map<string, Membership>;
  /** `input.desired` must have the kind ServiceEntry. */
  plan(input: SharingInput, generator: WorkloadGenerator): Generator<void, SitePlan>;
}
