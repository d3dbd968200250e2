/**
 * What a route of a VirtualService asks to be done with requests, besides where they go. Each kind of
 * client does of it what it can.
 *
 * @module
 */
import type {
  CorsPolicy,
  Headers,
  HTTPDirectResponse,
  HTTPFaultInjection,
  HTTPRedirect,
  HTTPRetry,
  HTTPRewrite,
  HTTPRoute,
} from "../../wire/messages.ts";
import type { Target, Traffic } from "../served_service.ts";

/** What a route asks; whatever is absent is not asked. */
export interface RouteAsks {
  /** Which route it is, for a person: `http route 1`. */
  readonly of: string;
  /** Instead of a destination. */
  readonly redirect?: HTTPRedirect;
  /** Instead of a destination. */
  readonly directResponse?: HTTPDirectResponse;
  readonly rewrite?: HTTPRewrite;
  readonly retries?: HTTPRetry;
  readonly fault?: HTTPFaultInjection;
  readonly corsPolicy?: CorsPolicy;
  readonly headers?: Headers;
  /** Absent: none. */
  readonly mirrors?: readonly Mirror[];
}

/** Who gets copies of requests. */
export interface Mirror {
  readonly to: Target;
  /** Percent of the requests; more than 0, at most 100. */
  readonly percent: number;
}

/** What this route asks; undefined: nothing. `targetOf` completes a destination. */
export function asksOf(
  route: HTTPRoute,
  of: string,
  targetOf: (destination: NonNullable<HTTPRoute["mirror"]>) => Target,
): RouteAsks | undefined {
  const { redirect, directResponse, rewrite, retries, fault, corsPolicy, headers } = route;
  const mirrors = mirrorsOf(route, targetOf);
  const given = {
    redirect,
    directResponse,
    rewrite: says(rewrite) ? rewrite : undefined,
    retries,
    fault: fault?.delay === undefined && fault?.abort === undefined ? undefined : fault,
    corsPolicy,
    headers: headers?.request === undefined && headers?.response === undefined
      ? undefined
      : headers,
    mirrors: mirrors.length === 0 ? undefined : mirrors,
  };
  const asked = Object.entries(given).filter(([, value]) => value !== undefined);
  return asked.length === 0 ? undefined : { of, ...Object.fromEntries(asked) };
}

/** Whether any of these routes asks this. */
export function anyAsks(
  routes: readonly { readonly asks?: RouteAsks }[],
  what: "fault" | "corsPolicy",
): boolean {
  return routes.some(({ asks }) => asks?.[what] !== undefined);
}

/** What of the routes' asks is none of those served, each as a text for a person. */
export function unservedAsks(
  { http, virtualService }: Traffic,
  served: ReadonlySet<string> = NOTHING,
): string[] {
  return http.flatMap(({ asks, to }) => {
    const names = Object.keys(asks ?? {}).filter((name) => name !== "of" && !served.has(name));
    if (to.some(({ headers }) => headers !== undefined)) names.push("headers of destinations");
    if (names.length === 0) return [];
    const where = asks === undefined ? "a route" : asks.of;
    const nowhere = names.includes("redirect") || names.includes("directResponse");
    const outcome = nowhere ? ": what it matches gets an error" : "";
    return [`the ${names.join(", ")} of ${where} (VirtualService ${virtualService})${outcome}`];
  });
}

const NOTHING: ReadonlySet<string> = new Set();

function says(rewrite: HTTPRewrite | undefined): boolean {
  return rewrite !== undefined && (rewrite.uri !== "" || rewrite.authority !== "" ||
    rewrite.uriRegexRewrite !== undefined);
}

/** The share of `mirror` is said beside it, in one of two ways; without either all is mirrored. */
function mirrorsOf(
  { mirror, mirrors, mirrorPercentage, mirrorPercent }: HTTPRoute,
  targetOf: (destination: NonNullable<HTTPRoute["mirror"]>) => Target,
): Mirror[] {
  const first = { destination: mirror, percentage: mirrorPercentage ?? mirrorPercent };
  return [first, ...mirrors].flatMap(({ destination, percentage }) => {
    const percent = Math.min(percentage?.value ?? 100, 100);
    return destination === undefined || !(percent > 0)
      ? []
      : [{ to: targetOf(destination), percent }];
  });
}
