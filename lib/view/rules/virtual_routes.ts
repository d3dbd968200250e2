/**
 * A VirtualService as routes: as much of it as clients that are served directly can be given. What
 * they cannot is named, and nothing is let through that the VirtualService would not: what a match
 * that cannot be told apart may be of gets an error, and no later route takes it.
 *
 * @module
 */
import type { Destination, Duration, Headers, VirtualService } from "../../wire/messages.ts";
import { MAX_TIME, millisecondsOf } from "../shared/durations.ts";
import { type ClientPlace, hasLabels } from "../client_place.ts";
import { asksOf } from "./route_asks.ts";
import type {
  HttpMatch,
  HttpRoute,
  StreamRoute,
  Target,
  TextMatch,
  Traffic,
  WeightedTarget,
} from "../served_service.ts";

/** What a VirtualService says, its subsets apart. */
export type VirtualRoutes = Pick<Traffic, "http" | "streams" | "unserved">;

type WrittenRoute = VirtualService["http"][number];
type WrittenMatch = WrittenRoute["match"][number];
type Written = NonNullable<WrittenMatch["uri"]>;
type WrittenTarget = Pick<WrittenRoute["route"][number], "destination" | "weight"> & {
  readonly headers?: Headers;
};
type TcpMatch = VirtualService["tcp"][number]["match"][number];
type TlsMatch = VirtualService["tls"][number]["match"][number];

/**
 * The routes of a VirtualService for clients at this place; `fullHost` completes a host's name. A match
 * by `sourceLabels` or `sourceNamespace` is none for a client that does not say that it has those.
 */
export function routesOf(
  object: VirtualService,
  fullHost: (host: string) => string,
  client: ClientPlace = NOWHERE,
): VirtualRoutes {
  const reader = new RouteReader(fullHost, client);
  const hosts = object.hosts.map(fullHost);
  const isFor = (match: AnyMatch) => isOfMesh(match) && isFrom(match, client);
  const http = object.http.flatMap((route, index) => reader.http(route, `http route ${index + 1}`));
  const streams = [
    ...object.tcp.flatMap(({ match, route }, index) => {
      const matches = match.filter(isFor).map((one) => ({ port: one.port, odd: oddTcp(one) }));
      return match.length > 0 && matches.length === 0
        ? []
        : reader.stream("tcp", matches, route, `tcp route ${index + 1}`);
    }),
    ...object.tls.flatMap(({ match, route }, index) => {
      const matches = match.filter((one) => isFor(one) && isOf(one, hosts, fullHost))
        .map((one) => ({
          port: one.port,
          odd: oddTls(one),
          ...namesOf(one.sniHosts.map(fullHost), hosts),
        }));
      return match.length > 0 && matches.length === 0
        ? []
        : reader.stream("tls", matches, route, `tls route ${index + 1}`);
    }),
  ];
  return { http, streams, unserved: reader.unserved };
}

/** Where a client is that says nothing of it. */
const NOWHERE: ClientPlace = { labels: {} };

/** What every match says of where it is for. */
type AnyMatch = Pick<WrittenMatch, "gateways" | "sourceLabels" | "sourceNamespace">;

/** A match of connections: the port (0: any), and what of it cannot be told apart. */
interface StreamMatch {
  readonly port: number;
  readonly odd: string | undefined;
  /** Server names; absent: all that the VirtualService is for. */
  readonly names?: readonly string[];
}

/** Reads routes, and remembers what of them is not served. */
class RouteReader {
  readonly unserved: string[] = [];
  readonly #fullHost: (host: string) => string;
  readonly #client: ClientPlace;

  constructor(fullHost: (host: string) => string, client: ClientPlace) {
    this.#fullHost = fullHost;
    this.#client = client;
  }

  http(route: WrittenRoute, what: string): HttpRoute[] {
    const written = route.match.filter((one) => isOfMesh(one) && isFrom(one, this.#client));
    if (written.length === 0 && route.match.length > 0) return [];
    const { redirect, directResponse, delegate } = route;
    if (delegate !== undefined) {
      this.unserved.push(`the delegate of ${what}: what the route matches gets an error`);
    }
    const leads = redirect === undefined && directResponse === undefined && delegate === undefined;
    const to = leads ? this.#targets(route.route) : [];
    const asks = delegate === undefined
      ? asksOf(route, what, (destination) => this.#target(destination))
      : undefined;
    const timeout = this.#timeout(route.timeout, what);
    return [{
      matches: written.map(matchOf),
      to,
      ...(timeout === undefined ? {} : { timeout }),
      ...(asks === undefined ? {} : { asks }),
    }];
  }

  stream(
    kind: StreamRoute["kind"],
    matches: readonly StreamMatch[],
    route: readonly WrittenTarget[],
    what: string,
  ): StreamRoute[] {
    const to = this.#targets(route);
    if (matches.length === 0) return [{ kind, to }];
    const made = (targets: StreamRoute["to"], { port, names }: StreamMatch) => ({
      kind,
      to: targets,
      ...(port === 0 ? {} : { port }),
      ...(names === undefined ? {} : { names }),
    });
    const odd = matches.filter((one) => one.odd !== undefined);
    for (const { odd: by } of odd) {
      this.unserved.push(
        `the match of ${what} by ${by}: connections to its port, or to any if it has none, fail ` +
          "where no route before it takes them",
      );
    }
    return [
      ...matches.filter((one) => one.odd === undefined).map((one) => made(to, one)),
      ...odd.map((one) => made([], one)),
    ];
  }

  /** Milliseconds, 1 or more; undefined: none. */
  #timeout(written: Duration | undefined, what: string): number | undefined {
    if (written === undefined) return undefined;
    const ms = millisecondsOf(written);
    if (!(ms > 0)) return undefined;
    if (ms > MAX_TIME) {
      this.unserved.push(`a timeout of more than 24 hours: that of ${what} is 24 hours to them`);
    }
    // To Envoy less than a millisecond would be none.
    return Math.min(Math.max(ms, 1), MAX_TIME);
  }

  #targets(written: readonly WrittenTarget[]): WeightedTarget[] {
    const targets = written.flatMap(({ destination, weight, headers }) => {
      if (destination === undefined) return [];
      const changes = headers?.request ?? headers?.response;
      return [{
        ...this.#target(destination),
        // Of one target alone the weight may be left out.
        weight: written.length === 1 ? 1 : weight,
        ...(changes === undefined ? {} : { headers: headers! }),
      }];
    });
    return targets.filter(({ weight }) => weight > 0);
  }

  #target({ host, subset, port }: Destination): Target {
    return {
      host: this.#fullHost(host),
      ...(subset === "" ? {} : { subset }),
      ...(port === undefined || port.number === 0 ? {} : { port: port.number }),
    };
  }
}

/** Whether letters of the path may be of either case. Of expressions that is never so. */
function anyCase({ ignoreUriCase, uri }: WrittenMatch): boolean {
  return ignoreUriCase && (uri?.exact !== undefined || uri?.prefix !== undefined);
}

function oddTcp({ destinationSubnets, sourceSubnet }: TcpMatch): string | undefined {
  if (destinationSubnets.length > 0) return "destinationSubnets";
  return sourceSubnet === "" ? undefined : "sourceSubnet";
}

function oddTls({ destinationSubnets }: TlsMatch): string | undefined {
  return destinationSubnets.length > 0 ? "destinationSubnets" : undefined;
}

/** The server names of a match, unless they are all that its VirtualService is for. */
function namesOf(names: readonly string[], hosts: readonly string[]): Pick<StreamMatch, "names"> {
  const all = hosts.every((host) => names.some((name) => covers(name, host)));
  return all || names.length === 0 ? {} : { names };
}

/** Whether the server names that it is for may be among these hosts; without any it is not known. */
function isOf(
  { sniHosts }: TlsMatch,
  hosts: readonly string[],
  fullHost: (host: string) => string,
): boolean {
  const names = sniHosts.map(fullHost);
  return names.length === 0 ||
    hosts.some((host) => names.some((name) => covers(name, host) || covers(host, name)));
}

/** Whether the host is that one, or falls under its wildcard. */
export function covers(wildcard: string, host: string): boolean {
  return wildcard === host || (wildcard.startsWith("*") && host.endsWith(wildcard.slice(1)));
}

/** Whether it is for clients at this place. */
function isFrom({ sourceLabels, sourceNamespace }: AnyMatch, client: ClientPlace): boolean {
  return hasLabels(client, sourceLabels) &&
    (sourceNamespace === "" || sourceNamespace === client.namespace);
}

/** A match for gateways alone is never that of these clients. */
function isOfMesh({ gateways }: { readonly gateways: readonly string[] }): boolean {
  return gateways.length === 0 || gateways.includes("mesh");
}

/** As much of the match as can be told apart: what fits it fits this as well. */
function matchOf(match: WrittenMatch): HttpMatch {
  const { uri, method, authority, scheme, port } = match;
  const wanted = Object.entries(match.headers);
  if (authority !== undefined) wanted.push([":authority", authority]);
  if (scheme !== undefined) wanted.push([":scheme", scheme]);
  const without = Object.entries(match.withoutHeaders);
  const queryParams = Object.entries(match.queryParams);
  return {
    ...(uri === undefined ? {} : { path: textOf(uri) }),
    ...(anyCase(match) ? { anyCase: true } : {}),
    ...(method === undefined ? {} : { method: looseText(method) }),
    headers: textsOf(wanted, lowerCase),
    ...(without.length === 0 ? {} : { without: textsOf(without, lowerCase) }),
    ...(queryParams.length === 0 ? {} : { queryParams: textsOf(queryParams, (name) => name) }),
    ...(port === 0 ? {} : { port }),
  };
}

function lowerCase(name: string): string {
  return name.toLowerCase();
}

function textsOf(
  written: readonly (readonly [string, Written])[],
  nameOf: (name: string) => string,
): Readonly<Record<string, TextMatch>> {
  return Object.fromEntries(written.map(([name, text]) => [nameOf(name), looseText(text)]));
}

/** To Istio the expression `*`, which is none, asks of anything but a path that it is there. */
function looseText(text: Written): TextMatch {
  return text.regex === "*" ? { kind: "present" } : textOf(text);
}

/** Without any text it asks that there is one. */
function textOf({ exact, prefix, regex }: Written): TextMatch {
  if (exact !== undefined) return { kind: "exact", value: exact };
  if (prefix !== undefined) return { kind: "prefix", value: prefix };
  if (regex !== undefined) return { kind: "regex", value: regex };
  return { kind: "present" };
}
