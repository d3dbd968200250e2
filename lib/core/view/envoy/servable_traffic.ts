/** Removes match conditions that Envoy rejects. One would make it reject all the port's routes. */
import { envoyPattern, widerPattern } from "../shared/pattern.ts";
import type { HttpMatch, HttpRoute, Traffic, ValueMatch } from "../served_service.ts";
import { MAX_PARAMETER_NAME_BYTES } from "../../convert/envoy_limits/values.ts";
import { utf8Length } from "../../../base/wire/utf8.ts";
import { type FieldOmission, headerPath, type Omission, routeOrigin } from "../rules/omission.ts";

/** Traffic rules that Envoy accepts. */
export interface ServableTraffic {
  readonly traffic: Traffic;
  /** The removed match conditions. */
  readonly refused: readonly Omission[];
}

/**
 * Removes invalid match conditions and normalizes regexes for Envoy. Requests that satisfy the rest
 * of such a match fail, so that they do not fall through to a later route.
 */
export function servableTraffic(traffic: Traffic): ServableTraffic {
  const refused: Omission[] = [];
  if (traffic.http.length === 0) return { traffic, refused };
  const http = traffic.http.flatMap((given): HttpRoute[] => {
    const of = describeRoute(given, traffic);
    const { index, virtualService = traffic.virtualService } = given;
    const place = { index, virtualService };
    const route = given.features === undefined
      ? given
      : { ...given, features: { ...given.features, of, place } };
    const good: HttpMatch[] = [];
    const wider: HttpMatch[] = [];
    for (const match of route.matches) {
      const problem = problemOf(match);
      if (problem === undefined) good.push(servable(match));
      else {
        wider.push(servable(match));
        refused.push({
          text: `${problem.text} in a match of ${of}`,
          origin: routeOrigin(given, traffic, "match", ...problem.path),
        });
      }
    }
    if (wider.length === 0) return [{ ...route, matches: good }];
    const error = { matches: wider, to: [] };
    return good.length === 0 ? [error] : [{ ...route, matches: good }, error];
  });
  return { traffic: { ...traffic, http }, refused };
}

/** Names a route and its VirtualService for findings. */
function describeRoute({ of, features, virtualService }: HttpRoute, traffic: Traffic): string {
  const route = of ?? features?.of ?? "a route";
  const owner = virtualService ?? traffic.virtualService;
  return owner === undefined ? route : `${route} of VirtualService ${owner}`;
}

function problemOf(match: HttpMatch): FieldOmission | undefined {
  const { path, method, headers, without = {}, queryParams = {} } = match;
  const conditionsOf = (values: HttpMatch["headers"], pathOf: (name: string) => string[]) =>
    Object.entries(values).map(([name, value]) => ({ name, value, path: pathOf(name) }));
  const ofHeaders = [
    ...conditionsOf(headers, headerPath),
    ...conditionsOf(without, (name) => ["withoutHeaders", name]),
  ];
  const ofParameters = conditionsOf(queryParams, (name) => ["queryParams", name]);
  const ofLine = [{ value: path, path: ["uri"] }, { value: method, path: ["method"] }];
  for (const { value, path } of [...ofLine, ...ofHeaders, ...ofParameters]) {
    if (value?.kind !== "regex" || servableValue(value) !== undefined) continue;
    return { text: `the regex ${JSON.stringify(value.value)}`, path: [...path, "regex"] };
  }
  const header = ofHeaders.find(({ name }) => !isHeaderName(name));
  if (header) return { text: `the header name ${JSON.stringify(header.name)}`, path: header.path };
  const parameter = ofParameters.find(({ name }) => !isParameterName(name));
  return parameter &&
    { text: `the query parameter ${JSON.stringify(parameter.name)}`, path: parameter.path };
}

/**
 * Widens a match until Envoy accepts it. A rejected regex keeps the parts that Envoy accepts, and a
 * condition with an invalid name is dropped.
 */
function servable(match: HttpMatch): HttpMatch {
  const { path, method, headers, without = {}, queryParams = {}, ...rest } = match;
  const wanted = Object.entries(headers).filter(([name]) => isHeaderName(name))
    .map(([name, text]) => [name, widerValue(text)] as const);
  const unwanted = Object.entries(without).filter(([name]) => isHeaderName(name))
    .flatMap(([name, text]) => {
      const good = servableValue(text);
      return good === undefined ? [] : [[name, good] as const];
    });
  const parameters = Object.entries(queryParams).filter(([name]) => isParameterName(name))
    .map(([name, text]) => [name, widerValue(text)] as const);
  return {
    ...rest,
    ...(path === undefined ? {} : { path: widerValue(path) }),
    ...(method === undefined ? {} : { method: widerValue(method) }),
    headers: Object.fromEntries(wanted),
    ...(unwanted.length === 0 ? {} : { without: Object.fromEntries(unwanted) }),
    ...(parameters.length === 0 ? {} : { queryParams: Object.fromEntries(parameters) }),
  };
}

function isParameterName(name: string): boolean {
  return name !== "" && utf8Length(name) <= MAX_PARAMETER_NAME_BYTES;
}

function widerValue(text: ValueMatch): ValueMatch {
  return servableValue(text) ?? { kind: "regex", value: widerPattern(textOf(text)) };
}

function servableValue(text: ValueMatch): ValueMatch | undefined {
  if (text.kind !== "regex") return text;
  const value = envoyPattern(text.value);
  return value === undefined ? undefined : { kind: "regex", value };
}

function textOf(text: ValueMatch): string {
  return text.kind === "present" ? "" : text.value;
}

/** Whether the name is an HTTP token or a pseudo-header. */
function isHeaderName(name: string): boolean {
  return /^:?[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(name);
}
