/** The input and the result of a decision on the stages of an edit. */
import type { SubsetName } from "../resolve/needs.ts";
import type { LabelFilters } from "../tls/views.ts";
import type { Surroundings } from "./edit.ts";
import type { History, StageName } from "./next_stage.ts";
import type { StagedObject } from "./objects.ts";

export interface StageOptions extends Surroundings, Pick<History, "areRulesFixed" | "hasEntry"> {
  readonly now: number;
  /** `push.stagePause`, in milliseconds. */
  readonly pause: number;
  /** Set if another process wrote what is served, which may be a stage of unknown age. */
  readonly isResumed?: boolean | undefined;
  /** Until then, istiod may miss changes, so what a replaced route needs stays beyond it. */
  readonly recoversAt?: number | undefined;
  /** The subsets to which other owners route. Their routes get the time to follow the edit. */
  readonly routedByOthers?: readonly SubsetName[] | undefined;
  /** Set if istiod reports that an entry of the group is bound to a waypoint. */
  readonly hasWaypoint?: boolean | undefined;
  /** Set if the edit of a route gets no stages, as after the destination has refused one. */
  readonly skipsRoutes?: boolean | undefined;
  /** Whether a stage can neither change nor create the DestinationRule with this name. */
  readonly isFixedRule?: ((name: string) => boolean) | undefined;
  /** The non-empty `labels` of the rules in `peers`. A cluster has none. */
  readonly filters?: LabelFilters | undefined;
  /** Whether a wanted rule is never written, because the owner of its shared host has the same. */
  readonly isSatisfied?: ((object: StagedObject) => boolean) | undefined;
  /** Set if no other writer can be waiting for the name or the host of a rule that stays. */
  readonly ownsRules?: boolean | undefined;
  /** The objects that have left the group because they must go at once. Only their TLS stays. */
  readonly withdrawn?: readonly StagedObject[] | undefined;
  /** The unchanged rules with TLS outside the group, whose wildcards cover one of its hosts. */
  readonly wildcardRules?: readonly StagedObject[] | undefined;
  /** Set if another source takes over a served entry's host, and so brings its own backends. */
  readonly changesOwner?: boolean | undefined;
  /** Whether a wanted entry only adds endpoints to one that is served under another name. */
  readonly isJoining?: ((object: StagedObject) => boolean) | undefined;
  /** Whether a joining entry is about to replace that one, and so brings calls of its own. */
  readonly isCreated?: ((object: StagedObject) => boolean) | undefined;
}

export interface RunningStage {
  /** In `spare`, the edit is complete, and only TLS that no caller notices may differ. */
  readonly name: StageName | "postpone" | "encrypt" | "release" | "spare";
  /** The objects to serve in place of the wanted ones. */
  readonly objects: readonly StagedObject[];
  /** When a pause ends. Infinity if the stage only waits for its objects to be served. */
  readonly due: number;
  /** Whether it waits for a waypoint to close the connections that have a replaced route. */
  readonly awaitsWaypoint?: boolean;
  /** Whether proxies may still lack TLS that is served, so that no other entry may be written. */
  readonly isTlsNew?: boolean;
  /** Whether the edit encrypts to a plaintext backend for one pause, and so must not stop halfway. */
  readonly failsCalls?: boolean | undefined;
}
