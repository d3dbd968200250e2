/**
 * Routes as Envoy has them: a route configuration for each port, with a virtual host for each service.
 *
 * @module
 */
import type { Service, ServicePort } from "../../model/service.ts";
import { type Partially, routeConfigurationCodec, type VirtualHost } from "../../wire/messages.ts";
import type { Assembled, OwnedPart } from "../translator.ts";
import type { ViewContext } from "../served_service.ts";
import { type Domain, domainsOf, settleDomains } from "../shared/domains.ts";
import { portRoutes } from "../shared/routes.ts";
import type { Directed } from "../shared/targets.ts";
import { forwardPort } from "./extensions.ts";
import { RETRIES } from "./retries.ts";
import { LONGEST_ANSWER, longestAnswer, routeOf } from "./route_actions.ts";
import { bytesResource } from "../shared/view_resource.ts";

/** A service's part of the route configuration of a port. */
export interface RoutePart {
  readonly kind: "routes";
  readonly port: number;
  readonly domains: readonly Domain[];
  /** Without the domains. */
  readonly virtualHost: Partially<VirtualHost>;
}

/** Name of the route configuration of a port. */
export function routesName(port: number): string {
  return String(port);
}

/** What comes of the routes of a service's port. */
export interface MadeRoutes {
  readonly part: RoutePart;
  /** What of its targets is missing. */
  readonly missing: readonly string[];
  /** The same of what should get copies. */
  readonly missingMirrors: readonly string[];
  /** What of its routes Envoy does not take, each as a text for a person. */
  readonly refused: readonly string[];
}

/** What the service adds to the route configuration of this port. */
export function routePart(
  directed: Directed,
  port: ServicePort,
  { envoy: { portOffset } }: ViewContext,
): MadeRoutes {
  const { routes, missing, missingMirrors } = portRoutes(directed, port);
  const { service } = directed;
  const refused: string[] = [];
  const called = {
    number: port.number + portOffset,
    refuse: (what: string) => void refused.push(what),
  };
  const virtualHost = {
    name: virtualHostName(service, port),
    routes: routes.map((route) => routeOf(route, called)),
    retryPolicy: RETRIES,
    typedPerFilterConfig: service.resolution === "DYNAMIC_DNS"
      ? forwardPort(port.targetPort ?? port.number)
      : undefined,
  };
  const { number } = port;
  const all = domainsOf(service, portOffset === 0 ? [number] : [number, number + portOffset]);
  // Who has no service has no names that are made of one's.
  const domains = directed.routesOnly === undefined ? all : all.filter(({ rank }) => rank === 0);
  const part = { kind: "routes", port: number, domains, virtualHost } as const;
  return { part, missing, missingMirrors, refused };
}

function virtualHostName({ hosts }: Service, { number }: ServicePort): string {
  return `${hosts[0]}:${number}`;
}

/** Puts route configurations together. Each virtual host is encoded once, however often its neighbours change. */
export class RouteAssembler {
  readonly #encoded = new WeakMap<RoutePart, Encoded>();

  /** The route configuration of a port. */
  assemble(
    name: string,
    parts: readonly OwnedPart<RoutePart>[],
    { namespace }: ViewContext,
  ): Assembled {
    const claims = parts.map(({ key, data: { domains } }) => ({ key, domains }));
    const { granted, findings } = settleDomains(claims, namespace, `port ${name}`);
    const hosts = parts.flatMap(({ data }, index) => {
      const domains = granted[index]!;
      return domains.length === 0 ? [] : [this.#encode(data, domains)];
    });
    if (hosts.length === 0) return { findings };
    // Messages that follow each other are one: their fields come together.
    const bytes = concat([routeConfigurationCodec.encode({ name }), ...hosts]);
    return { resource: bytesResource(name, bytes), findings };
  }

  /** A route configuration of this virtual host alone. */
  #encode(part: RoutePart, domains: readonly string[]): Uint8Array {
    const had = this.#encoded.get(part);
    if (had !== undefined && sameTexts(had.domains, domains)) return had.bytes;
    const longest = longestAnswer(part.virtualHost.routes ?? []);
    const bytes = routeConfigurationCodec.encode({
      virtualHosts: [{ ...part.virtualHost, domains }],
      // Of several the last counts, so it is one that is enough for all.
      ...(longest > USUAL_ANSWER
        ? { maxDirectResponseBodySizeBytes: { value: LONGEST_ANSWER } }
        : {}),
    });
    this.#encoded.set(part, { domains, bytes });
    return bytes;
  }
}

/** Bytes of the longest answer that Envoy gives itself where nothing else is said. */
const USUAL_ANSWER = 4096;

interface Encoded {
  readonly domains: readonly string[];
  readonly bytes: Uint8Array;
}

function sameTexts(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, i) => text === b[i]);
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
