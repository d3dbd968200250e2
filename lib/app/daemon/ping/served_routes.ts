/** Reads for `ping --from` the routes that a VirtualService gives to one port. Does no I/O. */
import { namespaceOf } from "../../../base/model/resource.ts";
import { parseGoDuration } from "../../../base/wire/istio_json/go_duration.ts";
import { type TrafficObject, withTraffic } from "../../../core/safety/resolve/needs.ts";
import { millisecondsOf } from "../../../core/view/shared/durations.ts";
import type { RouteRetries, RouteShare, ServedRoute, ServedTarget } from "./served_schema.ts";

/** A decoded message has the fields, and Istio's JSON has text. */
type Time = Parameters<typeof millisecondsOf>[0] | string;

interface Match {
  readonly port?: number;
  readonly gateways?: readonly string[];
}

interface Route {
  readonly match?: readonly Match[];
  readonly route?: readonly {
    readonly destination?: { readonly host?: string; readonly subset?: string };
    readonly weight?: number;
  }[];
  readonly delegate?: object;
  readonly timeout?: Time;
  readonly retries?: {
    readonly attempts?: number;
    readonly perTryTimeout?: Time;
    readonly retryOn?: string;
    readonly backoff?: Time;
  };
}

/** The fields of a match that do not tell one request to the host and port from another. */
const UNCONDITIONAL: readonly string[] = ["name", "port", "gateways", "sniHosts", "statPrefix"];

const NANOS_PER_MS = 1e6;

/** Returns nothing for a rule with delegates, whose routes are in other objects. */
export function servedRoutes(
  { name, spec }: TrafficObject,
  { port, routeType }: Pick<ServedTarget, "port" | "routeType">,
): ServedRoute[] {
  const all: readonly Route[] = spec[routeType] ?? [];
  if (all.some(({ delegate }) => delegate !== undefined)) return [];
  return all.flatMap(({ match = [], route = [], timeout, retries }) => {
    const matches = match.filter((one) => (one.port || port) === port && isForMesh(one));
    if (match.length > 0 && matches.length === 0) return [];
    const shares = withTraffic(route).map(({ destination = {}, weight }): RouteShare => ({
      host: qualified(destination.host ?? "", namespaceOf(name)),
      subset: destination.subset ?? "",
      weight: weight || 1,
    }));
    return [{
      rule: name,
      isDefault: match.length === 0 || matches.some(isUnconditional),
      shares,
      timeout: milliseconds(timeout),
      retries: retries && retriesOf(retries),
    }];
  });
}

export function isForMesh({ gateways = [] }: Pick<Match, "gateways">): boolean {
  return gateways.length === 0 || gateways.includes("mesh");
}

function isUnconditional(match: Match): boolean {
  return Object.entries(match).every(([key, value]) =>
    UNCONDITIONAL.includes(key) || isUnset(value) || (key === "uri" && value.prefix === "/")
  );
}

/** A decoded message has an empty value for each field that is not set. */
export function isUnset(value: unknown): boolean {
  return !value || (typeof value === "object" && Object.keys(value).length === 0);
}

/** Istio completes a short name with the rule's namespace, and with a domain that is unknown here. */
function qualified(host: string, namespace: string): string {
  return host.includes(".") ? host.toLowerCase() : `${host.toLowerCase()}.${namespace}.svc`;
}

function retriesOf(retries: NonNullable<Route["retries"]>): RouteRetries {
  const { attempts = 0, perTryTimeout, retryOn = "", backoff } = retries;
  return {
    attempts,
    perTryTimeout: milliseconds(perTryTimeout),
    retryOn: retryConditions(retryOn.split(",")),
    backoff: milliseconds(backoff),
  };
}

/** Sorts conditions and status codes. It omits the condition that only enables those codes. */
export function retryConditions(conditions: readonly string[]): string[] {
  const distinct = new Set(conditions.map((one) => one.trim()));
  return [...distinct].filter((one) => one !== "" && one !== "retriable-status-codes").sort();
}

export function milliseconds(time: Time | undefined): number | undefined {
  if (typeof time !== "string") return time && millisecondsOf(time);
  const nanos = parseGoDuration(time);
  return nanos === undefined ? undefined : Number(nanos) / NANOS_PER_MS;
}
