/** Translates a DestinationRule's `consistentHash` to Envoy hash policies. */
import type {
  LoadBalancerSettings,
  Partially,
  RouteHashPolicy,
} from "../../../base/wire/messages.ts";
import { clampedDuration } from "../shared/durations.ts";
import type { ClusterShare } from "../shared/targets.ts";

type ConsistentHash = NonNullable<LoadBalancerSettings["consistentHash"]>;

/** Returns the distinct hash policies of a route's clusters. */
export function hashPolicies(shares: readonly ClusterShare[]): Partially<RouteHashPolicy>[] {
  if (shares.every(({ policy }) => policy === undefined)) return [];
  const found = new Map<string, Partially<RouteHashPolicy>>();
  for (const { policy } of shares) {
    const hash = policy?.loadBalancer?.consistentHash;
    const converted = hash && hashPolicy(hash);
    if (converted !== undefined) found.set(JSON.stringify(converted), converted);
  }
  return [...found.values()];
}

/** Whether any of the clusters hashes on the source IP address. */
export function hashesSource(shares: readonly ClusterShare[]): boolean {
  return shares.some(({ policy }) => policy?.loadBalancer?.consistentHash?.useSourceIp === true);
}

/** Returns undefined if the settings name no hash key that Envoy accepts. */
function hashPolicy(hash: ConsistentHash): Partially<RouteHashPolicy> | undefined {
  const { httpHeaderName, httpCookie, useSourceIp, httpQueryParameterName } = hash;
  if (httpHeaderName !== undefined) {
    return isToken(httpHeaderName) ? { header: { headerName: httpHeaderName } } : undefined;
  }
  if (httpCookie !== undefined) {
    const { name, path, ttl, attributes } = httpCookie;
    if (!isToken(name)) return undefined;
    return {
      cookie: { name, path, ttl: ttl && (clampedDuration(ttl) ?? SESSION_TTL), attributes },
    };
  }
  if (useSourceIp === true) return { connectionProperties: { sourceIp: true } };
  if (httpQueryParameterName !== undefined && httpQueryParameterName !== "") {
    return { queryParameter: { name: httpQueryParameterName } };
  }
  return undefined;
}

/** A zero TTL creates a session cookie. */
const SESSION_TTL = { seconds: 0, nanos: 0 };

function isToken(name: string): boolean {
  return /^:?[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(name);
}
