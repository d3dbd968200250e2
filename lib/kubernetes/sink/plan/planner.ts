/**
 * Plans the writes and deletions for one owner: applies its grants, chooses between inline
 * endpoints and WorkloadEntries, and compares the result with the cluster. No I/O.
 */
import { shortHostDomain } from "../../../base/model/full_host.ts";
import type { Settings } from "../../../base/model/settings.ts";
import type { Scope } from "../../api/resources.ts";
import type { Cluster } from "../live/cluster.ts";
import { newTlsEntries, type NewTlsEntry } from "../ambient/new_tls_entries.ts";
import { withPlaceholders } from "../ambient/placeholders.ts";
import { TlsHistory } from "../ambient/tls_history.ts";
import { awaitingWaypoint } from "../ambient/waypoint_edits.ts";
import { withoutAddedAddresses } from "../judge/added_addresses.ts";
import { withAdoptions } from "../judge/adoptions.ts";
import { withoutLosersRules } from "../judge/lost_hosts.ts";
import {
  judgeMoves,
  type MovesInput,
  type MoveVerdict,
  scopesOfForeignRules,
  servicesToFollow,
} from "../judge/moves.ts";
import { withMoveForms } from "./move_forms.ts";
import { isServiceGranted } from "../../../sources/grants/hosts.ts";
import { findWaits, servedClashes } from "../judge/waits.ts";
import { PlacementIndex } from "../judge/placement_index.ts";
import { type ClusterPlan, plan, type PlanInput } from "./plan.ts";
import type { WriteStep } from "./step.ts";
import type { StepsInput } from "../order/steps_input.ts";
import { StepRunner } from "../write/step_runner.ts";
import type { ShapeInput } from "../workloads/changes.ts";
import { entriesToShape, scopesToShape, type Shaped, Shapes } from "../workloads/shapes.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import {
  confine,
  type Confinement,
  type GrantsOf,
  type OwnerHistory,
  readClaims,
} from "../judge/confinement.ts";
import { type BlockedObject, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { isGone, type LiveObject, ownerLabel, parentOf } from "../live/objects.ts";
import { WorkloadGenerator } from "../workloads/generate.ts";
import type { Rivals, SharingInput, SitePlan, SitePlanner } from "./site_planner.ts";
import { type MeshNetwork, meshNetworkOf } from "../../../sources/grants/mesh_network.ts";
import { serviceRangesOf } from "../live/service_ranges.ts";
import { withinGoal } from "../stages/stage_grants.ts";
import { withSafeGroups } from "../judge/safe_groups.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { withoutExposedEntries } from "./withdrawn_tls.ts";

export interface PlannerOptions extends Pick<PlanInput, "owner" | "mayWrite"> {
  readonly cluster: Cluster;
  readonly settings: () => Pick<Settings, "defaults" | "receive" | "push">;
  readonly isJudged?: MeshNetwork["isJudged"];
  /** Returns undefined unless the owner's endpoints are merged with those of other owners. */
  readonly sitePlanner?: () => SitePlanner | undefined;
  /** Set if the owner is one of a receiver's sources. */
  readonly rivals?: Rivals;
}

export interface DesiredState extends Pick<PlanInput, "refused" | "resolvedAtSite" | "isStage"> {
  readonly collections: Collections;
  /** Whether the owner may no longer have an object, so that a refusal does not keep it. */
  readonly isWithdrawn?: (object: ObjectName) => boolean;
  readonly stagedGoals?: OwnerHistory["stagedGoals"];
  /** Set if istiod is known to have ambient mode. */
  readonly isAmbient?: boolean;
  readonly pods?: MovesInput["pods"];
}

export interface OwnerPlan extends Pick<StepsInput, "plan" | "workloads"> {
  /** The objects that stay although they exceed the grants. */
  readonly tolerated: readonly BlockedObject[];
  /** The entries that stay served, although a Kubernetes Service has their host. */
  readonly clashes: readonly BlockedObject[];
  /** The desired objects, with the changes that {@link moves} call for. */
  readonly adapted: Collections;
  /** The verdicts on the served entries that may share their host with a Kubernetes Service. */
  readonly moves: readonly MoveVerdict[];
  /** The entries that must not get TLS unless istiod lacks ambient mode. */
  readonly unlessAmbient: readonly NewTlsEntry[];
  /** Returns the request to send for a step. In ambient mode, it may first be for a placeholder. */
  readonly awaitingWaypoint: (step: WriteStep) => WriteStep;
  /** The verdict of the grants, if any source has restrictions. */
  readonly confinement: Confinement | undefined;
  /**
   * Whether the plan has a problem that can end without a change of any object that it has read.
   */
  readonly needsRecheck: boolean;
  /** The index keys that the plan has read. An object with none of them cannot change the plan. */
  readonly reads: ReadonlySet<string>;
  /** Whether a change of an object that it has read can change the plan. */
  readonly dependsOn: (live: LiveObject) => boolean;
}

interface Comparison<Input> {
  /** Without the entries that give way. */
  readonly input: Input;
  readonly compared: ClusterPlan;
  readonly shaped: Shaped;
  readonly site: SitePlan | undefined;
}

export class Planner {
  readonly #options: PlannerOptions;
  readonly #runner: Pick<StepRunner, "retries" | "storedAs">;
  readonly #shapes = new Shapes();
  readonly #generator = new WorkloadGenerator();
  readonly #placements = new PlacementIndex();
  readonly #tlsHistory = new TlsHistory();
  #network: MeshNetwork | undefined;

  constructor(options: PlannerOptions, runner: Pick<StepRunner, "retries" | "storedAs">) {
    this.#options = options;
    this.#runner = runner;
  }

  get clusterDomain(): string {
    return shortHostDomain(this.#options.settings().defaults);
  }

  /** Returns the scopes that a plan reads, besides those of the owner's objects. */
  scopesFor(desired: Collections): Scope[] {
    const { cluster: { objects, namespaces }, owner, rivals } = this.#options;
    const names = entriesToShape(desired, objects, owner);
    const sites = this.#sitePlannerFor(desired);
    const foreign = scopesOfForeignRules(desired, namespaces);
    if (sites === undefined) {
      return [...foreign, ...scopesToShape(names), ...rivals?.ruleScopes(desired, objects) ?? []];
    }
    const shared = sites.entriesToShare(desired, objects);
    return [...foreign, ...scopesToShape([...names, ...shared], RULE_KINDS)];
  }

  /** Returns the Services whose pods a plan reads. The Services must be watched already. */
  servicesToFollow(desired: Collections, grantsOf: GrantsOf | undefined): Set<string> {
    const { objects } = this.#options.cluster;
    const { clusterDomain } = this;
    const mayMove = moveGrants(grantsOf, clusterDomain);
    return servicesToFollow({ desired, objects, clusterDomain, mayMove });
  }

  /** `goal` is the plan of the wanted state, if this one is for a stage. */
  *plan(
    state: DesiredState,
    grantsOf: GrantsOf | undefined,
    goal?: OwnerPlan,
  ): Generator<void, OwnerPlan> {
    const { cluster, owner, mayWrite, rivals } = this.#options;
    const { retries, storedAs } = this.#runner;
    const { clusterDomain } = this;
    const label = ownerLabel(owner);
    const reads = new Set<string>();
    const objects = cluster.objects.recordingTo(reads, label);
    state = withoutExposedEntries(state, objects, label);
    const { collections: desired, resolvedAtSite, isStage, isAmbient = false } = state;
    const refused = refusalsToKeep(state, objects, label);
    let asSent: PlanInput = {
      owner,
      desired,
      refused,
      resolvedAtSite,
      isStage,
      stagedGoals: state.stagedGoals,
      mayWrite,
      clusterDomain,
      storedAs,
      objects,
      isWatched: (scope) => cluster.isWatched(scope),
      mayMove: moveGrants(grantsOf, clusterDomain),
    };
    // The objects of a stage are made from the adapted ones.
    const moves = isStage ? [] : judgeMoves({ ...asSent, pods: state.pods });
    asSent = { ...asSent, desired: withMoveForms(desired, moves, clusterDomain) };
    if (grantsOf !== undefined) yield* readClaims(asSent, clusterDomain);
    const sites = this.#sitePlannerFor(desired);
    asSent = withoutAddedAddresses(asSent, grantsOf);
    const mayJoin = sites?.joinRule(asSent, grantsOf);
    if (sites && mayJoin) {
      asSent = { ...asSent, memberships: sites.findMemberships(asSent, mayJoin) };
    }
    const existing = grantsOf && {
      ...cluster.holders.existingHostsFor(owner, clusterDomain, reads),
      network: this.#currentNetwork(),
      // Without `mayWrite`, owners may have the same host, and only get a warning.
      mayMerge: () => sites !== undefined || mayWrite === undefined,
    };
    const verdict = grantsOf && confine(asSent, grantsOf, existing!, {
      hasFailed: (object) => retries.hasObjectFailed(object),
      stagedGoals: state.stagedGoals,
      isKnownCopy: rivals?.knownCopies(asSent),
    });
    const confinement = verdict && withinGoal(verdict, goal?.confinement);
    const grouped = withSafeGroups(
      { ...asSent, ...confinement },
      {
        grantsOf,
        merges: sites !== undefined,
        isJudged: this.#options.isJudged !== undefined,
        index: this.#placements,
      },
    );
    if (!isStage) this.#tlsHistory.follow(grouped.input, isAmbient);
    const placeholders = withPlaceholders(grouped.input, this.#tlsHistory, isAmbient);
    const judged = {
      ...placeholders.input,
      problemOf: (step: WriteStep) => retries.problemOf(step),
    };
    const prepared = rivals?.prepare(judged, sites !== undefined) ?? judged;
    const { input, compared, shaped, site } = yield* this.#compare(prepared, sites, mayJoin);
    const settled = rivals?.settle(compared, input, site?.results) ??
      withoutLosersRules(compared, input);
    const result = withAdoptions(sparingUnwritten(settled), { ...asSent, grantsOf, existing });
    const waits = findWaits(result, { ...input, grantsOf, joining: site?.results.joining ?? [] });
    const inlineOf = (planned: Resource) =>
      shaped.desired.get(SERVICE_ENTRY)?.get(planned.name) === planned
        ? input.desired.get(SERVICE_ENTRY)!.get(planned.name)!
        : planned;
    const hasRefusals = (confinement?.refused.size ?? 0) > (refused?.size ?? 0);
    return {
      plan: { ...result, waits: new Map([...waits, ...result.waits ?? []]) },
      workloads: {
        ...shaped,
        ...site?.results,
        blocked: [...placeholders.blocked, ...site?.results.blocked ?? []],
        objects: cluster.objects,
        owner: label,
        inlineOf,
        limitsOf: confinement?.limitsOf,
      },
      tolerated: [...confinement?.tolerated ?? [], ...grouped.notes],
      clashes: servedClashes(result, grantsOf, moves),
      adapted: asSent.desired,
      moves: servedMoves(moves, { ...result, waits }),
      unlessAmbient: isAmbient ? [] : newTlsEntries(result, input, this.#tlsHistory),
      awaitingWaypoint: (step) =>
        isAmbient ? awaitingWaypoint(step, grouped.input, this.#tlsHistory) : step,
      confinement,
      needsRecheck: hasRefusals || shaped.problems.length > 0 || site?.needsRecheck === true ||
        result.awaitsOtherSites === true,
      reads,
      // Otherwise each edit at one site of a shared host would cost a plan at all the others.
      dependsOn: (live) =>
        site === undefined || grouped.readsOthers || live.owner === label || !isGenerated(live) ||
        site.dependsOn(live),
    };
  }

  /** Only a comparison shows which entries give way to another source. It repeats without them. */
  *#compare<Input extends ShapeInput>(
    input: Input,
    sites: SitePlanner | undefined,
    mayJoin: SharingInput["mayJoin"] | undefined,
  ): Generator<void, Comparison<Input>> {
    const { desired, objects, owner } = input;
    const site = sites && mayJoin && (yield* sites.plan({ ...input, mayJoin }, this.#generator));
    const toShape = site ? new Set<string>() : entriesToShape(desired, objects, owner);
    const shaped = site?.shaped ?? (yield* this.#shapes.shape(toShape, input));
    const compared = site?.plan ?? plan({ ...input, desired: shaped.desired });
    const rest = this.#options.rivals?.withoutYielding(compared, input, site !== undefined) ??
      input;
    if (rest === input) return { input, compared, shaped, site };
    return yield* this.#compare(rest, sites, mayJoin);
  }

  #currentNetwork(): MeshNetwork {
    const { cluster, settings, isJudged } = this.#options;
    const latest = meshNetworkOf(settings(), serviceRangesOf(cluster).known);
    if (latest.id === this.#network?.id) return this.#network;
    return this.#network = {
      ...latest,
      ...(isJudged && { isJudged }),
      ...(!latest.hasServiceRanges && { isClusterIp: (ip) => cluster.holders.isClusterIp(ip) }),
    };
  }

  #sitePlannerFor(desired: Collections): SitePlanner | undefined {
    return desired.has(SERVICE_ENTRY) ? this.#options.sitePlanner?.() : undefined;
  }
}

/**
 * Drops the refusals of live objects that the owner may no longer have, so that the plan deletes
 * them. Once such an object is deleted, its refusal returns.
 */
function refusalsToKeep(
  { refused, isWithdrawn }: DesiredState,
  objects: PlanInput["objects"],
  label: string,
): PlanInput["refused"] {
  if (refused === undefined || isWithdrawn === undefined) return refused;
  return new Map(
    refused.entries().filter(([, { kind, resource: { name } }]) => {
      const live = objects.get(kind, name);
      return live?.owner !== label || isGone(live) || !isWithdrawn(live);
    }),
  );
}

export function moveGrants(
  grantsOf: GrantsOf | undefined,
  clusterDomain: string,
): NonNullable<PlanInput["mayMove"]> {
  return (entry, host) => {
    const grants = grantsOf?.(entry);
    return grants === undefined || isServiceGranted(grants.hosts ?? [], host, clusterDomain);
  };
}

/** An entry that is refused or waits is not written as judged, and has a block of its own. */
function servedMoves(
  moves: readonly MoveVerdict[],
  { refused, waits }: ClusterPlan,
): MoveVerdict[] {
  if (moves.length === 0) return [];
  const unwritten = new Set(refused.map(keyOf));
  return moves.filter(({ entry: { name } }) => {
    const key = keyOf({ kind: SERVICE_ENTRY, name });
    return !unwritten.has(key) && !waits?.has(key);
  });
}

/**
 * A rule can be handed over before its entry, and then seems to be for another owner's host. Until
 * Pinnace has written it, it is as its author left it, and must not be deleted for that.
 */
function sparingUnwritten(plan: ClusterPlan): ClusterPlan {
  return { ...plan, displaced: plan.displaced.filter(({ isWritten }) => isWritten) };
}

function isGenerated(live: LiveObject): boolean {
  return live.owner !== undefined && parentOf(live) !== undefined;
}
