/**
 * istiod builds one listener or cluster from all objects for a host, without comparing them. If the
 * objects disagree on certain settings, istiod crashes or Envoy rejects the result. This file lists
 * those settings of an object.
 */
import { contentHash } from "../../base/wire/hash.ts";

interface Balancing {
  readonly distribute?: readonly object[];
}

interface Policy {
  readonly loadBalancer?: {
    readonly localityLbSetting?: Balancing;
    readonly zoneAwareLbSetting?: Balancing;
  };
  readonly portLevelSettings?: readonly Policy[];
}

/** These fields are alike in a decoded message and in Istio's JSON. */
export interface SettingSpec {
  readonly endpoints?: readonly object[];
  readonly ports?: readonly { readonly name?: string; readonly number: number }[];
  readonly resolution?: string | number;
  readonly tls?: readonly {
    readonly match?: readonly { readonly sniHosts?: readonly string[] }[];
  }[];
  readonly trafficPolicy?: Policy;
  readonly subsets?: readonly { readonly name?: string; readonly trafficPolicy?: Policy }[];
}

export interface HostSetting {
  readonly topic: "spelling" | "serverNames" | "roundRobin" | "dns";
  /** A host, or a subset or port of one, in lower case. */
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
  { resolution, endpoints = [], ports = [] }: SettingSpec,
  hosts: readonly string[],
): HostSetting[] {
  const isDns = resolution === "DNS" || resolution === "DNS_ROUND_ROBIN";
  const value = resolution === "DNS_ROUND_ROBIN" ? resolution : "";
  const dns = isDns ? "DNS" : "";
  // Other sites can fill an empty entry, and istiod joins endpoints by a port's name or number.
  const mayBeJoined = isDns || (resolution === "STATIC" && endpoints.length === 0);
  const portKeys = mayBeJoined ? ports.flatMap(({ name, number }) => [name, number]) : [];
  const settings: HostSetting[] = [];
  for (const host of hosts) {
    settings.push(spelling(host, "ServiceEntry.hosts"));
    settings.push(setting("roundRobin", host, value, "ServiceEntry.resolution"));
    if (isDns || endpoints.length > 0) {
      settings.push(setting("dns", host, dns, "ServiceEntry.resolution"));
    }
    for (const port of portKeys) {
      settings.push(setting("dns", `the port ${port} of ${host}`, dns, "ServiceEntry.resolution"));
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
  const field = "DestinationRule.trafficPolicy.loadBalancer.localityLbSetting.distribute";
  const all = [trafficPolicy, ...subsets.map((one) => one.trafficPolicy)].flatMap(balancingOf);
  const distributes = all.some(({ distribute }) => distribute?.length);
  return distributes ? [setting("roundRobin", host, "", field)] : [];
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
