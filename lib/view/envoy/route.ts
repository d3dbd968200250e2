/** Builds Envoy route configurations: one for each port, with a virtual host for each service. */
import { sameStrings } from "../../base/text.ts";
import type { Service, ServicePort } from "../../model/service.ts";
import { type Partially, routeConfigurationCodec, type VirtualHost } from "../../wire/messages.ts";
import type { Assembled, OwnedPart } from "../translator.ts";
import type { ViewContext } from "../served_service.ts";
import { type Domain, domainsOf, resolveDomains } from "../shared/domains.ts";
import { portRoutes } from "../shared/routes.ts";
import type { RoutedService } from "../shared/targets.ts";
import { forwardPort } from "./extensions.ts";
import { DEFAULT_RETRIES } from "./retries.ts";
import { largestBodySize, MAX_BODY_BYTES, routeOf } from "./route_actions.ts";
import { bytesResource } from "../shared/view_resource.ts";

/** A service's part of the route configuration of a port. */
export interface RoutePart {
  readonly kind: "routes";
  readonly port: number;
  readonly domains: readonly Domain[];
  /** The virtual host without its domains. */
  readonly virtualHost: Partially<VirtualHost>;
}

export function routesName(port: number): string {
  return String(port);
}

/** A route part and the problems found while building it. */
export interface RoutePartResult {
  readonly part: RoutePart;
  /** Destination hosts, ports and subsets that do not exist. */
  readonly missing: readonly string[];
  /** Mirror hosts, ports and subsets that do not exist. */
  readonly missingMirrors: readonly string[];
  /** Descriptions of the route features that Envoy does not accept. */
  readonly refused: readonly string[];
}

/** Builds the service's part of the route configuration for a port. */
export function routePart(
  routed: RoutedService,
  port: ServicePort,
  { envoy: { portOffset } }: ViewContext,
): RoutePartResult {
  const { routes, missing, missingMirrors } = portRoutes(routed, port);
  const { service } = routed;
  const refused: string[] = [];
  const called = {
    number: port.number + portOffset,
    refuse: (what: string) => void refused.push(what),
  };
  const virtualHost = {
    name: virtualHostName(service, port),
    routes: routes.map((route) => routeOf(route, called)),
    retryPolicy: DEFAULT_RETRIES,
    typedPerFilterConfig: service.resolution === "DYNAMIC_DNS"
      ? forwardPort(port.targetPort ?? port.number)
      : undefined,
  };
  const { number } = port;
  const all = domainsOf(service, portOffset === 0 ? [number] : [number, number + portOffset]);
  // A route-only entry has no service name to derive short names from.
  const domains = routed.routesOnly === undefined ? all : all.filter(({ rank }) => rank === 0);
  const part = { kind: "routes", port: number, domains, virtualHost } as const;
  return { part, missing, missingMirrors, refused };
}

function virtualHostName({ hosts }: Service, { number }: ServicePort): string {
  return `${hosts[0]}:${number}`;
}

/** Assembles route configurations. A virtual host is encoded once, however often others change. */
export class RouteAssembler {
  readonly #encoded = new WeakMap<RoutePart, Encoded>();

  assemble(
    name: string,
    parts: readonly OwnedPart<RoutePart>[],
    { namespace }: ViewContext,
  ): Assembled {
    const claims = parts.map(({ key, data: { domains } }) => ({ key, domains }));
    const { granted, findings } = resolveDomains(claims, namespace, `port ${name}`);
    const hosts = parts.flatMap(({ data }, index) => {
      const domains = granted[index]!;
      return domains.length === 0 ? [] : [this.#encode(data, domains)];
    });
    if (hosts.length === 0) return { findings };
    // Concatenating protobuf messages merges their fields.
    const bytes = concat([routeConfigurationCodec.encode({ name }), ...hosts]);
    return { resource: bytesResource(name, bytes), findings };
  }

  /** Encodes a route configuration that contains only this virtual host. */
  #encode(part: RoutePart, domains: readonly string[]): Uint8Array {
    const cached = this.#encoded.get(part);
    if (cached !== undefined && sameStrings(cached.domains, domains)) return cached.bytes;
    const longest = largestBodySize(part.virtualHost.routes ?? []);
    const bytes = routeConfigurationCodec.encode({
      virtualHosts: [{ ...part.virtualHost, domains }],
      // The last value wins when messages are merged, so use one that suits every virtual host.
      ...(longest > DEFAULT_MAX_BODY_BYTES
        ? { maxDirectResponseBodySizeBytes: { value: MAX_BODY_BYTES } }
        : {}),
    });
    this.#encoded.set(part, { domains, bytes });
    return bytes;
  }
}

/** Envoy's default size limit for a direct response body, in bytes. */
const DEFAULT_MAX_BODY_BYTES = 4096;

interface Encoded {
  readonly domains: readonly string[];
  readonly bytes: Uint8Array;
}

function concat(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
