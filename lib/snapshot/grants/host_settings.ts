/**
 * Lists the settings on which all objects for a host must agree. istiod builds one listener or
 * cluster from them without comparing them, and then it crashes or Envoy rejects the result.
 */
import { contentHash } from "../../wire/hash.ts";

interface Balancing {
  readonly distribute?: readonly object[];
  readonly failoverPriority?: readonly string[];
}

interface Policy {
  readonly loadBalancer?: {
    readonly localityLbSetting?: Balancing;
    readonly zoneAwareLbSetting?: Balancing;
  };
  readonly portLevelSettings?: readonly Policy[];
}

interface Endpoint {
  readonly address?: string;
  readonly locality?: string;
  readonly network?: string;
  readonly labels?: object;
}

/** These fields are alike in a decoded message and in Istio's JSON. */
export interface SettingSpec {
  readonly endpoints?: readonly Endpoint[];
  readonly resolution?: string | number;
  readonly tls?: readonly {
    readonly match?: readonly { readonly sniHosts?: readonly string[] }[];
  }[];
  readonly trafficPolicy?: Policy;
  readonly subsets?: readonly { readonly name?: string; readonly trafficPolicy?: Policy }[];
}

export interface HostSetting {
  readonly topic: "spelling" | "serverNames" | "roundRobin" | "dns" | "priorities";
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
  return kind === "DestinationRule" ? [...ofSubsets(spec, hosts), ...ofBalancing(spec, hosts)] : [];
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

/** All entries of a host add endpoints to one cluster. A round-robin one must have exactly one. */
function ofEntry(
  { resolution, endpoints = [] }: SettingSpec,
  hosts: readonly string[],
): HostSetting[] {
  const isDns = resolution === "DNS" || resolution === "DNS_ROUND_ROBIN";
  const isScattered = isDns && endpoints.some(mayLeaveGroup);
  const value = resolution === "DNS_ROUND_ROBIN" ? resolution : "";
  const settings: HostSetting[] = [];
  for (const host of hosts) {
    settings.push(spelling(host, "ServiceEntry.hosts"));
    settings.push(setting("roundRobin", host, value, "ServiceEntry.resolution"));
    if (isDns || endpoints.length > 0) {
      settings.push(setting("dns", host, isDns ? "DNS" : "", "ServiceEntry.resolution"));
    }
    if (isScattered) {
      settings.push(setting("priorities", host, "scattered", "ServiceEntry.endpoints.locality"));
    }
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
function ofBalancing(
  { trafficPolicy, subsets = [] }: SettingSpec,
  [host = ""]: readonly string[],
): HostSetting[] {
  const field = "DestinationRule.trafficPolicy.loadBalancer.localityLbSetting";
  const all = [trafficPolicy, ...subsets.map((one) => one.trafficPolicy)].flatMap(balancingOf);
  const settings: HostSetting[] = [];
  if (all.some(({ distribute }) => distribute?.length)) {
    settings.push(setting("roundRobin", host, "", `${field}.distribute`));
  }
  if (all.some(({ failoverPriority }) => failoverPriority?.length)) {
    settings.push(setting("priorities", host, "", `${field}.failoverPriority`));
  }
  return settings;
}

function balancingOf(policy: Policy | undefined): Balancing[] {
  if (policy === undefined) return [];
  const { localityLbSetting = {}, zoneAwareLbSetting = {} } = policy.loadBalancer ?? {};
  return [
    localityLbSetting,
    zoneAwareLbSetting,
    ...policy.portLevelSettings?.flatMap(balancingOf) ?? [],
  ];
}

/** With `failoverPriority`, istiod 1.31 crashes unless a DNS cluster keeps all endpoints in one group. */
function mayLeaveGroup({ address, locality, network, labels = {} }: Endpoint): boolean {
  if (!address || locality || network) return true;
  return Object.keys(labels).some((key) => /^istio-locality$|^topology\.istio\.io\//.test(key));
}
