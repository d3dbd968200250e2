/**
 * Converts a VirtualService to routes for xDS clients and reports the unsupported parts. Conversion
 * fails closed: traffic that might satisfy an unsupported match gets an error and does not fall
 * through to a later route.
 */
import type {
  Destination,
  Duration,
  Headers,
  VirtualService,
} from "../../../base/wire/messages.ts";
import { MAX_DURATION_MS, millisecondsOf } from "../shared/durations.ts";
import { type ClientWorkload, hasLabels } from "../client_workload.ts";
import { expandDelegates, type ExpandedRoute, type ExpandedRoutes } from "./delegates.ts";
import { featuresOf, type RouteTarget } from "./route_features.ts";
import type {
  HttpMatch,
  HttpRoute,
  StreamRoute,
  Traffic,
  ValueMatch,
  WeightedTarget,
} from "../served_service.ts";
import { type FieldOmission, routePath } from "./omission.ts";
import { overlap } from "../../../base/model/wildcard.ts";

/** The routes of a VirtualService. */
export interface VirtualRoutes extends Pick<Traffic, "http" | "streams"> {
  readonly unserved: readonly FieldOmission[];
}

type IstioRoute = VirtualService["http"][number];
type IstioMatch = IstioRoute["match"][number];
type IstioStringMatch = NonNullable<IstioMatch["uri"]>;
type IstioTarget = Pick<IstioRoute["route"][number], "destination" | "weight"> & {
  readonly headers?: Headers;
};
type TcpMatch = VirtualService["tcp"][number]["match"][number];
type TlsMatch = VirtualService["tls"][number]["match"][number];

/**
 * Returns the routes of a VirtualService for a client. `fullHost` qualifies a host name. A match on
 * `sourceLabels` or `sourceNamespace` is dropped unless the client reports those values. `expanded`
 * has the HTTP routes with their delegates expanded. By default, no delegate exists.
 */
export function routesOf(
  object: VirtualService,
  fullHost: (host: string) => string,
  client: ClientWorkload = UNKNOWN_CLIENT,
  expanded: ExpandedRoutes = expandDelegates(object.http, "", () => undefined),
): VirtualRoutes {
  const reader = new RouteReader(fullHost, client);
  const hosts = object.hosts.map(fullHost);
  const applies = (match: AnyMatch) => appliesToMesh(match) && matchesSource(match, client);
  const http = expanded.routes.flatMap((route) => reader.http(route));
  const streams = [
    ...object.tcp.flatMap(({ match, route }, index) => {
      const matches = match.filter(applies).map((one) => ({
        port: one.port,
        odd: unsupportedTcpField(one),
      }));
      return match.length > 0 && matches.length === 0
        ? []
        : reader.stream("tcp", matches, route, index);
    }),
    ...object.tls.flatMap(({ match, route }, index) => {
      const matches = match.filter((one) => applies(one) && overlapsHosts(one, hosts, fullHost))
        .map((one) => ({
          port: one.port,
          odd: unsupportedTlsField(one),
          ...namesOf(one.sniHosts.map(fullHost), hosts),
        }));
      return match.length > 0 && matches.length === 0
        ? []
        : reader.stream("tls", matches, route, index);
    }),
  ];
  return { http, streams, unserved: [...expanded.skipped, ...reader.unserved] };
}

/** A client that reports no namespace or labels. */
const UNKNOWN_CLIENT: ClientWorkload = { labels: {} };

/** The source conditions common to HTTP, TCP and TLS matches. */
type AnyMatch = Pick<IstioMatch, "gateways" | "sourceLabels" | "sourceNamespace">;

/** A TCP or TLS match, with its port (0 for any) and the name of any unsupported condition. */
interface StreamMatch {
  readonly port: number;
  readonly odd: string | undefined;
  /** SNI names. Absent names each of the VirtualService's hosts exactly. */
  readonly names?: readonly string[];
}

/** Converts routes and collects their unsupported features. */
class RouteReader {
  readonly unserved: FieldOmission[] = [];
  readonly #fullHost: (host: string) => string;
  readonly #client: ClientWorkload;

  constructor(fullHost: (host: string) => string, client: ClientWorkload) {
    this.#fullHost = fullHost;
    this.#client = client;
  }

  http({ route, of: what, index }: ExpandedRoute): HttpRoute[] {
    // Istio does not check the source of an HTTP match that names gateways.
    const specs = route.match.filter((one) =>
      one.gateways.length > 0 ? appliesToMesh(one) : matchesSource(one, this.#client)
    );
    if (specs.length === 0 && route.match.length > 0) return [];
    const { redirect, directResponse, delegate } = route;
    if (delegate !== undefined) {
      const text = `the nested delegate of ${what}: matching requests fail`;
      this.unserved.push({ text, path: routePath(index) });
    }
    const forwards = redirect === undefined && directResponse === undefined &&
      delegate === undefined;
    const to = forwards ? this.#targets(route.route) : [];
    const features = delegate === undefined
      ? featuresOf(route, what, (destination) => this.#target(destination))
      : undefined;
    const timeout = this.#timeout(route.timeout, what, index);
    return [{
      of: what,
      index,
      matches: specs.map(matchOf),
      to,
      ...(timeout === undefined ? {} : { timeout }),
      ...(features === undefined ? {} : { features }),
    }];
  }

  stream(
    kind: StreamRoute["kind"],
    matches: readonly StreamMatch[],
    route: readonly IstioTarget[],
    index: number,
  ): StreamRoute[] {
    const to = this.#targets(route);
    if (matches.length === 0) return [{ kind, to }];
    const build = (targets: StreamRoute["to"], { port, names }: StreamMatch) => ({
      kind,
      to: targets,
      ...(port === 0 ? {} : { port }),
      ...(names === undefined ? {} : { names }),
    });
    const odd = matches.filter((one) => one.odd !== undefined);
    for (const { odd: by } of odd) {
      this.unserved.push({
        text: `the ${by} match of ${kind} route ${index + 1}: connections to its port ` +
          "(any port if unset) fail unless an earlier route matches them",
        path: [kind, index, by!],
      });
    }
    return [
      ...matches.filter((one) => one.odd === undefined).map((one) => build(to, one)),
      ...odd.map((one) => build([], one)),
    ];
  }

  /** Returns the timeout in milliseconds, at least 1, or undefined if there is none. */
  #timeout(specs: Duration | undefined, what: string, index: number): number | undefined {
    if (specs === undefined) return undefined;
    const ms = millisecondsOf(specs);
    if (!(ms > 0)) return undefined;
    if (ms > MAX_DURATION_MS) {
      const text = `a timeout above 24 hours: the timeout of ${what} is capped at 24 hours`;
      this.unserved.push({ text, path: routePath(index, "timeout") });
    }
    // Envoy treats less than a millisecond as no timeout.
    return Math.min(Math.max(ms, 1), MAX_DURATION_MS);
  }

  #targets(specs: readonly IstioTarget[]): WeightedTarget[] {
    const targets = specs.flatMap(({ destination, weight, headers }) => {
      if (destination === undefined) return [];
      const changes = headers?.request ?? headers?.response;
      return [{
        ...this.#target(destination),
        // A single destination may omit its weight.
        weight: specs.length === 1 ? 1 : weight,
        ...(changes === undefined ? {} : { headers: headers! }),
      }];
    });
    return targets.filter(({ weight }) => weight > 0);
  }

  #target({ host, subset, port }: Destination): RouteTarget {
    return {
      host: this.#fullHost(host),
      ...(subset === "" ? {} : { subset }),
      ...(port === undefined || port.number === 0 ? {} : { port: port.number }),
    };
  }
}

/** Whether the path match is case-insensitive. `ignoreUriCase` does not apply to regexes. */
function anyCase({ ignoreUriCase, uri }: IstioMatch): boolean {
  return ignoreUriCase && (uri?.exact !== undefined || uri?.prefix !== undefined);
}

function unsupportedTcpField({ destinationSubnets, sourceSubnet }: TcpMatch): string | undefined {
  if (destinationSubnets.length > 0) return "destinationSubnets";
  return sourceSubnet === "" ? undefined : "sourceSubnet";
}

function unsupportedTlsField({ destinationSubnets }: TlsMatch): string | undefined {
  return destinationSubnets.length > 0 ? "destinationSubnets" : undefined;
}

/** Returns the SNI names of a match, or nothing if they name each host exactly. */
function namesOf(names: readonly string[], hosts: readonly string[]): Pick<StreamMatch, "names"> {
  const all = hosts.every((host) => !host.startsWith("*") && names.includes(host));
  return all || names.length === 0 ? {} : { names };
}

/** Whether the match's SNI names may overlap the hosts. A match without names always may. */
function overlapsHosts(
  { sniHosts }: TlsMatch,
  hosts: readonly string[],
  fullHost: (host: string) => string,
): boolean {
  const names = sniHosts.map(fullHost);
  return names.length === 0 ||
    hosts.some((host) => names.some((name) => overlap(name, host)));
}

/** Whether the client satisfies the match's source conditions. */
function matchesSource(
  { sourceLabels, sourceNamespace }: AnyMatch,
  client: ClientWorkload,
): boolean {
  return hasLabels(client, sourceLabels) &&
    (sourceNamespace === "" || sourceNamespace === client.namespace);
}

/** Whether the match applies to the mesh. xDS clients are never gateways. */
function appliesToMesh({ gateways }: { readonly gateways: readonly string[] }): boolean {
  return gateways.length === 0 || gateways.includes("mesh");
}

/** Converts an HTTP match. The result accepts every request that the original accepts. */
function matchOf(match: IstioMatch): HttpMatch {
  const { uri, method, authority, scheme, port } = match;
  const wanted = Object.entries(match.headers);
  if (authority !== undefined) wanted.push([":authority", authority]);
  if (scheme !== undefined) wanted.push([":scheme", scheme]);
  const without = Object.entries(match.withoutHeaders);
  const queryParams = Object.entries(match.queryParams);
  return {
    ...(uri === undefined ? {} : { path: valueMatchOf(uri) }),
    ...(anyCase(match) ? { anyCase: true } : {}),
    ...(method === undefined ? {} : { method: lenientValueMatch(method) }),
    headers: valueMatchesOf(wanted, lowerCase),
    ...(without.length === 0 ? {} : { without: valueMatchesOf(without, lowerCase) }),
    ...(queryParams.length === 0
      ? {}
      : { queryParams: valueMatchesOf(queryParams, (name) => name) }),
    ...(port === 0 ? {} : { port }),
  };
}

function lowerCase(name: string): string {
  return name.toLowerCase();
}

function valueMatchesOf(
  specs: readonly (readonly [string, IstioStringMatch])[],
  nameOf: (name: string) => string,
): Readonly<Record<string, ValueMatch>> {
  return Object.fromEntries(specs.map(([name, text]) => [nameOf(name), lenientValueMatch(text)]));
}

/** Istio treats the invalid regex `*` as a presence check everywhere except in a path. */
function lenientValueMatch(text: IstioStringMatch): ValueMatch {
  return text.regex === "*" ? { kind: "present" } : valueMatchOf(text);
}

/** An empty StringMatch is a presence check. */
function valueMatchOf({ exact, prefix, regex }: IstioStringMatch): ValueMatch {
  if (exact !== undefined) return { kind: "exact", value: exact };
  if (prefix !== undefined) return { kind: "prefix", value: prefix };
  if (regex !== undefined) return { kind: "regex", value: regex };
  return { kind: "present" };
}
