/** Makes the plans of one owner: applies its grants, shapes its entries, and compares. No I/O. */
import { shortHostDomain } from "../../model/full_host.ts";
import type { Settings } from "../../model/settings.ts";
import type { Collections } from "../../publish/source_states.ts";
import type { Scope } from "./api/resources.ts";
import type { Cluster } from "./cluster.ts";
import { plan, type PlanInput } from "./plan.ts";
import type { Step, StepsInput } from "./steps.ts";
import { StepRunner } from "./step_runner.ts";
import { entriesToShape, scopesToShape, Shapes } from "./workloads/shapes.ts";
import type { Resource } from "../../model/resource.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { confine, type GrantsOf, readClaims } from "./confinement.ts";
import type { BlockedObject, ObjectName } from "../../model/blocks.ts";
import { isGone, type LiveObject, ownerLabel, parentOf } from "./objects.ts";
import { WorkloadGenerator } from "./workloads/generate.ts";
import type { SitePlanner } from "./site_planner.ts";
import { type MeshNetwork, meshNetworkOf } from "../../snapshot/grants/mesh_network.ts";
import { serviceRangesOf } from "./service_ranges.ts";
import { RULE_KINDS } from "../../model/shared_hosts.ts";

export interface PlannerOptions extends Pick<PlanInput, "owner" | "mayWrite"> {
  readonly cluster: Cluster;
  readonly settings: () => Pick<Settings, "defaults" | "receive">;
  readonly isJudged?: MeshNetwork["isJudged"];
  /** Returns one while the owner's endpoints are merged with those of other owners. */
  readonly sitePlanner?: () => SitePlanner | undefined;
}

export interface DesiredState extends Pick<PlanInput, "refused" | "resolvedAtSite"> {
  readonly collections: Collections;
  /** Whether the owner may no longer have an object, so that a refusal does not keep it. */
  readonly isWithdrawn?: (object: ObjectName) => boolean;
}

export interface OwnerPlan extends Required<Pick<StepsInput, "plan" | "workloads">> {
  /** The objects that stay although they exceed the grants. */
  readonly tolerated: readonly BlockedObject[];
  /** Whether it has a problem that can end without a change of what it has read. */
  readonly needsRecheck: boolean;
  /** The keys of its lookups. An object that none of them finds cannot change the plan. */
  readonly reads: ReadonlySet<string>;
  /** Whether a change of an object that it has read can change the plan. */
  readonly dependsOn: (live: LiveObject) => boolean;
}

export class Planner {
  readonly #options: PlannerOptions;
  readonly #runner: Pick<StepRunner, "retries" | "storedAs">;
  readonly #shapes = new Shapes();
  readonly #generator = new WorkloadGenerator();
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
    const { cluster: { objects }, owner } = this.#options;
    const names = entriesToShape(desired, objects, owner);
    const sites = this.#sitePlannerFor(desired);
    if (sites === undefined) return scopesToShape(names);
    return scopesToShape([...names, ...sites.entriesToShare(desired, objects)], RULE_KINDS);
  }

  *plan(
    state: DesiredState,
    grantsOf: GrantsOf | undefined,
  ): Generator<void, OwnerPlan> {
    const { cluster, owner, mayWrite } = this.#options;
    const { retries, storedAs } = this.#runner;
    const { clusterDomain } = this;
    const label = ownerLabel(owner);
    const reads = new Set<string>();
    const objects = cluster.objects.recordingTo(reads, label);
    const { collections: desired, resolvedAtSite } = state;
    const refused = refusalsToKeep(state, objects, label);
    let asSent: PlanInput = {
      owner,
      desired,
      refused,
      resolvedAtSite,
      mayWrite,
      clusterDomain,
      storedAs,
      objects,
      isWatched: (scope) => cluster.isWatched(scope),
    };
    if (grantsOf !== undefined) yield* readClaims(asSent, clusterDomain);
    const sites = this.#sitePlannerFor(desired);
    const mayJoin = sites?.joinRule(asSent, grantsOf);
    if (sites && mayJoin) {
      asSent = { ...asSent, memberships: sites.findMemberships(asSent, mayJoin) };
    }
    const confinement = grantsOf && confine(
      asSent,
      grantsOf,
      {
        ...cluster.holders.existingHostsFor(owner, clusterDomain, reads),
        network: this.#currentNetwork(),
      },
      (object) => retries.hasObjectFailed(object),
    );
    const input = { ...asSent, ...confinement, problemOf: (step: Step) => retries.problemOf(step) };
    const site = sites && mayJoin && (yield* sites.plan({ ...input, mayJoin }, this.#generator));
    const toShape = site ? new Set<string>() : entriesToShape(desired, objects, owner);
    const shaped = site?.shaped ?? (yield* this.#shapes.shape(toShape, input));
    const result = site?.plan ?? plan({ ...input, desired: shaped.desired });
    const inlineOf = (planned: Resource) =>
      shaped.desired.get(SERVICE_ENTRY)?.get(planned.name) === planned
        ? desired.get(SERVICE_ENTRY)!.get(planned.name)!
        : planned;
    const hasRefusals = (confinement?.refused.size ?? 0) > (refused?.size ?? 0);
    return {
      plan: result,
      workloads: { ...shaped, ...site?.results, objects: cluster.objects, inlineOf },
      tolerated: confinement?.tolerated ?? [],
      needsRecheck: hasRefusals || shaped.problems.length > 0 || site?.needsRecheck === true,
      reads,
      // Or each edit at one site of a shared host would cost a plan at all the others.
      dependsOn: (live) =>
        site === undefined || live.owner === label || !isGenerated(live) || site.dependsOn(live),
    };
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

/** Without its refusal, a withdrawn object is an orphan. Once it is deleted, the refusal returns. */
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

function isGenerated(live: LiveObject): boolean {
  return live.owner !== undefined && parentOf(live) !== undefined;
}
