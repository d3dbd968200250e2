/**
 * What DestinationRules say of the connections to a host, and what of it holds for a port and a subset.
 *
 * @module
 */
import type { TrafficPolicy } from "../../wire/messages.ts";

/** What a host's DestinationRules say of connections to it. */
export interface HostPolicies {
  /** The DestinationRule, `namespace/name`, that what holds for the whole host is of; empty: there is none. */
  readonly of: string;
  readonly whole?: TrafficPolicy;
  /** By subset, of those that say anything. */
  readonly subsets: ReadonlyMap<string, TrafficPolicy>;
}

/** What holds for a cluster. */
export type ClusterPolicy = Partial<Omit<TrafficPolicy, "portLevelSettings">>;

/**
 * What holds for this port, of all endpoints or of a subset; undefined: nothing is said. As in Istio a
 * subset's settings go before the host's, one by one, and those of a port take the place of all that
 * stand beside them.
 */
export function policyFor(
  policies: HostPolicies | undefined,
  port: number,
  subset = "",
): ClusterPolicy | undefined {
  if (policies === undefined) return undefined;
  const whole = ofPort(policies.whole, port).policy;
  const { policy: own, isOfPort } = ofPort(policies.subsets.get(subset), port);
  if (own === undefined || whole === undefined) return own ?? whole;
  const given = Object.entries(own).filter(([, value]) => value !== undefined);
  const base = isOfPort ? { ...whole, ...NOTHING_OF_PORT } : whole;
  return { ...base, ...Object.fromEntries(given) };
}

/** What the settings of a port can say, unsaid. */
const NOTHING_OF_PORT = {
  connectionPool: undefined,
  outlierDetection: undefined,
  loadBalancer: undefined,
  tls: undefined,
} as unknown as ClusterPolicy;

function ofPort(
  policy: TrafficPolicy | undefined,
  port: number,
): { readonly policy: ClusterPolicy | undefined; readonly isOfPort: boolean } {
  if (policy === undefined) return { policy, isOfPort: false };
  const { portLevelSettings, ...rest } = policy;
  const own = portLevelSettings.find((settings) => settings.port?.number === port);
  if (own === undefined) return { policy: rest, isOfPort: false };
  const { port: _, ...settings } = own;
  return { policy: settings, isOfPort: true };
}
