/**
 * Combines the VirtualServices of a host as Istio's sidecars do. Their routes are never mixed on
 * one HTTP port: the first that has a route for the port gets all its requests. TCP and TLS routes
 * are tried across all of them.
 */
import type { HttpRoute, StreamRoute } from "../served_service.ts";
import type { HostRule } from "./host_rule_index.ts";
import type { VirtualRoutes } from "./virtual_routes.ts";

type Rule = HostRule<VirtualRoutes>;

/** The routes in effect for a host. */
export interface CombinedRoutes {
  readonly http: readonly HttpRoute[];
  readonly streams: readonly StreamRoute[];
  /** The first VirtualService, and the others that contribute a route. */
  readonly followed: ReadonlySet<Rule>;
  /** Maps each VirtualService that loses routes to one that takes their place. */
  readonly overridden: ReadonlyMap<Rule, Rule>;
}

/** The VirtualServices that match a host. */
export interface Candidates {
  /** The VirtualServices whose HTTP routes can apply, in order of precedence. Never empty. */
  readonly http: readonly Rule[];
  /** All VirtualServices, in the order in which their TCP and TLS routes are tried. */
  readonly streams: readonly Rule[];
}

/** `ports` are the numbers of the host's ports that carry HTTP. */
export function combineRoutes(candidates: Candidates, ports: readonly number[]): CombinedRoutes {
  const first = candidates.http[0]!;
  const outcome = { followed: new Set([first]), overridden: new Map<Rule, Rule>() };
  if (candidates.streams.length === 1) return { ...first.content, ...outcome };
  return {
    http: httpRoutes(candidates.http, ports, outcome),
    streams: streamRoutes(candidates.streams, outcome),
    ...outcome,
  };
}

interface Outcome {
  readonly followed: Set<Rule>;
  readonly overridden: Map<Rule, Rule>;
}

/** Whether any match of the route can apply to the port. */
export function appliesToPort({ matches }: HttpRoute, number: number): boolean {
  return matches.length === 0 || matches.some(({ port }) => port === undefined || port === number);
}

function httpRoutes(
  rules: readonly Rule[],
  ports: readonly number[],
  { followed, overridden }: Outcome,
): HttpRoute[] {
  const routes = [...rules[0]!.content.http];
  for (const port of ports) {
    const [winner, ...losers] = rules.filter(({ content }) =>
      content.http.some((route) => appliesToPort(route, port))
    );
    for (const loser of losers) overridden.set(loser, winner!);
    if (winner === undefined || winner === rules[0]) continue;
    followed.add(winner);
    for (const route of winner.content.http) {
      if (appliesToPort(route, port)) routes.push(restricted(route, port, winner));
    }
  }
  return routes;
}

function restricted(route: HttpRoute, port: number, { name }: Rule): HttpRoute {
  const matches = route.matches.length === 0
    ? [{ headers: {} }]
    : route.matches.filter((match) => (match.port ?? port) === port);
  return { ...route, matches: matches.map((match) => ({ ...match, port })), virtualService: name };
}

function streamRoutes(rules: readonly Rule[], { followed, overridden }: Outcome): StreamRoute[] {
  const kept: { readonly rule: Rule; readonly route: StreamRoute }[] = [];
  for (const rule of rules) {
    for (const route of rule.content.streams) {
      const earlier = kept.find((one) => one.rule !== rule && shadows(one.route, route));
      if (earlier !== undefined) overridden.set(rule, earlier.rule);
      else kept.push({ rule, route });
    }
  }
  for (const { rule } of kept) followed.add(rule);
  return kept.map(({ route }) => route);
}

/** Whether the earlier route takes every connection that the later one matches. */
function shadows(earlier: StreamRoute, later: StreamRoute): boolean {
  return earlier.kind === later.kind && (earlier.port ?? later.port) === later.port &&
    (later.names?.every((name) => earlier.names?.includes(name)) ?? earlier.names === undefined);
}
