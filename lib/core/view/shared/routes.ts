/** Converts HTTP routes to the xDS form shared by Envoy and gRPC clients. */
import type { ServicePort } from "../../../base/model/service.ts";
import type {
  HeaderMatcher,
  Partially,
  QueryParameterMatcher,
  RouteMatch,
  StringMatcher,
} from "../../../base/wire/messages.ts";
import type { MirrorTarget, RouteFeatures } from "../rules/route_features.ts";
import type { HttpMatch, ValueMatch } from "../served_service.ts";
import {
  clusterOf,
  type ClusterShare,
  clusterShares,
  defaultShare,
  type MissingTarget,
  type RoutedService,
} from "./targets.ts";

/** A route of one port, before client-specific translation. */
export interface PortRoute {
  readonly match: Partially<RouteMatch>;
  /** Empty if no target exists. Matching requests must then fail. */
  readonly shares: readonly ClusterShare[];
  /** Milliseconds. Absent means no timeout. */
  readonly timeout?: number;
  /** Further request handling, such as retries and rewrites. */
  readonly features?: RouteFeatures;
  readonly mirrors?: readonly MirrorCluster[];
}

/** A cluster that receives mirrored requests. */
export interface MirrorCluster {
  readonly cluster: string;
  readonly percent: number;
}

export interface PortRoutes {
  /** Never empty. The first match wins. */
  readonly routes: readonly PortRoute[];
  /** Destination hosts, ports and subsets that do not exist. */
  readonly missing: readonly MissingTarget[];
  /** Mirror hosts, ports and subsets that do not exist. */
  readonly missingMirrors: readonly MissingTarget[];
}

/** Returns the routes for a port. If none applies to it, all requests go to the service. */
export function portRoutes(directed: RoutedService, port: ServicePort): PortRoutes {
  const routes: PortRoute[] = [];
  const missing: MissingTarget[] = [];
  const missingMirrors: MissingTarget[] = [];
  for (const { matches, to, timeout, features } of directed.traffic.http) {
    const here = matches.filter((match) => match.port === undefined || match.port === port.number);
    if (here.length === 0 && matches.length > 0) continue;
    const found = clusterShares(directed, port, to);
    missing.push(...found.missing);
    const mirrors = mirrorsOf(directed, port, features?.mirrors ?? []);
    missingMirrors.push(...mirrors.missing);
    const rest = {
      shares: found.shares,
      ...(timeout === undefined ? {} : { timeout }),
      ...(features === undefined ? {} : { features }),
      ...(mirrors.clusters.length === 0 ? {} : { mirrors: mirrors.clusters }),
    };
    if (matches.length === 0) routes.push({ match: ANY, ...rest });
    else for (const match of here) routes.push({ match: routeMatch(match), ...rest });
  }
  if (routes.length > 0) return { routes, missing, missingMirrors };
  const whole = [{ match: ANY, shares: [defaultShare(directed, port)] }];
  return { routes: whole, missing, missingMirrors };
}

function mirrorsOf(directed: RoutedService, port: ServicePort, mirrors: readonly MirrorTarget[]) {
  const clusters: MirrorCluster[] = [];
  const missing: MissingTarget[] = [];
  for (const { to, percent } of mirrors) {
    const found = clusterOf(directed, port, to);
    if ("missing" in found) missing.push(found.missing);
    else clusters.push({ cluster: found.cluster, percent });
  }
  return { clusters, missing };
}

const ANY: Partially<RouteMatch> = { prefix: "/" };

/** Converts a match to xDS. The method is matched as the `:method` header. */
function routeMatch(match: HttpMatch): Partially<RouteMatch> {
  const { path, anyCase, method, headers, without = {}, queryParams = {} } = match;
  const wanted = sortedEntries(headers);
  if (method !== undefined) wanted.push([":method", method]);
  const matchers = [
    ...wanted.map(([name, text]) => headerMatch(name, text)),
    ...sortedEntries(without).map(([name, text]) => withoutHeader(name, text)),
  ];
  const parameters = sortedEntries(queryParams).map(([name, text]) => queryMatch(name, text));
  return {
    ...pathMatch(path),
    ...(anyCase === undefined ? {} : { caseSensitive: { value: false } }),
    ...(matchers.length === 0 ? {} : { headers: matchers }),
    ...(parameters.length === 0 ? {} : { queryParameters: parameters }),
  };
}

function sortedEntries(texts: Readonly<Record<string, ValueMatch>>): [string, ValueMatch][] {
  return Object.entries(texts).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Inverts a header match. A missing header counts as empty, unless the match is on presence. */
function withoutHeader(name: string, text: ValueMatch): Partially<HeaderMatcher> {
  const matcher = { ...headerMatch(name, text), invertMatch: true };
  return matcher.stringMatch === undefined
    ? matcher
    : { ...matcher, treatMissingHeaderAsEmpty: true };
}

function queryMatch(name: string, text: ValueMatch): Partially<QueryParameterMatcher> {
  const stringMatch = stringMatchOf(text);
  return stringMatch === undefined ? { name, presentMatch: true } : { name, stringMatch };
}

function pathMatch(path: ValueMatch | undefined): Partially<RouteMatch> {
  switch (path?.kind) {
    case "exact":
      return { path: path.value };
    case "prefix":
      return { prefix: path.value };
    case "regex":
      return path.value === "" ? { path: "" } : { safeRegex: { regex: path.value } };
    default:
      return ANY;
  }
}

function headerMatch(name: string, text: ValueMatch): Partially<HeaderMatcher> {
  const stringMatch = stringMatchOf(text);
  return stringMatch === undefined ? { name, presentMatch: true } : { name, stringMatch };
}

/**
 * Returns undefined if any value matches. Avoids empty prefixes and expressions, which some clients
 * reject.
 */
function stringMatchOf(text: ValueMatch): Partially<StringMatcher> | undefined {
  switch (text.kind) {
    case "exact":
      return { exact: text.value };
    case "prefix":
      return text.value === "" ? undefined : { prefix: text.value };
    case "regex":
      return text.value === "" ? { exact: "" } : { safeRegex: { regex: text.value } };
    case "present":
      return undefined;
  }
}
