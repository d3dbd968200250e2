/** Reads from a DestinationRule whether proxies encrypt, where no service's `tls` key is at hand. */
import { isOriginated } from "./origination.ts";
import type { ServiceTls } from "./service.ts";

export interface TlsPolicy {
  readonly tls?: Partial<Omit<ServiceTls, "insecureSkipVerify">> & {
    readonly insecureSkipVerify?: boolean | { readonly value: boolean };
  };
}

interface TrafficPolicy extends TlsPolicy {
  readonly portLevelSettings?: readonly (TlsPolicy & { readonly port?: { number?: number } })[];
}

/** The fields of a DestinationRule, as a decoded message or as Istio's JSON has them. */
export interface TlsRule {
  readonly host?: string;
  readonly trafficPolicy?: TrafficPolicy;
  readonly subsets?: readonly { readonly name?: string; readonly trafficPolicy?: TrafficPolicy }[];
}

/**
 * Returns the settings with which the rule encrypts on a port, if it does. A port's own settings
 * inherit nothing: https://istio.io/latest/docs/reference/config/networking/destination-rule/#TrafficPolicy
 */
export function originatedBy({ trafficPolicy }: TlsRule, number: number): ServiceTls | undefined {
  const own = trafficPolicy?.portLevelSettings?.find(({ port }) => port?.number === number);
  return originationOf(own ?? trafficPolicy);
}

/** Whether the rule turns on TLS for any port or subset. The mesh's own mutual TLS counts too. */
export function makesCallersEncrypt(rule: TlsRule): boolean {
  return [rule, ...rule.subsets ?? []]
    .flatMap(({ trafficPolicy }) => [trafficPolicy, ...trafficPolicy?.portLevelSettings ?? []])
    .some((policy) => (policy?.tls?.mode ?? "DISABLE") !== "DISABLE");
}

function originationOf(policy: TlsPolicy = {}): ServiceTls | undefined {
  const settings = tlsOf(policy);
  return isOriginated(settings) ? settings : undefined;
}

/** Returns the TLS settings of a policy or port, in any mode, as a service's `tls` has them. */
export function tlsOf({ tls }: TlsPolicy): ServiceTls | undefined {
  if (tls === undefined) return undefined;
  const { insecureSkipVerify: skip, ...fields } = tls;
  // A decoded message has an empty string for each field that is not set.
  const given = Object.entries(fields).filter(([, value]) => value !== "");
  return {
    mode: "DISABLE",
    ...Object.fromEntries(given),
    insecureSkipVerify: typeof skip === "object" ? skip.value : skip === true,
  };
}
