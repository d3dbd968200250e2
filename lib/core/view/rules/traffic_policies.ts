/** Resolves the DestinationRule traffic policy for a host, port and subset. */
import type { TrafficPolicy } from "../../../base/wire/messages.ts";

/** The traffic policies that DestinationRules set for a host. */
export interface HostPolicies {
  /** `namespace/name` of the DestinationRule that sets the host-level policy, or "" if none. */
  readonly of: string;
  readonly whole?: TrafficPolicy;
  /** The policies of the subsets that have one. */
  readonly subsets: ReadonlyMap<string, TrafficPolicy>;
}

/** The effective traffic policy of a cluster. */
export type ClusterPolicy = Partial<Omit<TrafficPolicy, "portLevelSettings">>;

/**
 * Returns the effective policy for a port and subset, or undefined if there is none. As in Istio,
 * subset settings override host settings field by field, and port-level settings replace the whole
 * policy that contains them.
 */
export function policyFor(
  policies: HostPolicies | undefined,
  port: number,
  subset = "",
): ClusterPolicy | undefined {
  if (policies === undefined) return undefined;
  const whole = policyForPort(policies.whole, port).policy;
  const { policy: own, isPortLevel } = policyForPort(policies.subsets.get(subset), port);
  if (own === undefined || whole === undefined) return own ?? whole;
  const given = Object.entries(own).filter(([, value]) => value !== undefined);
  const base = isPortLevel ? { ...whole, ...CLEARED_PORT_FIELDS } : whole;
  return { ...base, ...Object.fromEntries(given) };
}

/** Clears every field that port-level settings can set. */
const CLEARED_PORT_FIELDS = {
  connectionPool: undefined,
  outlierDetection: undefined,
  loadBalancer: undefined,
  tls: undefined,
} as unknown as ClusterPolicy;

function policyForPort(
  policy: TrafficPolicy | undefined,
  port: number,
): { readonly policy: ClusterPolicy | undefined; readonly isPortLevel: boolean } {
  if (policy === undefined) return { policy, isPortLevel: false };
  const { portLevelSettings, ...rest } = policy;
  const own = portLevelSettings.find((settings) => settings.port?.number === port);
  if (own === undefined) return { policy: rest, isPortLevel: false };
  const { port: _, ...settings } = own;
  // Istio applies a tunnel in the listener, whatever the port's settings.
  const { tunnel } = policy;
  return { policy: { ...settings, ...(tunnel && { tunnel }) }, isPortLevel: true };
}
