/**
 * What client views are made of: a service, whether it is our own or was taken from a ServiceEntry of
 * another source, and how the traffic to it is directed.
 *
 * @module
 */
import type { Service } from "../model/service.ts";
import type { EnvoySettings } from "../model/settings.ts";
import type { Headers } from "../wire/messages.ts";
import type { RouteAsks } from "./rules/route_asks.ts";
import type { HostPolicies } from "./rules/traffic_policies.ts";

/** A service as clients are to see it. Immutable; the same object as long as nothing of it changes. */
export interface ServedService {
  /** `namespace/name`; where no service has the hosts, `VirtualService namespace/name`. */
  readonly key: string;
  /** `hosts` are those that no service before it in the catalogue has. */
  readonly service: Service;
  readonly traffic: Traffic;
  /** Whether there are but routes for its hosts, since no service has them; absent: not. */
  readonly routesOnly?: true;
}

/** How traffic to a service is directed: of VirtualServices and DestinationRules, its own or others'. */
export interface Traffic {
  /** Labels of the endpoints of each subset, by its name; in the order of names. */
  readonly subsets: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** Routes of HTTP, HTTP2 and GRPC ports; the first that matches counts. Empty: all goes to the service. */
  readonly http: readonly HttpRoute[];
  /** Routes of TCP and TLS ports; the first that is for the port counts. None: all goes to the service. */
  readonly streams: readonly StreamRoute[];
  /** Name of the VirtualService, `namespace/name`, that the routes are of. Absent: there is none. */
  readonly virtualService?: string;
  /** The hosts that the routes are for, perhaps wildcards. Absent: there are no routes. */
  readonly ruled?: readonly string[];
  /** What is said of connections to its hosts, by host. Absent: nothing of any. */
  readonly policies?: ReadonlyMap<string, HostPolicies>;
  /** What the rules ask for and no client here gets, each as a text for a person. */
  readonly unserved: readonly string[];
  /** Rules for its hosts that others go before, each as a text for a person. Absent: none. */
  readonly overruled?: readonly string[];
  /** The other services that traffic is sent to, by the host that it is sent to; a host that is not there is none's. */
  readonly elsewhere?: ReadonlyMap<string, Elsewhere>;
}

/** Another service that traffic is sent to. */
export interface Elsewhere {
  /** `hosts` are those that no service before it in the catalogue has; its selector's endpoints are left out. */
  readonly service: Service;
  /** Its subsets, as {@link Traffic} has them. */
  readonly subsets: Traffic["subsets"];
  readonly policies?: ReadonlyMap<string, HostPolicies>;
}

/** Where traffic goes. */
export interface Target {
  /** A host, perhaps of another service. */
  readonly host: string;
  /** Absent: all its endpoints. */
  readonly subset?: string;
  /** Port of the target service; absent: the port that was called. */
  readonly port?: number;
}

/** Where some share of the traffic goes. */
export interface WeightedTarget extends Target {
  /** Share relative to the other targets; more than 0. */
  readonly weight: number;
  /** What is changed of the headers of requests that go there, and of their answers. */
  readonly headers?: Headers;
}

/** Where connections go. */
export interface StreamRoute {
  /** For which ports it is: those that pass TLS on, or all that are neither that nor HTTP. */
  readonly kind: "tcp" | "tls";
  /** Port that was called; absent: any. */
  readonly port?: number;
  /** Of TLS, server names that are asked for, perhaps wildcards; absent: any that the rules are for. */
  readonly names?: readonly string[];
  /** Empty: such connections are not to reach the service. */
  readonly to: readonly WeightedTarget[];
}

/** One route. */
export interface HttpRoute {
  /** Any of these; empty: every request. */
  readonly matches: readonly HttpMatch[];
  /** Empty: what matches is not to reach the service, and clients have nothing else for it. */
  readonly to: readonly WeightedTarget[];
  /** Milliseconds; absent: none. */
  readonly timeout?: number;
  /** What else is to be done with requests; absent: nothing. */
  readonly asks?: RouteAsks;
}

/** What a request must be like; all that is given must fit. */
export interface HttpMatch {
  readonly path?: TextMatch;
  readonly method?: TextMatch;
  /** Whether letters of the path may be of either case; absent: not. */
  readonly anyCase?: true;
  readonly headers: Readonly<Record<string, TextMatch>>;
  /** Headers that it must not have like this; absent: none. */
  readonly without?: Readonly<Record<string, TextMatch>>;
  /** Parameters of the query; absent: any. */
  readonly queryParams?: Readonly<Record<string, TextMatch>>;
  /** Port that was called; absent: any. */
  readonly port?: number;
}

/** How a text must be. `present`: it must be there at all. */
export type TextMatch =
  | { readonly kind: "exact" | "prefix" | "regex"; readonly value: string }
  | { readonly kind: "present" };

/** Every service of a snapshot as clients are to see it. */
export interface Catalogue {
  /** By key; in the order of keys. */
  readonly services: ReadonlyMap<string, ServedService>;
  readonly context: ViewContext;
}

/** What views are made with besides services. The same object as long as it says the same. */
export interface ViewContext {
  /** `defaults.namespace`: where short names conflict, those of this namespace win. */
  readonly namespace: string;
  /** `defaults.domain`. */
  readonly domain: string;
  readonly envoy: EnvoySettings;
}
