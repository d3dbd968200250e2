/**
 * On a replica, the plan of one source's writes must take the other sources into account. The
 * planner does so through these interfaces, which `replica/sharing/` implements.
 */
import type { BlockedObject } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Scope } from "../../api/resources.ts";
import type { GrantsOf, OwnerHistory } from "../judge/confinement.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import type { LiveObject } from "../live/objects.ts";
import type { ClusterPlan, Membership, PlanInput } from "./plan.ts";
import type { WorkloadGenerator } from "../workloads/generate.ts";
import type { ShapeInput } from "../workloads/changes.ts";
import type { Shaped } from "../workloads/shapes.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

export interface SharingInput extends ShapeInput {
  /** Whether the site may add its endpoints to another owner's entry. */
  readonly mayJoin: (entry: LiveObject) => boolean;
}

export interface SitePlan {
  readonly plan: ClusterPlan;
  readonly shaped: Shaped;
  readonly results: {
    /** The entries that have been accepted without some of their endpoints. */
    readonly blocked: readonly BlockedObject[];
    /** Hashes of the changes that the site wants for other owners' entries. */
    readonly votes: readonly string[];
    /** The entries that are about to add their first endpoints to another site's. */
    readonly joining: readonly Resource[];
  };
  /** Whether the plan can change without a change of any object. */
  readonly needsRecheck: boolean;
  /** Whether a change of another site's rule or endpoint can change the plan. */
  readonly dependsOn: (live: LiveObject) => boolean;
}

/** Applies the rules between sources that hold with and without merging. */
export interface Rivals {
  /** Returns the scopes of the rules that a source's own are compared with if it loses a host. */
  ruleScopes(desired: Collections, objects: ObjectIndex): Scope[];
  /** Returns the test for the source's copies of other sources' objects, as of its last plan. */
  knownCopies(input: PlanInput): OwnerHistory["isKnownCopy"];
  /** Without merging, leaves out the entries that another source has written. */
  prepare<Input extends PlanInput>(input: Input, merges: boolean): Input;
  /** Leaves out those of a plan's entries that give way. Returns `input` itself if none does. */
  withoutYielding<Input extends PlanInput>(plan: ClusterPlan, input: Input, merges: boolean): Input;
  /** `site` is set if endpoints are merged. */
  settle(plan: ClusterPlan, input: ShapeInput, site: SitePlan["results"] | undefined): ClusterPlan;
}

/** Merges the endpoints of an owner with those of other owners. */
export interface SitePlanner {
  /** Returns the names of a site's entries, and of the others that have their hosts. */
  entriesToShare(desired: Collections, objects: ObjectIndex): string[];
  joinRule(input: PlanInput, grantsOf: GrantsOf | undefined): SharingInput["mayJoin"];
  /** Returns the other owners' entries that the site serves, by the name of its own entry. */
  findMemberships(input: PlanInput, mayJoin: SharingInput["mayJoin"]): Map<string, Membership>;
  /** `input.desired` must have the kind ServiceEntry. */
  plan(input: SharingInput, generator: WorkloadGenerator): Generator<void, SitePlan>;
}
