/** Makes the plans of one owner: applies its grants, shapes its entries, and compares. No I/O. */
import { shortHostDomain } from "../../model/full_host.ts";
import type { Settings } from "../../model/settings.ts";
import type { Collections } from "../../publish/source_states.ts";
import { type Scope, SERVICE } from "./api/resources.ts";
import type { Cluster } from "./cluster.ts";
import { plan, type PlanInput, serviceOf } from "./plan.ts";
import type { Step, StepsInput } from "./steps.ts";
import { StepRunner } from "./step_runner.ts";
import { entriesToShape, scopesToShape, Shapes } from "./workloads/shapes.ts";
import type { Resource } from "../../model/resource.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { confine, type GrantsOf, readClaims } from "./confinement.ts";
import type { BlockedObject } from "../../model/blocks.ts";
import { existingHostsIn } from "./cluster_holders.ts";
import type { LiveObject } from "./objects.ts";
import { WorkloadGenerator } from "./workloads/generate.ts";
import type { SitePlanner } from "./site_planner.ts";
import { SELECTOR_KEY } from "./spec_summary.ts";
import { RULE_KINDS } from "../../model/shared_hosts.ts";

export interface PlannerOptions extends Pick<PlanInput, "owner" | "mayWrite"> {
  readonly cluster: Cluster;
  readonly settings: () => Pick<Settings, "defaults">;
  /** Returns one while the owner's endpoints are merged with those of other owners. */
  readonly sitePlanner?: () => SitePlanner | undefined;
}

export interface DesiredState extends Pick<PlanInput, "refused"> {
  readonly collections: Collections;
}

export interface OwnerPlan extends Required<Pick<StepsInput, "plan" | "workloads">> {
  /** The objects that stay although they exceed the grants. */
  readonly tolerated: readonly BlockedObject[];
  /** Whether it has a problem that can end without an event that {@link dependsOn} accepts. */
  readonly needsRecheck: boolean;
  /** Whether a change of another owner's object can change the plan. */
  readonly dependsOn: (live: LiveObject) => boolean;
}

export class Planner {
  readonly #options: PlannerOptions;
  readonly #runner: Pick<StepRunner, "retries" | "storedAs">;
  readonly #shapes = new Shapes();
  readonly #generator = new WorkloadGenerator();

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
    { collections: desired, refused }: DesiredState,
    grantsOf: GrantsOf | undefined,
  ): Generator<void, OwnerPlan> {
    const { cluster, owner, mayWrite } = this.#options;
    const { retries, storedAs } = this.#runner;
    const { clusterDomain } = this;
    let asSent: PlanInput = {
      owner,
      desired,
      refused,
      mayWrite,
      clusterDomain,
      storedAs,
      objects: cluster.objects,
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
      existingHostsIn(cluster, owner, clusterDomain),
      (object) => retries.hasObjectFailed(object),
    );
    const input = { ...asSent, ...confinement, problemOf: (step: Step) => retries.problemOf(step) };
    const site = sites && mayJoin && (yield* sites.plan({ ...input, mayJoin }, this.#generator));
    const toShape = site ? new Set<string>() : entriesToShape(desired, cluster.objects, owner);
    const shaped = site?.shaped ?? (yield* this.#shapes.shape(toShape, input));
    const result = site?.plan ?? plan({ ...input, desired: shaped.desired });
    const inlineOf = (planned: Resource) =>
      shaped.desired.get(SERVICE_ENTRY)?.get(planned.name) === planned
        ? desired.get(SERVICE_ENTRY)!.get(planned.name)!
        : planned;
    const hasRefusals = (confinement?.refused.size ?? 0) > (refused?.size ?? 0);
    const services = new Set(result.hosts.values().map((host) => serviceOf(host, clusterDomain)));
    const hasWorkloads = site !== undefined || toShape.size > 0;
    return {
      plan: result,
      workloads: { ...shaped, ...site?.results, inlineOf },
      tolerated: confinement?.tolerated ?? [],
      needsRecheck: hasRefusals || shaped.problems.length > 0,
      dependsOn: (live) =>
        (live.kind === SERVICE && (grantsOf !== undefined || services.has(live.name))) ||
        desired.get(live.kind)?.get(live.name) !== undefined ||
        live.hosts.some((host) => result.hosts.has(host)) ||
        (hasWorkloads && readsEndpointLabels(live)) ||
        site?.dependsOn(live) === true,
    };
  }

  #sitePlannerFor(desired: Collections): SitePlanner | undefined {
    return desired.has(SERVICE_ENTRY) ? this.#options.sitePlanner?.() : undefined;
  }
}

function readsEndpointLabels({ selector, rule }: LiveObject): boolean {
  return selector ? !(SELECTOR_KEY in selector) : rule !== undefined && rule.labels.length > 0;
}
