/** Builds Envoy route actions: forwarding, redirects and direct responses. */
import { RE2JS } from "re2js";
import type {
  ClusterWeight,
  HTTPDirectResponse,
  HTTPRedirect,
  HTTPRewrite,
  Partially,
  RedirectAction,
  Route,
  RouteAction,
} from "../../../base/wire/messages.ts";
import { durationOf } from "../../../base/wire/duration.ts";
import { envoyPattern } from "../shared/pattern.ts";
import type { PortRoute } from "../shared/routes.ts";
import type { ClusterShare } from "../shared/targets.ts";
import { hashPolicies } from "./hash_policies.ts";
import { type HeaderChanges, headerChanges } from "./header_changes.ts";
import { fractionOf } from "../shared/faults.ts";
import { perFilterConfig } from "./per_filter_config.ts";
import { regexMatcher, withRegexLimits } from "./regex_matchers.ts";
import { retryPolicy } from "./retries.ts";
import { isHttpStatus, isSafeHeaderValue } from "../../convert/envoy_limits/values.ts";
import { type Omission, type OnOmission, routeOrigin } from "../rules/omission.ts";

/** The port that a route is served on. */
interface CalledPort {
  /** The port number that clients connect to. */
  readonly number: number;
  /** Called for each feature that Envoy does not accept. */
  readonly refuse: OnOmission;
}

/** The action for requests that must not be forwarded. */
const UNAVAILABLE = { directResponse: { status: 503 } };

/**
 * Builds an Envoy route. A feature that Envoy does not accept is omitted, and added to `refused`.
 * If that would misroute requests, they fail instead. `number` is the port that clients connect to.
 */
export function routeOf(route: PortRoute, number: number, refused: Omission[]): Partially<Route> {
  const { features } = route;
  const match = withRegexLimits(route.match);
  const refuse: OnOmission = (text, ...path) => {
    if (features === undefined) return void refused.push({ text });
    const { of, place = {} } = features;
    refused.push({ text: `${text} (${of})`, origin: routeOrigin(place, {}, ...path) });
  };
  const called = { number, refuse };
  if (features === undefined) return { match, ...actionOf(route, called, undefined) };
  const translated = features.headers && headerChanges(features.headers, refuse);
  const action = actionOf(route, called, translated?.authority);
  return {
    match,
    ...action,
    ...changesOf(translated?.changes ?? {}, action),
    typedPerFilterConfig: perFilterConfig(features, refuse),
  };
}

/** Appends the header changes of a route's only destination to those of the route. */
function changesOf(changes: HeaderChanges, more: HeaderChanges): HeaderChanges {
  const both = (name: keyof HeaderChanges) => [...changes[name] ?? [], ...more[name] ?? []];
  const merged = {
    requestHeadersToAdd: both("requestHeadersToAdd"),
    requestHeadersToRemove: both("requestHeadersToRemove"),
    responseHeadersToAdd: both("responseHeadersToAdd"),
    responseHeadersToRemove: both("responseHeadersToRemove"),
  };
  return Object.fromEntries(
    Object.entries(merged).filter(([, list]) => list.length > 0),
  ) as HeaderChanges;
}

type Action = Pick<Partially<Route>, "route" | "redirect" | "directResponse"> & HeaderChanges;

function actionOf(route: PortRoute, called: CalledPort, authority: string | undefined): Action {
  const { redirect, directResponse } = route.features ?? {};
  if (redirect !== undefined) return redirectOf(redirect, called);
  if (directResponse !== undefined) return directResponseOf(directResponse, called);
  const [first, ...more] = route.shares;
  if (first === undefined) return UNAVAILABLE;
  const rewrite = rewriteOf(route.features?.rewrite, called);
  if (rewrite === undefined) return UNAVAILABLE;
  const own = more.length > 0 || first.headers === undefined
    ? undefined
    : headerChanges(first.headers, called.refuse);
  const host = rewrite.host ?? authority ?? own?.authority;
  return {
    route: { ...forwardOf(route, called), ...rewrite.path, hostRewriteLiteral: host },
    ...own?.changes,
  };
}

function forwardOf(route: PortRoute, called: CalledPort): Partially<RouteAction> {
  const { shares, timeout = 0, mirrors = [], features } = route;
  const hashes = hashPolicies(shares);
  const to = shares.length === 1 ? { cluster: shares[0]!.cluster } : {
    weightedClusters: { clusters: shares.map((share) => weighted(share, called)) },
  };
  return {
    ...to,
    // Envoy's default timeout would end every call after 15 s, including streams.
    timeout: durationOf(timeout),
    retryPolicy: retryPolicy(features?.retries, hashes.length > 0),
    hashPolicy: hashes,
    requestMirrorPolicies: mirrors.map(({ cluster, percent }) => ({
      cluster,
      runtimeFraction: { defaultValue: fractionOf(percent) },
      traceSampled: { value: false },
      disableShadowHostSuffixAppend: true,
    })),
  };
}

function weighted(
  { cluster, weight, headers }: ClusterShare,
  { refuse }: CalledPort,
): Partially<ClusterWeight> {
  const translated = headers && headerChanges(headers, refuse);
  return {
    name: cluster,
    weight: { value: weight },
    ...translated?.changes,
    hostRewriteLiteral: translated?.authority,
  };
}

/** Returns the path and host rewrite, or undefined if Envoy would reject it. */
function rewriteOf(
  rewrite: HTTPRewrite | undefined,
  { refuse }: CalledPort,
): { readonly host?: string; readonly path: Partially<RouteAction> } | undefined {
  if (rewrite === undefined) return { path: {} };
  const { uri, authority, uriRegexRewrite } = rewrite;
  const host = authority === "" ? {} : { host: authority };
  if (!isSafeHeaderValue(uri) || !isSafeHeaderValue(authority)) {
    refuse("a rewrite that contains line breaks: matching requests fail", "rewrite");
    return undefined;
  }
  if (uriRegexRewrite === undefined) {
    return { ...host, path: uri === "" ? {} : { prefixRewrite: uri } };
  }
  const { match, rewrite: substitution } = uriRegexRewrite;
  const regex = envoyPattern(match);
  if (regex === undefined || match === "" || !isSubstitution(substitution, regex)) {
    refuse(
      `the uriRegexRewrite of ${JSON.stringify(match)}: matching requests fail`,
      "uriRegexRewrite",
    );
    return undefined;
  }
  return { ...host, path: { regexRewrite: { pattern: regexMatcher(regex), substitution } } };
}

/** Whether every backslash escapes another backslash or refers to an existing capture group. */
function isSubstitution(text: string, regex: string): boolean {
  if (!isSafeHeaderValue(text)) return false;
  const groups = RE2JS.compile(regex).groupCount();
  const rest = text.replaceAll(
    /\\(?:\\|(\d))/g,
    (whole, group) => group === undefined || Number(group) <= groups ? "" : whole,
  );
  return !rest.includes("\\");
}

const REDIRECTS: ReadonlyMap<number, RedirectAction["responseCode"]> = new Map([
  [0, "MOVED_PERMANENTLY"],
  [301, "MOVED_PERMANENTLY"],
  [302, "FOUND"],
  [303, "SEE_OTHER"],
  [307, "TEMPORARY_REDIRECT"],
  [308, "PERMANENT_REDIRECT"],
]);

function redirectOf(redirect: HTTPRedirect, called: CalledPort): Action {
  const { authority, uri, prefixRewrite, scheme, redirectCode } = redirect;
  const responseCode = REDIRECTS.get(redirectCode);
  const portRedirect = redirectPort(redirect, called.number);
  const texts = [authority, uri, prefixRewrite, scheme];
  if (responseCode === undefined || portRedirect > 65535 || !texts.every(isSafeHeaderValue)) {
    called.refuse(
      `a redirect with code ${redirectCode} to port ${portRedirect}: matching requests fail`,
      "redirect",
      responseCode === undefined ? "redirectCode" : "port",
    );
    return UNAVAILABLE;
  }
  return {
    redirect: {
      hostRedirect: authority,
      portRedirect,
      ...(scheme === "" ? {} : { schemeRedirect: scheme }),
      ...(prefixRewrite !== "" ? { prefixRewrite } : uri === "" ? {} : { pathRedirect: uri }),
      responseCode,
    },
  };
}

/** Returns the redirect's port, or 0 to omit the scheme's default port. */
function redirectPort({ port, derivePort, scheme }: HTTPRedirect, called: number): number {
  const number = derivePort === "FROM_REQUEST_PORT" ? called : port ?? 0;
  const usual = scheme === "https" ? 443 : 80;
  return number === usual && (scheme === "" || scheme === "http" || scheme === "https")
    ? 0
    : number;
}

function directResponseOf({ status, body }: HTTPDirectResponse, { refuse }: CalledPort): Action {
  if (!isHttpStatus(status)) {
    refuse(
      `a directResponse with status ${status}: matching requests fail`,
      "directResponse",
      "status",
    );
    return UNAVAILABLE;
  }
  const inlineBytes = body?.bytes ?? encoder.encode(body?.string ?? "");
  if (inlineBytes.length > MAX_BODY_BYTES) {
    refuse(
      `a directResponse larger than ${MAX_BODY_BYTES} bytes: matching requests fail`,
      "directResponse",
      "body",
    );
    return UNAVAILABLE;
  }
  return {
    directResponse: { status, ...(inlineBytes.length === 0 ? {} : { body: { inlineBytes } }) },
  };
}

const encoder = new TextEncoder();

/** The maximum size of a direct response body in bytes, as in Istio. */
export const MAX_BODY_BYTES = 1024 * 1024;

/** Returns the size in bytes of the largest direct response body among the routes. */
export function largestBodySize(routes: readonly Partially<Route>[]): number {
  return routes.reduce(
    (longest, { directResponse }) =>
      Math.max(longest, directResponse?.body?.inlineBytes?.length ?? 0),
    0,
  );
}
