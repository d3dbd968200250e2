/**
 * Builds Listener resources for gRPC clients. A client requests the Listener named by the part of
 * its target after `xds:///`, so a service needs one for each name it can be dialled by.
 */
import { formatHostPort } from "../../../base/util/host_port.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import {
  httpConnectionManagerCodec,
  httpFaultCodec,
  type HttpFilter,
  listenerCodec,
  routerCodec,
} from "../../../base/wire/messages.ts";
import type { Part } from "../translator.ts";
import { FAULT_FILTER } from "../shared/faults.ts";
import { viewResource } from "../shared/view_resource.ts";
import { routesName } from "./routes.ts";
import { temporary } from "../../../base/wire/slabs.ts";

/** A service's claim to a Listener name. */
export interface GrpcListener {
  /** Name of the RouteConfiguration. */
  readonly routes: string;
  /** Lower ranks win conflicts: 0 for full hosts, 1 for aliases. */
  readonly rank: number;
  /** Set if the routes use fault injection. */
  readonly fault?: true;
}

/**
 * Returns a part for each name of the service, both without a port and with each of the ports.
 * `hostPorts` includes the ports that other services add to the hosts. A host without a port is
 * left to the service that has the default one.
 * Wildcard hosts are skipped, because clients request the exact name that they dial.
 */
export function listenerParts(
  service: Service,
  hostPorts: readonly ServicePort[],
  fault: boolean,
): Part<GrpcListener>[] {
  const { hosts, aliases, ports } = service;
  const fallback = defaultPort(ports);
  if (fallback === undefined) return [];
  const parts = new Map<string, GrpcListener>();
  const add = (name: string, port: number, rank: number) => {
    if (!parts.has(name)) {
      parts.set(name, { routes: routesName(service, port), rank, ...(fault ? { fault } : {}) });
    }
  };
  const hasDefault = defaultPort(hostPorts)?.number === fallback.number;
  for (const [names, rank] of [[hosts, 0], [aliases, 1]] as const) {
    for (const name of names) {
      if (name.includes("*")) continue;
      if (hasDefault || !hosts.includes(name.toLowerCase())) add(name, fallback.number, rank);
      for (const { number } of ports) add(formatHostPort(name, number), number, rank);
    }
  }
  return Array.from(parts, ([name, data]) => ({ type: "Listener", name, data }));
}

/** Builds an API listener that refers to the service's routes. */
export function grpcListener(name: string, { routes, fault }: GrpcListener): Resource {
  const manager = httpConnectionManagerCodec.pack({
    rds: { routeConfigName: routes, configSource: { ads: {}, resourceApiVersion: "V3" } },
    httpFilters: [...(fault === undefined ? [] : [FAULT]), ROUTER],
  }, temporary);
  return viewResource(listenerCodec, name, { name, apiListener: { apiListener: manager } });
}

/** Returns the port for targets that name none: the first GRPC or HTTP2 port, or else the first. */
function defaultPort(ports: readonly ServicePort[]): ServicePort | undefined {
  return ports.find(({ protocol }) => protocol === "GRPC" || protocol === "HTTP2") ?? ports[0];
}

/** Optional, so that libraries without fault injection ignore the filter. */
const FAULT: HttpFilter = {
  name: FAULT_FILTER,
  typedConfig: httpFaultCodec.pack({}),
  isOptional: true,
};

const ROUTER: HttpFilter = {
  name: "envoy.filters.http.router",
  typedConfig: routerCodec.pack({}),
  isOptional: false,
};
