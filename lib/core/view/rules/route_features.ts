/**
 * Reads the features of a VirtualService route beyond its destinations, such as retries, rewrites
 * and mirrors. Each kind of client supports a subset of them.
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
} from "../../../base/wire/messages.ts";
import type { RoutePlace } from "./omission.ts";

/** A route destination. */
export interface RouteTarget {
  /** May belong to another service. */
  readonly host: string;
  /** Absent means all endpoints. */
  readonly subset?: string;
  /** Port of the target service. Defaults to the port that was called. */
  readonly port?: number;
}

/** The optional features of an HTTP route. */
export interface RouteFeatures {
  /** Identifies the route in findings, for example `http route 1`. */
  readonly of: string;
  /** Only Envoy's view sets it, because its routes lose the other fields of an `HttpRoute`. */
  readonly place?: RoutePlace;
  /** Replaces the destinations. */
  readonly redirect?: HTTPRedirect;
  /** Replaces the destinations. */
  readonly directResponse?: HTTPDirectResponse;
  readonly rewrite?: HTTPRewrite;
  readonly retries?: HTTPRetry;
  readonly fault?: HTTPFaultInjection;
  readonly corsPolicy?: CorsPolicy;
  readonly headers?: Headers;
  readonly mirrors?: readonly MirrorTarget[];
}

/** A destination for mirrored requests. */
export interface MirrorTarget {
  readonly to: RouteTarget;
  /** Percentage of requests to mirror. Greater than 0 and at most 100. */
  readonly percent: number;
}

/** Returns a route's features, or undefined if it has none. `targetOf` qualifies a destination. */
export function featuresOf(
  route: HTTPRoute,
  of: string,
  targetOf: (destination: NonNullable<HTTPRoute["mirror"]>) => RouteTarget,
): RouteFeatures | undefined {
  const { redirect, directResponse, rewrite, retries, fault, corsPolicy, headers } = route;
  const mirrors = mirrorsOf(route, targetOf);
  const given = {
    redirect,
    directResponse,
    rewrite: hasRewrite(rewrite) ? rewrite : undefined,
    retries,
    fault: fault?.delay === undefined && fault?.abort === undefined ? undefined : fault,
    corsPolicy,
    headers: headers?.request === undefined && headers?.response === undefined
      ? undefined
      : headers,
    mirrors: mirrors.length === 0 ? undefined : mirrors,
  };
  const present = Object.entries(given).filter(([, value]) => value !== undefined);
  return present.length === 0 ? undefined : { of, ...Object.fromEntries(present) };
}

/** Whether any of the routes uses the feature. */
export function anyRouteUses(
  routes: readonly { readonly features?: RouteFeatures }[],
  what: "fault" | "corsPolicy",
): boolean {
  return routes.some(({ features }) => features?.[what] !== undefined);
}

function hasRewrite(rewrite: HTTPRewrite | undefined): boolean {
  return rewrite !== undefined && (rewrite.uri !== "" || rewrite.authority !== "" ||
    rewrite.uriRegexRewrite !== undefined);
}

/** The percentage for `mirror` is in `mirrorPercentage` or `mirrorPercent`. It defaults to 100. */
function mirrorsOf(
  { mirror, mirrors, mirrorPercentage, mirrorPercent }: HTTPRoute,
  targetOf: (destination: NonNullable<HTTPRoute["mirror"]>) => RouteTarget,
): MirrorTarget[] {
  const first = { destination: mirror, percentage: mirrorPercentage ?? mirrorPercent };
  return [first, ...mirrors].flatMap(({ destination, percentage }) => {
    const percent = Math.min(percentage?.value ?? 100, 100);
    return destination === undefined || !(percent > 0)
      ? []
      : [{ to: targetOf(destination), percent }];
  });
}
