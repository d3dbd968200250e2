/**
 * While some changes are blocked, `resolve` decides which other changes must wait, and which new
 * endpoints a blocked service still gets. This adapter lets `resolve` read the objects in a
 * cluster, and turns the endpoints that it chooses into writes. No I/O.
 */
import { MAX_ENDPOINTS } from "../../../core/convert/crd/field_limits.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { NO_ENCRYPTED_PORTS } from "../../../base/model/rule_tls.ts";
import { isOfRegistry, SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { References } from "../../../core/safety/references.ts";
import type {
  Change,
  Destination,
  EndpointLimits,
  ServedRule,
} from "../../../core/safety/resolve/destination.ts";
import { ROUTE } from "../../../core/safety/resolve/host_changes.ts";
import type { TrafficObject } from "../../../core/safety/resolve/needs.ts";
import type { Kept } from "../../../core/safety/resolve/resolve.ts";
import { scoped } from "../../../core/safety/rule_policies.ts";
import { outlineOfLive } from "../keys/outlines.ts";
import { type ClusterChange, withReferences } from "../live/cluster_change.ts";
import { ruleKey, splitKey, workloadsKey } from "../live/index_keys.ts";
import { resourceOfLive, withoutMarks } from "../live/live_resources.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import type { Takeovers } from "./takeovers.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { type StepHistory, type WriteStep, writeStep } from "../plan/step.ts";
import { entriesSelecting } from "../workloads/selection.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

export interface ClusterView {
  readonly desired: Collections;
  readonly objects: ObjectIndex;
  /** The owner label of the plan. Without it, all objects count as the owner's. */
  readonly owner?: string;
  /** The hosts for which `desired` has the objects of a stage. */
  readonly stagedHosts?: ReadonlySet<string>;
  /** Returns a desired entry with its endpoints, also if it is planned with a selector. */
  readonly inlineOf: (planned: Resource) => Resource;
  /** Applies the grants of an entry's source. Absent if no source has restrictions. */
  readonly limitsOf?: ((served: Resource, newest: Resource) => EndpointLimits) | undefined;
}

export interface PlannedChange extends Omit<Change, "resource">, ClusterChange {
  readonly hasRefusedEndpoints?: boolean;
  /** Absent if the change is refused, held or delayed. */
  readonly step?: WriteStep;
}

export class ClusterDestination implements Destination<PlannedChange> {
  readonly writesSingly = true;
  readonly #view: ClusterView;
  readonly #progress: StepHistory;
  readonly #takeovers: Takeovers | undefined;
  /** For each entry, the lists of endpoints that the cluster has refused, the best first. */
  readonly #refused = new Map<PlannedChange, readonly WriteStep[]>();

  constructor(view: ClusterView, progress: StepHistory, takeovers?: Takeovers) {
    this.#view = view;
    this.#progress = progress;
    this.#takeovers = takeovers;
  }

  /** Returns the step of a generated WorkloadEntry as a change for the hosts of its entry. */
  generated(step: WriteStep, cause: BlockCause | undefined): PlannedChange {
    const parent = this.#view.desired.get(SERVICE_ENTRY)?.get(step.parent!);
    const selecting = this.#entriesSelecting(step);
    const entries = parent ? [summarizeDesired(parent), ...selecting] : selecting;
    // Only an endpoint that gets requests can expose them.
    const live = step.resource && !step.isOffer ? selecting.find(isReadable) : undefined;
    const { ports, exportTo } = live ? withReferences({ ...live, live }).before! : NO_REFERENCES;
    const hosts = entries.flatMap(({ hosts }) => hosts);
    const references = { ...NO_REFERENCES, hosts, ports, exportTo };
    // A new host of the entry gets requests only with the entry's own write, which waits for its TLS.
    const after = { ...references, hosts: live?.hosts ?? hosts };
    return { ...step, step, cause, isGenerated: true, before: references, after };
  }

  servedOf({ live }: PlannedChange): Resource | undefined {
    return live && !isGone(live) ? resourceOfLive(live) : undefined;
  }

  sentOf({ kind, resource }: PlannedChange): Resource | undefined {
    return resource && kind === SERVICE_ENTRY ? this.#view.inlineOf(resource) : resource;
  }

  isStaged(host: string): boolean {
    return this.#view.stagedHosts?.has(host) === true;
  }

  isOfRegistry({ step }: PlannedChange): boolean {
    const { desired, objects } = this.#view;
    const own = objects.get(SERVICE_ENTRY, step!.parent!);
    const entry = desired.get(SERVICE_ENTRY)?.get(step!.parent!) ?? (own && resourceOfLive(own));
    return entry !== undefined && isOfRegistry(entry);
  }

  objectsFor(kind: string, host: string): Iterable<TrafficObject> {
    const key = kind === SERVICE_ENTRY ? host : kind === ROUTE ? splitKey(host) : ruleKey(host);
    const { objects, owner, desired } = this.#view;
    const found = trafficObjectsOf(objects.find(key), owner);
    const routes = kind === ROUTE ? desired.get(ROUTE) : undefined;
    if (routes === undefined) return found;
    return found.map((one) => ({ ...one, isUnsent: !one.isForeign && !routes.get(one.name) }));
  }

  rulesFor(host: string): ServedRule[] {
    return servedRulesFor(this.#view.objects, this.#view.owner, host);
  }

  isUnsent({ name, isForeign }: TrafficObject): boolean {
    return !isForeign && this.#view.desired.get(SERVICE_ENTRY)?.get(name) === undefined;
  }

  changesOwner(served: readonly PlannedChange[], wanted: PlannedChange): boolean {
    return this.#takeovers?.takeoverOf(served, [wanted])?.changesOwner === true;
  }

  ownHosts(): Iterable<string> {
    const { objects, owner } = this.#view;
    const all = owner === undefined ? objects.ofKind(SERVICE_ENTRY) : objects.ownedBy(owner);
    return Iterator.from(all).flatMap(({ hosts }) => hosts);
  }

  workloadsOf({ name, spec }: TrafficObject): Iterable<TrafficObject> {
    const { objects, owner } = this.#view;
    const id = spec.workloadSelector?.labels?.[SELECTOR_KEY];
    if (id !== undefined) {
      return trafficObjectsOf(objects.find(workloadsKey(namespaceOf(name), id)), owner);
    }
    const written = objects.ofKind(WORKLOAD_ENTRY)
      .filter((one) => one.selectedAs === undefined && namespaceOf(one.name) === namespaceOf(name));
    return trafficObjectsOf(written, owner);
  }

  limitsOf(change: PlannedChange, served: Resource, newest: Resource): EndpointLimits {
    if (this.#isSettled(change, newest)) return NO_WRITES;
    this.#refused.delete(change);
    const takeover = this.#takeovers?.takeoverOf([change], [{ ...change, name: newest.name }]);
    return {
      ...this.#view.limitsOf?.(served, newest),
      // Another source's endpoints may lack the grants for these hosts, or need a TLS rule.
      ...(takeover?.changesOwner && { mayAdd: () => false }),
      maxEndpoints: MAX_ENDPOINTS,
      mayWrite: (entry) => {
        const step = endpointsStep(change, newest, entry);
        if (!this.#progress.retries.hasFailed(step)) return true;
        this.#refused.set(change, [...this.#refused.get(change) ?? [], step]);
        return false;
      },
    };
  }

  /**
   * Returns the write of a blocked entry's new endpoints, and a retry of a list that has failed.
   */
  endpointSteps(change: PlannedChange, { entry, newest }: Kept): WriteStep[] {
    if (entry === undefined) return [];
    const isChanged = entry !== this.servedOf(change);
    const write = isChanged ? endpointsStep(change, newest!, entry) : [];
    return [write, this.#retryOf(change) ?? []].flat();
  }

  /**
   * Returns the write of a waiting route's weight for a new primary. There is none for a route that
   * the cluster refuses, whose retries it would restart, or that another owner has written.
   */
  switchSteps({ kind, name, live, step, cause }: PlannedChange, { route }: Kept): WriteStep[] {
    if (route === undefined || (step && cause)) return [];
    if (live!.owner !== (this.#view.owner ?? live!.owner)) return [];
    return [{ ...writeStep({ kind, name, live, resource: route }, false), isSwitch: true }];
  }

  #entriesSelecting({ name, live, resource }: WriteStep): LiveObject[] {
    const { selectedAs = "" } = live ?? summarizeDesired(resource!);
    return entriesSelecting({ name, selectedAs }, this.#view.objects);
  }

  /** Retries the best list of endpoints. If it now fails differently, a partial list may pass. */
  #retryOf(change: PlannedChange): WriteStep | undefined {
    const [best, ...parts] = this.#refused.get(change) ?? [];
    return parts.find((part) => this.#progress.retries.predates(part, best!)) ?? best;
  }

  /** Whether a write of the entry's endpoints would race with another, or have no effect. */
  #isSettled(change: PlannedChange, newest: Resource): boolean {
    const { running, unchangedBy } = this.#progress;
    if (change.cause?.code === "slow" && change.resource !== undefined) return true;
    if (running.values().some((step) => step.endpoints && keyOf(step) === keyOf(change))) {
      return true;
    }
    return unchangedBy.get(newest) === change.live!.digest ||
      summarizeDesired(newest).problem !== undefined;
  }
}

/** Returns all owners' rules with exactly this host. See {@link ClusterView.owner}. */
export function servedRulesFor(
  objects: ObjectIndex,
  owner: string | undefined,
  host: string,
): ServedRule[] {
  return [...objects.find(ruleKey(host))].filter((live) => !isGone(live)).map((live) => {
    const { name, labels, rule } = live;
    const outline = scoped(outlineOfLive(live), name, host);
    // An outline lacks the selector, so each such rule counts as selecting workloads of its own.
    const selector = outline.isSelective ? name : "";
    const isForeign = live.owner === undefined || live.owner !== (owner ?? live.owner);
    return { ...outline, name, labels, selector, hasTls: rule?.encrypts === true, isForeign };
  });
}

const NO_WRITES: EndpointLimits = { mayAdd: () => false, mayWrite: () => false };

const NO_REFERENCES: References = {
  identities: [],
  roles: [],
  provides: [],
  needs: [],
  uses: [],
  hosts: [],
  selector: {},
  denies: false,
  encrypts: false,
  encryptedPorts: NO_ENCRYPTED_PORTS,
  ports: [],
  exportTo: [],
  isSelective: false,
};

function endpointsStep(
  { kind, name, live }: PlannedChange,
  newest: Resource,
  kept: Resource,
): WriteStep {
  const { endpoints = [] }: { endpoints?: object[] } = renderResource(kept).spec;
  return { kind, name, verb: "update", live, resource: newest, endpoints, target: kept.version };
}

/** The index does not keep the `spec` of an object without an owner. */
function isReadable(live: LiveObject): boolean {
  return live.owner !== undefined && !isGone(live);
}

function* trafficObjectsOf(
  objects: Iterable<LiveObject>,
  owner: string | undefined,
): Generator<TrafficObject, void> {
  for (const live of objects) {
    if (!isReadable(live)) continue;
    const object = {
      kind: live.kind,
      name: live.name,
      isForeign: (owner ?? live.owner) !== live.owner,
    };
    const spec = JSON.parse(live.spec);
    const labels = () => ({ ...spec.labels, ...withoutMarks(live.labels) });
    if (live.kind !== WORKLOAD_ENTRY) yield { ...object, spec };
    else {
      yield {
        ...object,
        spec: { address: spec.address, labels: labels() },
        workloadPorts: spec.ports,
      };
    }
  }
}
