/**
 * Adapts HTTP route matches to gRPC clients, which can match only on the path (`/SERVICE/METHOD`)
 * and on metadata.
 */
import type { HttpMatch, HttpRoute, ValueMatch } from "../served_service.ts";
import { matchesRe2, re2Pattern, widerPattern } from "../shared/pattern.ts";
import { type FieldOmission, headerPath, type Omission, routeOrigin } from "../rules/omission.ts";

/** HTTP routes adapted to gRPC. */
export interface GrpcHttpRoutes {
  readonly http: readonly HttpRoute[];
  /** The conditions that gRPC clients cannot evaluate, with the outcome. */
  readonly unsupported: readonly Omission[];
}

/** The result of adapting one match. */
type AdaptedMatch =
  | { readonly kind: "match"; readonly match: HttpMatch }
  /** No gRPC call can satisfy the match. */
  | { readonly kind: "never" }
  | { readonly kind: "unsupported"; readonly what: FieldOmission }
  /** Only a wider match can be evaluated. Calls that satisfy it must fail. */
  | { readonly kind: "wider"; readonly match: HttpMatch; readonly what: FieldOmission };

/**
 * Removes matches that no gRPC call satisfies or that clients cannot evaluate. A route never
 * receives a call that its original matches would reject. `virtualService` is named in findings.
 */
export function grpcHttpRoutes(
  http: readonly HttpRoute[],
  virtualService?: string,
): GrpcHttpRoutes {
  const unsupported: Omission[] = [];
  const routes = http.flatMap((route): HttpRoute[] => {
    if (route.matches.length === 0) return [route];
    const wider: HttpMatch[] = [];
    const where = route.of === undefined
      ? "a route"
      : `${route.of} of VirtualService ${route.virtualService ?? virtualService}`;
    const matches = route.matches.flatMap((wanted): HttpMatch[] => {
      const adapted = grpcMatch(wanted);
      if (adapted.kind === "unsupported" || adapted.kind === "wider") {
        const outcome = adapted.kind === "wider"
          ? "calls fail if they might match"
          : "it is skipped";
        unsupported.push({
          text: `${adapted.what.text}, in ${where}: ${outcome}`,
          origin: routeOrigin(route, { virtualService }, "match", ...adapted.what.path),
        });
      }
      if (adapted.kind === "wider") wider.push(adapted.match);
      return adapted.kind === "match" ? withoutHeaders(adapted.match, wanted.without ?? {}) : [];
    });
    return [
      ...(matches.length === 0 ? [] : [{ ...route, matches }]),
      ...(wider.length === 0 ? [] : [{ matches: wider, to: [] }]),
    ];
  });
  return { http: routes, unsupported };
}

/** gRPC libraries do not specify which scheme their route matching sees. */
const SCHEME = ":scheme";

function grpcMatch(wanted: HttpMatch): AdaptedMatch {
  const { headers: { [SCHEME]: scheme, ...headers }, without = {}, queryParams } = wanted;
  // gRPC calls have no query string.
  if (queryParams !== undefined) return { kind: "never" };
  const adapted = adaptConditions({ ...wanted, headers });
  if (adapted.kind !== "match") return adapted;
  const what = scheme === undefined
    ? unsupportedWithoutHeaders(without)
    : { text: "scheme", path: ["scheme"] };
  return what === undefined ? adapted : { kind: "wider", match: adapted.match, what };
}

function adaptConditions({ path, anyCase, method, headers, port }: HttpMatch): AdaptedMatch {
  let widened: FieldOmission | undefined;
  const accept = (field: string, text: ValueMatch, ...keys: string[]): ValueMatch => {
    const accepted = grpcValueMatch(text);
    if (accepted !== undefined || text.kind === "present") return accepted ?? text;
    widened ??= {
      text: `${field} regex ${JSON.stringify(text.value)}, which is invalid RE2 or too large`,
      path: [...keys, "regex"],
    };
    return { kind: "regex", value: re2Pattern(widerPattern(text.value))! };
  };
  if (method !== undefined && !isPost(accept("method", method, "method"))) return { kind: "never" };
  const wanted: [string, ValueMatch][] = [];
  for (const [name, text] of Object.entries(headers)) {
    const what = unsupportedHeader(name, text);
    if (what !== undefined) {
      return { kind: "unsupported", what: { text: what, path: headerPath(name) } };
    }
    wanted.push([name, accept(`header ${name}`, text, ...headerPath(name))]);
  }
  const match = {
    ...(path === undefined ? {} : { path: accept("path", path, "uri") }),
    ...(anyCase === undefined ? {} : { anyCase }),
    headers: Object.fromEntries(wanted),
    ...(port === undefined ? {} : { port }),
  };
  return widened === undefined ? { kind: "match", match } : { kind: "wider", match, what: widened };
}

/** The maximum number of `withoutHeaders` entries. Each one can double the number of matches. */
const MAX_WITHOUT_HEADERS = 3;

/** Describes the first `withoutHeaders` condition that clients cannot evaluate, if any. */
function unsupportedWithoutHeaders(
  without: Readonly<Record<string, ValueMatch>>,
): FieldOmission | undefined {
  const texts = Object.entries(without);
  if (texts.length > MAX_WITHOUT_HEADERS) {
    return { text: `more than ${MAX_WITHOUT_HEADERS} withoutHeaders`, path: ["withoutHeaders"] };
  }
  for (const [name, text] of texts) {
    const what = unsupportedHeader(name, text) ??
      (grpcValueMatch(text) === undefined ? `withoutHeaders ${name}` : undefined);
    if (what !== undefined) return { text: what, path: ["withoutHeaders", name] };
  }
  return undefined;
}

/**
 * Expands `withoutHeaders` into one match for each combination of an absent header and a
 * non-matching value. An inverted value match alone does not match a missing header.
 */
function withoutHeaders(
  match: HttpMatch,
  without: Readonly<Record<string, ValueMatch>>,
): HttpMatch[] {
  return Object.entries(without).reduce((matches: HttpMatch[], [name, text]) => {
    const absent = (one: HttpMatch): HttpMatch => ({
      ...one,
      without: { ...one.without, [name]: { kind: "present" } },
    });
    const accepted = grpcValueMatch(text)!;
    if (accepted.kind === "present") return matches.map(absent);
    const other = (one: HttpMatch): HttpMatch => ({
      ...one,
      headers: { [name]: { kind: "present" }, ...one.headers },
      without: { ...one.without, [name]: accepted },
    });
    return matches.flatMap((one) => [absent(one), other(one)]);
  }, [match]);
}

/** Whether the method condition accepts POST, which every gRPC call uses. */
function isPost(method: ValueMatch): boolean {
  switch (method.kind) {
    case "present":
      return true;
    case "exact":
      return method.value === "POST";
    case "prefix":
      return "POST".startsWith(method.value);
    case "regex": {
      const pattern = re2Pattern(method.value);
      return pattern !== undefined && matchesRe2("POST", pattern);
    }
  }
}

/** Transport headers. gRPC libraries add them after routing, or only some expose them to it. */
const TRANSPORT_HEADERS: ReadonlySet<string> = new Set([
  "connection",
  "content-length",
  "content-type",
  "host",
  "http2-settings",
  "keep-alive",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
  "user-agent",
]);

/** Describes why some clients cannot match on the header. Returns undefined if all can. */
function unsupportedHeader(name: string, text: ValueMatch): string | undefined {
  if (name.startsWith(":")) return `header ${name}, which is not metadata`;
  if (name.endsWith("-bin")) return `header ${name}, which is binary`;
  const plain = name === "content-type" && text.kind === "exact" &&
    text.value === "application/grpc";
  if (plain || !(TRANSPORT_HEADERS.has(name) || name.startsWith("grpc-"))) return undefined;
  return `header ${name}, which is set by the transport`;
}

/** Returns the condition in a form that every client accepts, or undefined if there is none. */
function grpcValueMatch(text: ValueMatch): ValueMatch | undefined {
  switch (text.kind) {
    case "present":
    case "exact":
      return text;
    case "prefix":
      // Clients reject an empty prefix, which is equivalent to a presence check.
      return text.value === "" ? { kind: "present" } : text;
    case "regex": {
      const value = re2Pattern(text.value);
      return value === undefined ? undefined : { kind: "regex", value };
    }
  }
}
