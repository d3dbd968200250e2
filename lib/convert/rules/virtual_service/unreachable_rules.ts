/**
 * Rules for routes and matches that are shadowed by earlier routes.
 *
 * @module
 */
import { canonicalJson } from "../../../base/canonical_json.ts";
import type {
  HTTPMatchRequest,
  HTTPRoute,
  StringMatch,
  VirtualService,
} from "../../../wire/istio.ts";
import type { Rule } from "../rule.ts";

/** The route fields that these rules use. */
interface Matched {
  readonly name?: string;
  readonly match: readonly object[];
}

/** A match that an earlier one shadows. If `match` is undefined, the whole route is shadowed. */
interface Lost {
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
      for (const { route, match, by } of lostIn(routes)) {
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
      for (const { route, match, by } of lostIn(routes)) {
        if (match === undefined || by === undefined) continue;
        const path = [key, route, "match", match];
        report({ path, message: `route ${by + 1} has the same match and comes first` });
      }
    }
    for (const { route, match, by } of coveredIn(http)) {
      report({
        path: ["http", route, "match", match, "uri"],
        message: `route ${by + 1} has a shorter prefix and comes first`,
        hint: "put the longer prefix first",
      });
    }
  },
};

function lostIn(routes: readonly Matched[]): Lost[] {
  const seen = new Map<string, number>();
  const lost: Lost[] = [];
  let takesAll = false;
  routes.forEach(({ match }, route) => {
    if (match.length === 0) {
      if (takesAll) lost.push({ route, by: undefined });
      takesAll = true;
      return;
    }
    let repeated = 0;
    match.forEach((one, index) => {
      if (takesAll) return void lost.push({ route, match: index, by: undefined });
      const key = canonicalJson({ ...one, name: "" });
      const by = seen.get(key);
      if (by === undefined) return void seen.set(key, route);
      repeated++;
      lost.push({ route, match: index, by });
    });
    if (repeated === match.length) lost.push({ route, by: route });
  });
  return lost;
}

/** A URI prefix match and its other conditions. */
interface ByPrefix {
  readonly route: number;
  readonly match: number;
  readonly prefix: string;
  readonly port: number;
  readonly texts: ReadonlyMap<string, string>;
}

function coveredIn(http: readonly HTTPRoute[]) {
  const all = http.flatMap(({ match }, route) =>
    match.flatMap((one, index) => byPrefix(one, route, index))
  );
  const reached = withoutRepeated(http, all);
  return reached.flatMap((one, at) =>
    reached.slice(at + 1).filter((later) => later.prefix !== one.prefix && covers(one, later))
      .map(({ route, match }) => ({ route, match, by: one.route }))
  );
}

/** Filters out the matches that are already reported as shadowed. */
function withoutRepeated(http: readonly HTTPRoute[], all: readonly ByPrefix[]): ByPrefix[] {
  const lost = new Set(lostIn(http).map(({ route, match }) => `${route} ${match}`));
  return all.filter(({ route, match }) => !lost.has(`${route} ${match}`));
}

function byPrefix(request: HTTPMatchRequest, route: number, match: number): ByPrefix[] {
  const prefix = request.uri?.prefix ?? "";
  if (prefix === "") return [];
  const { method, authority, headers, queryParams, withoutHeaders, port } = request;
  const texts = new Map([
    ["method", textOf(method) || "exact GET"],
    ["authority", textOf(authority)],
  ]);
  for (const [what, named] of Object.entries({ headers, queryParams, withoutHeaders })) {
    for (const [name, one] of Object.entries(named)) texts.set(`${what} ${name}`, textOf(one));
  }
  return [{ route, match, prefix, port, texts }];
}

function textOf(match: StringMatch | undefined): string {
  if (match?.exact !== undefined && match.exact !== "") return `exact ${match.exact}`;
  return match?.prefix === undefined || match.prefix === "" ? "" : `prefix ${match.prefix}`;
}

/** Whether `one` matches every request that `other` does, by Istio's criteria. */
function covers(one: ByPrefix, other: ByPrefix): boolean {
  if (!other.prefix.startsWith(one.prefix) || one.port !== other.port) return false;
  if (one.texts.size !== other.texts.size) return false;
  return one.texts.entries().every(([key, text]) => {
    const theirs = other.texts.get(key);
    return theirs !== undefined && text.startsWith(theirs);
  });
}

export const UNREACHABLE_RULES: readonly Rule<VirtualService>[] = [unreachable, ineffective];
