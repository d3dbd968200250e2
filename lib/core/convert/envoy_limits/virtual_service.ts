/** Finds the values of a VirtualService that Envoy rejects. */
import type {
  Headers,
  HTTPMatchRequest,
  HTTPRoute,
  VirtualService,
} from "../../../base/wire/istio.ts";
import { checkFormat } from "./header_format.ts";
import type { Path } from "../../../base/util/value_path.ts";
import {
  checkDuration,
  checkHeaderText,
  checkLength,
  checkNotEmpty,
  checkRegex,
  checkSingleLine,
  checkWeightSum,
  isHttpStatus,
  MAX_HEADER_BYTES,
  MAX_PARAMETER_NAME_BYTES,
  type Reject,
  within,
} from "./values.ts";
import { checkServerNames } from "./server_names.ts";

/** For any other code, istiod makes a route without an action. 0 is the default. */
const REDIRECT_CODES: ReadonlySet<number> = new Set([0, 301, 302, 303, 307, 308]);

const MAX_ADDED_HEADERS = 1000;

const SIDES = ["request", "response"] as const;

export function checkVirtualService(spec: VirtualService, reject: Reject): void {
  spec.http.forEach((route, index) => {
    const rejectHere = within(["http", index], reject);
    checkHttpRoute(route, rejectHere);
    // A delegate's route inherits the headers of the route that names it.
    const isPart = spec.hosts.length === 0 || route.delegate !== undefined;
    checkHeaderCount(route, isPart ? MAX_ADDED_HEADERS / 2 : MAX_ADDED_HEADERS, rejectHere);
  });
  checkServerNames(spec, reject);
}

function checkHttpRoute(route: HTTPRoute, reject: Reject): void {
  const { retries, fault, corsPolicy, directResponse } = route;
  route.match.forEach((match, index) => checkMatch(match, within(["match", index], reject)));
  checkHeaders(["headers"], route.headers, reject);
  route.route.forEach(({ headers }, at) => checkHeaders(["route", at, "headers"], headers, reject));
  checkWeightSum(["route"], route.route.reduce((sum, { weight }) => sum + weight, 0), reject);
  checkRedirect(route, reject);
  checkRewrite(route, reject);
  checkStatus(["directResponse", "status"], directResponse?.status, reject);
  checkStatus(["fault", "abort", "httpStatus"], fault?.abort?.httpStatus, reject);
  checkDuration(["fault", "delay", "fixedDelay"], fault?.delay?.fixedDelay, reject);
  checkDuration(["timeout"], route.timeout, reject);
  checkDuration(["retries", "perTryTimeout"], retries?.perTryTimeout, reject);
  checkDuration(["retries", "backoff"], retries?.backoff, reject);
  corsPolicy?.allowOrigins.forEach(({ regex }, index) =>
    checkRegex(["corsPolicy", "allowOrigins", index, "regex"], regex, reject)
  );
}

function checkMatch(match: HTTPMatchRequest, reject: Reject): void {
  for (const key of ["uri", "scheme", "method", "authority"] as const) {
    checkRegex([key, "regex"], match[key]?.regex, reject);
  }
  for (const key of ["headers", "withoutHeaders", "queryParams"] as const) {
    for (const [name, { regex }] of Object.entries(match[key])) {
      // istiod turns "*" into a test for presence.
      if (regex !== "*") checkRegex([key, name, "regex"], regex, reject);
    }
  }
  for (const name of Object.keys(match.queryParams)) {
    checkNotEmpty(["queryParams", name], name, reject);
    checkLength(["queryParams", name], name, MAX_PARAMETER_NAME_BYTES, reject);
  }
}

function checkHeaders(path: Path, headers: Headers | undefined, reject: Reject): void {
  for (const side of SIDES) {
    const changes = headers?.[side];
    if (changes === undefined) continue;
    for (const operation of ["set", "add"] as const) {
      for (const [name, value] of Object.entries(changes[operation])) {
        const at = [...path, side, operation, name];
        checkHeaderText(at, name, reject);
        checkHeaderText(at, value, reject);
        if (value.length <= MAX_HEADER_BYTES) checkFormat(at, value, reject);
      }
    }
    changes.remove.forEach((name, index) =>
      checkSingleLine([...path, side, "remove", index], name, reject)
    );
  }
}

/** istiod appends the headers of a route's only destination to those of the route. */
function checkHeaderCount({ headers, route }: HTTPRoute, limit: number, reject: Reject): void {
  for (const side of SIDES) {
    const count = (one: Headers | undefined) =>
      Object.keys(one?.[side]?.set ?? {}).length + Object.keys(one?.[side]?.add ?? {}).length;
    const most = route.reduce((max, to) => Math.max(max, count(to.headers)), 0);
    if (count(headers) + most <= limit) continue;
    reject(["headers"], `so many ${side} headers in a route`, `set at most ${limit}`, side);
  }
}

function checkRedirect({ redirect }: HTTPRoute, reject: Reject): void {
  if (redirect === undefined) return;
  for (const key of ["uri", "authority", "prefixRewrite"] as const) {
    checkSingleLine(["redirect", key], redirect[key], reject);
  }
  if (REDIRECT_CODES.has(redirect.redirectCode)) return;
  const what = `the redirect code ${redirect.redirectCode}`;
  reject(["redirect", "redirectCode"], what, "use 301, 302, 303, 307 or 308");
}

function checkRewrite({ rewrite }: HTTPRoute, reject: Reject): void {
  if (rewrite === undefined) return;
  const { uri, authority, uriRegexRewrite } = rewrite;
  checkSingleLine(["rewrite", "uri"], uri, reject);
  checkSingleLine(["rewrite", "authority"], authority, reject);
  if (uriRegexRewrite === undefined) return;
  checkRegex(["rewrite", "uriRegexRewrite", "match"], uriRegexRewrite.match, reject);
  checkSingleLine(["rewrite", "uriRegexRewrite", "rewrite"], uriRegexRewrite.rewrite, reject);
}

function checkStatus(path: Path, status: number | undefined, reject: Reject): void {
  if (status === undefined || isHttpStatus(status)) return;
  reject(path, `the HTTP status ${status}`, "use 200 to 599");
}
