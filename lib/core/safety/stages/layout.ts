/**
 * An edit of a route is served in stages. This file defines the model on which the stages are
 * decided. A layout lists the routes, subsets and endpoints of some hosts, whichever Istio objects
 * hold them. A target is the set of endpoints to which a route sends traffic.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Subset, VirtualService, WorkloadEntry } from "../../../base/wire/istio.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { withTraffic } from "../resolve/needs.ts";

export interface Decoded<Spec> {
  readonly resource: Resource;
  readonly spec: Spec;
  /** The labels of the metadata. */
  readonly labels: StringMap;
}

export interface LayoutRoute {
  readonly name: string;
  readonly spec: VirtualService;
  /** The VirtualService that supplies the route's metadata. */
  readonly origin: Decoded<VirtualService>;
  /** Set if no object exists, and `spec` describes what Istio does without one. */
  readonly isImplicit?: boolean;
}

export interface DefinedSubset {
  /** The name of its DestinationRule. */
  readonly rule: string;
  readonly host: string;
  readonly spec: Subset;
}

export interface LayoutEndpoint {
  readonly hosts: readonly string[];
  readonly labels: StringMap;
  /** Set if stages can neither change nor delay it, such as an instance of a registry. */
  readonly isFixed?: boolean;
  /** Set for an inline endpoint. */
  readonly inline?: {
    /** The name of its ServiceEntry. */
    readonly entry: string;
    readonly spec: WorkloadEntry;
    /** The id of the entry's first endpoint with this address and these ports. */
    readonly firstId: string;
  };
  /** Set for a WorkloadEntry. */
  readonly workload?: Decoded<WorkloadEntry>;
}

/** By an id that an endpoint keeps when its labels change. */
export type LayoutEndpoints = ReadonlyMap<string, LayoutEndpoint>;

export interface TrafficLayout {
  readonly routes: readonly LayoutRoute[];
  readonly subsets: readonly DefinedSubset[];
  readonly endpoints: LayoutEndpoints;
  /** The hosts that have an entry. One with a selector may have pods besides `endpoints`. */
  readonly hosts: ReadonlyMap<string, "inline" | "selector">;
}

export interface LayoutTarget {
  /** Equal for targets with the same host, subset name and labels. */
  readonly id: string;
  /** Equal for targets that select the same endpoints. */
  readonly selection: string;
  readonly host: string;
  /** Empty for a destination without a subset. */
  readonly name: string;
  readonly labels: StringMap;
  /** Absent for a destination without a subset, and for one whose subset no rule defines. */
  readonly subset: DefinedSubset | undefined;
  /** The target's fraction of the traffic, as an average over the routes. */
  readonly share: number;
}

export function targetOf(
  host: string,
  name: string,
  subset?: DefinedSubset,
  share = 0,
): LayoutTarget {
  const labels = subset?.spec.labels ?? {};
  const selection = `${host} ${subset || name === "" ? canonicalJson(labels) : name}`;
  return { id: `${name} ${selection}`, selection, host, name, labels, subset, share };
}

/** Returns a target for each destination that gets traffic. */
export function targetsOf({ routes, subsets }: TrafficLayout): LayoutTarget[] {
  const definitions = Map.groupBy(subsets, ({ host, spec }) => `${host} ${spec.name}`);
  const splits = routes.flatMap(({ spec }) => [...spec.http, ...spec.tls, ...spec.tcp])
    .map(({ route }) => withTraffic(route))
    .filter((split) => split.length > 0);
  return splits.flatMap((split) => {
    const total = split.reduce((sum, { weight }) => sum + (weight || 1), 0);
    return split.flatMap(({ destination, weight }) => {
      const host = destination?.host.toLowerCase() ?? "";
      const name = destination?.subset ?? "";
      const share = (weight || 1) / total / splits.length;
      const defined = definitions.get(`${host} ${name}`) ?? [undefined];
      return defined.map((subset) => targetOf(host, name, subset, share / defined.length));
    });
  });
}

/** Whether a target has all endpoints of its host. */
export function selectsAll(target: LayoutTarget): boolean {
  return !isUndefined(target) && Object.keys(target.labels).length === 0;
}

export function isUndefined({ name, subset }: LayoutTarget): boolean {
  return name !== "" && subset === undefined;
}

export function selects(target: LayoutTarget, endpoint: LayoutEndpoint | undefined): boolean {
  return endpoint !== undefined && !isUndefined(target) && endpoint.hosts.includes(target.host) &&
    hasLabels(endpoint, target.labels);
}

export function hasMember(target: LayoutTarget, endpoints: LayoutEndpoints): boolean {
  return endpoints.values().some((endpoint) => selects(target, endpoint));
}

/** Returns the ids of the endpoints that a target selects. */
export function membersOf(target: LayoutTarget, endpoints: LayoutEndpoints): string[] {
  return endpoints.keys().filter((id) => selects(target, endpoints.get(id))).toArray();
}
