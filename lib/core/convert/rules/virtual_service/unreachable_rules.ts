/** Rules for routes and matches that are shadowed by earlier routes. */
import { canonicalJson } from "../../../../base/util/canonical_json.ts";
import type {
  HTTPMatchRequest,
  HTTPRoute,
  StringMatch,
  VirtualService,
} from "../../../../base/wire/istio.ts";
import type { Rule } from "../rule.ts";

/** The route fields that these rules use. */
interface MatchedRoute {
  readonly name?: string;
  readonly match: readonly object[];
}

/** A match that an earlier one shadows. If `match` is undefined, the whole route is shadowed. */
interface Shadowed {
  readonly route: number;
  readonly match?: number;
  /** Index of the shadowing route, or undefined if that is a catch-all route. */
  readonly by: number | undefined;
}

const unreachable: Rule<VirtualService> = {
  id: "istio/route-unreachable",
  severity: "warning",
  check: ({ spec: { http, tcp, tls } }, report) => {
    for (const [key, routes] of Object.entries({ http, tcp, tls })) {
      for (const { route, match, by } of findShadowed(routes)) {
        if (match !== undefined && by !== undefined) continue;
        report({
          path: [key, route],
          message: by === undefined
            ? "an earlier route has no `match` and catches all traffic"
            : "earlier routes already have all of this route's matches",
          hint: "put the route without a match last",
        });
      }
    }
  },
};

const ineffective: Rule<VirtualService> = {
  id: "istio/match-ineffective",
  severity: "warning",
  check: ({ spec: { http, tcp, tls } }, report) => {
    for (const [key, routes] of Object.entries({ http, tcp, tls })) {
      for (const { route, match, by } of findShadowed(routes)) {
        if (match === undefined || by === undefined) continue;
        const path = [key, route, "match", match];
        report({ path, message: `route ${by + 1} has the same match and comes first` });
      }
    }
    for (const { route, match, by } of findCoveredPrefixes(http)) {
      report({
        path: ["http", route, "match", match, "uri"],
        message: `route ${by + 1} has a shorter prefix and comes first`,
        hint: "put the longer prefix first",
      });
    }
  },
};

function findShadowed(routes: readonly MatchedRoute[]): Shadowed[] {
  const seen = new Map<string, number>();
  const shadowed: Shadowed[] = [];
  let hasCatchAll = false;
  routes.forEach(({ match }, route) => {
    if (match.length === 0) {
      if (hasCatchAll) shadowed.push({ route, by: undefined });
      hasCatchAll = true;
      return;
    }
    let repeated = 0;
    match.forEach((one, index) => {
      if (hasCatchAll) return void shadowed.push({ route, match: index, by: undefined });
      const key = canonicalJson({ ...one, name: "" });
      const by = seen.get(key);
      if (by === undefined) return void seen.set(key, route);
      repeated++;
      shadowed.push({ route, match: index, by });
    });
    if (repeated === match.length) shadowed.push({ route, by: route });
  });
  return shadowed;
}

/** A URI prefix match and its other conditions. */
interface PrefixMatch {
  readonly route: number;
  readonly match: number;
  readonly prefix: string;
  readonly port: number;
  readonly conditions: ReadonlyMap<string, string>;
}

function findCoveredPrefixes(http: readonly HTTPRoute[]) {
  const all = http.flatMap(({ match }, route) =>
    match.flatMap((one, index) => toPrefixMatch(one, route, index))
  );
  const reachable = withoutShadowed(http, all);
  return reachable.flatMap((one, at) =>
    reachable.slice(at + 1).filter((later) => later.prefix !== one.prefix && covers(one, later))
      .map(({ route, match }) => ({ route, match, by: one.route }))
  );
}

/** Filters out the matches that are already reported as shadowed. */
function withoutShadowed(http: readonly HTTPRoute[], all: readonly PrefixMatch[]): PrefixMatch[] {
  const shadowed = new Set(findShadowed(http).map(({ route, match }) => `${route} ${match}`));
  return all.filter(({ route, match }) => !shadowed.has(`${route} ${match}`));
}

function toPrefixMatch(request: HTTPMatchRequest, route: number, match: number): PrefixMatch[] {
  const prefix = request.uri?.prefix ?? "";
  if (prefix === "") return [];
  const { method, authority, headers, queryParams, withoutHeaders, port } = request;
  const conditions = new Map([
    ["method", matchKey(method) || "exact GET"],
    ["authority", matchKey(authority)],
  ]);
  for (const [field, named] of Object.entries({ headers, queryParams, withoutHeaders })) {
    for (const [name, one] of Object.entries(named)) {
      conditions.set(`${field} ${name}`, matchKey(one));
    }
  }
  return [{ route, match, prefix, port, conditions }];
}

function matchKey(match: StringMatch | undefined): string {
  if (match?.exact !== undefined && match.exact !== "") return `exact ${match.exact}`;
  return match?.prefix === undefined || match.prefix === "" ? "" : `prefix ${match.prefix}`;
}

/**
 * Whether Istio's validation considers `other` covered by `one`. Istio compares the URI prefixes in
 * one direction and the other conditions in the opposite one, and `istio/…` rules give its results.
 */
function covers(one: PrefixMatch, other: PrefixMatch): boolean {
  if (!other.prefix.startsWith(one.prefix) || one.port !== other.port) return false;
  if (one.conditions.size !== other.conditions.size) return false;
  return one.conditions.entries().every(([key, text]) => {
    const otherValue = other.conditions.get(key);
    return otherValue !== undefined && text.startsWith(otherValue);
  });
}

export const UNREACHABLE_RULES: readonly Rule<VirtualService>[] = [unreachable, ineffective];
