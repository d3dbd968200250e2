/** The input to client views: local and remote services, each with its traffic rules. */
import type { SortedMap } from "../../base/util/sorted_map.ts";
import type { Service, ServicePort } from "../../base/model/service.ts";
import type { EnvoySettings } from "../../base/model/settings.ts";
import type { Headers } from "../../base/wire/messages.ts";
import type { RouteFeatures, RouteTarget } from "./rules/route_features.ts";
import type { HostPolicies } from "./rules/traffic_policies.ts";
import type { Omission } from "./rules/omission.ts";

/**
 * A service as clients see it. Immutable, and keeps its object identity until it changes. If its
 * hosts differ in rules or ports, this is their first group.
 */
export interface ServedService extends HostGroup {
  /** `namespace/name`, or `VirtualService namespace/name` if no service has the hosts. */
  readonly key: string;
  /** Set if no service has the hosts, so that only routes are served. */
  readonly routesOnly?: true;
  /** The groups after the first. Each is translated as a service of its own, with the same key. */
  readonly otherGroups?: readonly ServedService[];
  /** Set on the members of `otherGroups`. The service's addresses lead to the first group. */
  readonly secondary?: true;
  /** The service's place among services that share a TCP port, unless it is the default. */
  readonly place?: number;
}

/** Hosts of one service that have the same rules and ports. */
export interface HostGroup {
  /** The service, with only these hosts and the ports on which it serves them. */
  readonly service: Service;
  readonly traffic: Traffic;
  /** Set if other services add ports to these hosts. In the order of the services' keys. */
  readonly allPorts?: readonly ServicePort[];
  /** Set if the clients' Sidecar omits the hosts, so that only routes can lead to them. */
  readonly clustersOnly?: true;
}

/** The traffic rules for a service, from all VirtualServices and DestinationRules that apply. */
export interface Traffic {
  /** Endpoint labels of each subset, sorted by subset name. */
  readonly subsets: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /**
   * Routes for HTTP, HTTP2 and GRPC ports. The first match wins. If empty, all requests go to the
   * service.
   */
  readonly http: readonly HttpRoute[];
  /**
   * Routes for TCP and TLS ports. The first route for the port wins, of those with the most specific
   * SNI name. If there is none, all connections go to the service.
   */
  readonly streams: readonly StreamRoute[];
  /** `namespace/name` of the first VirtualService that applies, if any. */
  readonly virtualService?: string;
  /** The hosts that the routes apply to, possibly wildcards. Absent if there are no routes. */
  readonly ruleKey?: readonly string[];
  /** Traffic policies by host. */
  readonly policies?: ReadonlyMap<string, HostPolicies>;
  /** The rule features that no xDS client gets. */
  readonly unserved: readonly Omission[];
  /** The rules for these hosts that lose to other rules. */
  readonly overruled?: readonly Omission[];
  /** Destinations outside the group, by host. Hosts without a service are omitted. */
  readonly elsewhere?: ReadonlyMap<string, ExternalDestination>;
}

/** A host that a route leads to. */
export interface ExternalDestination {
  /** The group that has the host. `endpoints` excludes those matched by the workload selector. */
  readonly service: Service;
  /** The groups of other services that add ports to the host. */
  readonly otherPorts?: readonly Service[];
  readonly subsets: Traffic["subsets"];
  readonly policies?: ReadonlyMap<string, HostPolicies>;
}

/** A destination for a share of the traffic. */
export interface WeightedTarget extends RouteTarget {
  /** Weight relative to the other targets. Greater than 0. */
  readonly weight: number;
  /** Header changes for requests to this target and for their responses. */
  readonly headers?: Headers;
}

/** A TCP or TLS route. */
export interface StreamRoute {
  /** `tls` applies to TLS passthrough ports, and `tcp` to all other non-HTTP ports. */
  readonly kind: "tcp" | "tls";
  /** The port that was called. Absent matches any port. */
  readonly port?: number;
  /** SNI names of a TLS route, possibly wildcards. Absent names each host exactly. */
  readonly names?: readonly string[];
  /** If empty, matching connections must not reach the service. */
  readonly to: readonly WeightedTarget[];
}

export interface HttpRoute {
  /** Identifies the route in findings, for example `http route 1`. */
  readonly of?: string;
  /** The index in the VirtualService's `http`. For a delegate's route, that of the delegating one. */
  readonly index?: number;
  /** Set if the route comes from another VirtualService than that of its {@link Traffic}. */
  readonly virtualService?: string;
  /** The route applies if any of these matches. Empty matches every request. */
  readonly matches: readonly HttpMatch[];
  /** If empty, matching requests must not reach the service and have no other destination. */
  readonly to: readonly WeightedTarget[];
  /** Milliseconds. Absent means no timeout. */
  readonly timeout?: number;
  /** Further request handling, such as retries and rewrites. */
  readonly features?: RouteFeatures;
}

/** Conditions on a request. All of them must hold. */
export interface HttpMatch {
  readonly path?: ValueMatch;
  readonly method?: ValueMatch;
  /** Set if the path is matched case-insensitively. */
  readonly anyCase?: true;
  readonly headers: Readonly<Record<string, ValueMatch>>;
  /** Headers that must not match. */
  readonly without?: Readonly<Record<string, ValueMatch>>;
  readonly queryParams?: Readonly<Record<string, ValueMatch>>;
  /** The port that was called. Absent matches any port. */
  readonly port?: number;
}

/** A condition on a string. `present` matches any value. */
export type ValueMatch =
  | { readonly kind: "exact" | "prefix" | "regex"; readonly value: string }
  | { readonly kind: "present" };

/** All services of a snapshot, as clients see them. */
export interface Catalogue {
  readonly services: SortedMap<ServedService>;
  readonly context: ViewContext;
}

/** The settings that views depend on. Keeps its object identity until it changes. */
export interface ViewContext {
  /** `defaults.namespace`. Services in this namespace win conflicts between short names. */
  readonly namespace: string;
  /** The clients' namespace, or one that sees the same. Absent if it has no effect. */
  readonly clientNamespace?: string;
  /** The suffix that completes short hosts in traffic rules. */
  readonly domain: string;
  /** `defaults.addresses`. */
  readonly addressRange?: string;
  readonly envoy: EnvoySettings;
  /** The ports of Envoy's listeners that an endpoint at `envoy.bind` has too. */
  readonly loopingPorts?: readonly number[];
}
