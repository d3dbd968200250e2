/**
 * Lists the settings on which all objects for a host must agree. istiod builds one listener or
 * cluster from them without comparing them, and Envoy rejects the result.
 */
import { contentHash } from "../../wire/hash.ts";

interface Policy {
  readonly loadBalancer?: {
    readonly localityLbSetting?: { readonly distribute?: readonly object[] };
  };
  readonly portLevelSettings?: readonly Policy[];
}

/** These fields are alike in a decoded message and in Istio's JSON. */
export interface SettingSpec {
  readonly resolution?: string | number;
  readonly tls?: readonly {
    readonly match?: readonly { readonly sniHosts?: readonly string[] }[];
  }[];
  readonly trafficPolicy?: Policy;
  readonly subsets?: readonly { readonly name?: string; readonly trafficPolicy?: Policy }[];
}

export interface HostSetting {
  readonly topic: "spelling" | "serverNames" | "roundRobin";
  /** A host or a subset of one, in lower case. */
  readonly host: string;
  /** Empty for the usual choice. */
  readonly value: string;
  /** The item of the grant `fields` that allows a disagreement. */
  readonly field: string;
}

/** `hosts` are fully qualified, and spelled as in the object. */
export function hostSettingsOf(
  kind: string,
  spec: SettingSpec,
  hosts: readonly string[],
): HostSetting[] {
  if (kind === "ServiceEntry") return ofEntry(spec, hosts);
  if (kind === "VirtualService") return ofRoutes(spec, hosts);
  return kind === "DestinationRule"
    ? [...ofSubsets(spec, hosts), ...ofDistribution(spec, hosts)]
    : [];
}

function setting(
  topic: HostSetting["topic"],
  host: string,
  value: string,
  field: string,
): HostSetting {
  return { topic, host: host.toLowerCase(), value, field };
}

/** istiod makes a filter chain for each spelling, and Envoy ignores case. */
function spelling(host: string, field: string): HostSetting {
  return setting("spelling", host, host === host.toLowerCase() ? "" : host, field);
}

/** A round-robin cluster must have exactly one endpoint, and another entry would add its own. */
function ofEntry({ resolution }: SettingSpec, hosts: readonly string[]): HostSetting[] {
  const value = resolution === "DNS_ROUND_ROBIN" ? resolution : "";
  const settings: HostSetting[] = [];
  for (const host of hosts) {
    settings.push(spelling(host, "ServiceEntry.hosts"));
    settings.push(setting("roundRobin", host, value, "ServiceEntry.resolution"));
  }
  return settings;
}

/** istiod drops a TLS match only if an earlier one has the very same list of names. */
function ofRoutes({ tls = [] }: SettingSpec, hosts: readonly string[]): HostSetting[] {
  if (tls.length === 0) return [];
  const lists = tls.flatMap(({ match = [] }) => match).flatMap(({ sniHosts = [] }) => {
    const value = sniHosts.length > 1 ? contentHash(sniHosts) : "";
    return sniHosts.map((host) =>
      setting("serverNames", host, value, "VirtualService.tls.match.sniHosts")
    );
  });
  return [...hosts.map((host) => spelling(host, "VirtualService.hosts")), ...lists];
}

/** An east-west gateway has a filter chain for each subset. */
function ofSubsets({ subsets = [] }: SettingSpec, [host]: readonly string[]): HostSetting[] {
  return subsets.map(({ name }) =>
    spelling(`the subset ${name} of ${host}`, "DestinationRule.subsets.name")
  );
}

/** `distribute` removes the endpoints of other localities, even a round-robin cluster's only one. */
function ofDistribution(
  { trafficPolicy, subsets = [] }: SettingSpec,
  hosts: readonly string[],
): HostSetting[] {
  if (!distributes(trafficPolicy) && !subsets.some((one) => distributes(one.trafficPolicy))) {
    return [];
  }
  const field = "DestinationRule.trafficPolicy.loadBalancer.localityLbSetting.distribute";
  return hosts.map((host) => setting("roundRobin", host, "", field));
}

function distributes({ loadBalancer, portLevelSettings = [] }: Policy = {}): boolean {
  const { distribute = [] } = loadBalancer?.localityLbSetting ?? {};
  return distribute.length > 0 || portLevelSettings.some((one) => distributes(one));
}
