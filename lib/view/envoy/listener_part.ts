/**
 * What a service adds to the listener of a port.
 *
 * @module
 */
import type { ServicePort } from "../../model/service.ts";
import type { ViewContext, WeightedTarget } from "../served_service.ts";
import { protocolClass } from "../shared/names.ts";
import {
  type ClusterShare,
  clusterShares,
  type Directed,
  wholeCluster,
  wholeShare,
} from "../shared/targets.ts";
import { nameGroups, streamTargets } from "../shared/streams.ts";
import type { Partially, TcpProxy } from "../../wire/messages.ts";
import { policyFor } from "../rules/traffic_policies.ts";
import { streamsOf } from "./connection_pool.ts";
import { hashesSource } from "./hash_policies.ts";
import { anyAsks } from "../rules/route_asks.ts";
import { passesThrough } from "./passthrough.ts";
import { type Prefix, prefixesOf } from "./prefixes.ts";

/** A service's part of the listener of a port. */
export type ListenerPart = HttpPart | TlsPart | TcpPart;

interface AnyPart {
  readonly port: number;
  /** Addresses of the service. */
  readonly prefixes: readonly Prefix[];
  /** Connections go on to where they were meant to go. */
  readonly originalDst: boolean;
}

/** Its virtual host is in the route configuration of the port. */
export interface HttpPart extends AnyPart {
  readonly kind: "http";
  /** Requests go to whatever host they name. */
  readonly forwardProxy: boolean;
  readonly grpcWeb: boolean;
  /** Whether requests are to be delayed or refused on purpose. */
  readonly fault: boolean;
  /** Whether it is said what pages of other origins may ask. */
  readonly cors: boolean;
}

/** TLS, passed through by the name that is asked for. */
export interface TlsPart extends AnyPart {
  readonly kind: "tls";
  /** Of filter chains; differs for parts of one service. */
  readonly label: string;
  /** That of the cluster of all its endpoints. */
  readonly name: string;
  readonly hosts: readonly string[];
  readonly aliases: readonly string[];
  readonly shares: readonly ClusterShare[];
  readonly proxy: Partially<TcpProxy>;
  /** Connections go to whatever name is asked for, on this port. */
  readonly forwardPort?: number;
}

/** Anything else, passed through by address or by the port alone. */
export interface TcpPart extends AnyPart {
  readonly kind: "tcp";
  /** That of the cluster of all its endpoints. */
  readonly name: string;
  readonly shares: readonly ClusterShare[];
  /** What is said of how long connections stay, and of how an endpoint is chosen. */
  readonly proxy: Partially<TcpProxy>;
}

/** Name of the listener of a port. */
export function listenerName(port: number): string {
  return `outbound|${port}`;
}

/** Port that the listener of a service's port is bound to; more than 65535 cannot be. */
export function boundPort(port: number, { envoy }: ViewContext): number {
  return port + envoy.portOffset;
}

/** What a service adds to a listener. */
export interface ListenerParts {
  /** None: nothing that could be reached. Several: names whose TLS goes to different targets. */
  readonly parts: readonly ListenerPart[];
  /** What of its targets is missing. */
  readonly missing: readonly string[];
  /** Hosts that no route of TLS is for; absent: none. */
  readonly unrouted?: readonly string[];
}

/** What the service adds to the listener of this port. */
export function listenerParts(directed: Directed, port: ServicePort): ListenerParts {
  const { service, traffic } = directed;
  const common = {
    port: port.number,
    prefixes: prefixesOf(service.addresses),
    originalDst: service.resolution === "NONE" || passesThrough(directed, port),
  };
  const dynamic = service.resolution === "DYNAMIC_DNS";
  const kind = protocolClass(port);
  if (kind === "http") {
    const grpcWeb = port.protocol === "GRPC-WEB";
    const asks = {
      fault: anyAsks(traffic.http, "fault"),
      cors: anyAsks(traffic.http, "corsPolicy"),
    };
    return { parts: [{ kind, ...common, forwardProxy: dynamic, grpcWeb, ...asks }], missing: [] };
  }
  if (kind === "tls") return tlsParts(directed, port, common);
  const { streams, missing } = streamsTo(directed, port, streamTargets(service, traffic, port));
  // Only a name can be looked up, and only TLS says one.
  const reached = streams !== undefined && !dynamic;
  return { parts: reached ? [{ kind: "tcp", ...common, ...streams }] : [], missing };
}

function tlsParts(directed: Directed, port: ServicePort, common: AnyPart): ListenerParts {
  const { service, traffic } = directed;
  const dynamic = service.resolution === "DYNAMIC_DNS";
  const forward = dynamic ? { forwardPort: port.targetPort ?? port.number } : {};
  const { groups, unrouted } = nameGroups(service, traffic, port);
  const made = groups.map(({ hosts, aliases, to }, index) => {
    const { streams, missing } = streamsTo(directed, port, to);
    const label = wholeCluster(service, port) + (index === 0 ? "" : ` for ${hosts[0]}`);
    const part = streams && {
      kind: "tls" as const,
      ...common,
      ...streams,
      label,
      hosts,
      aliases,
      ...forward,
    };
    return { parts: part === undefined ? [] : [part], missing };
  });
  return {
    parts: made.flatMap(({ parts }) => parts),
    missing: made.flatMap(({ missing }) => missing),
    unrouted,
  };
}

/** What of connections is the same for every protocol; no streams: none of the targets exists. */
function streamsTo(
  directed: Directed,
  port: ServicePort,
  targets: readonly WeightedTarget[] | undefined,
) {
  const { shares, missing } = targets === undefined
    ? { shares: [wholeShare(directed, port)], missing: [] }
    : clusterShares(directed, port, targets);
  if (shares.length === 0) return { streams: undefined, missing };
  const name = wholeCluster(directed.service, port);
  return { streams: { name, shares, proxy: proxyOf(directed, port, shares) }, missing };
}

/** What the service's DestinationRule says, and those of where connections go. */
function proxyOf(
  { service, traffic }: Directed,
  port: ServicePort,
  shares: readonly ClusterShare[],
): Partially<TcpProxy> {
  const policies = traffic.policies?.get(service.hosts[0]!);
  return {
    ...streamsOf(policyFor(policies, port.number)?.connectionPool),
    ...(hashesSource(shares) ? { hashPolicy: [{ sourceIp: {} }] } : {}),
  };
}
