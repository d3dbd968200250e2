/** Extracts the parts of a `spec` that the sink compares and indexes. It trusts no field's type. */
import { type SubsetName, withTraffic } from "../../../core/safety/resolve/needs.ts";
import { type ApiObject, SERVICE } from "../../api/resources.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { opaquePortsOf } from "../../../sources/grants/shared_ports.ts";
import { hasPriorities } from "../../../core/safety/priorities.ts";
import { isOpaque } from "../../../base/model/opaque_protocol.ts";
import { canSelectWorkloads, hasSharedAddress } from "../../../base/model/shared_address.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { intern, internValues } from "../../../base/util/intern.ts";
import { bareHost, hostsOfRuleSpec } from "../../../base/model/full_host.ts";
import { UNHEALTHY_LABEL } from "../../../base/model/shared_hosts.ts";
import { encryptedPortsOf, includesAnyPort } from "../../../base/model/rule_tls.ts";
import { type ClusterService, familyOf } from "../../../base/model/service_clash.ts";
import { isPlaced } from "../../../core/safety/dns_placement.ts";

/** The label by which an entry selects its generated WorkloadEntries. Registrants cannot set it. */
export const SELECTOR_KEY = "pinnace-entry";

export interface SpecSummary extends ClusterService {
  /** A hash of `spec`. */
  readonly digest: string;
  /** The hosts of a ServiceEntry, in lower case. */
  readonly hosts: readonly string[];
  /** Whether a ServiceEntry has endpoints or a selector. */
  readonly hasEndpoints: boolean;
  /** Set if a ServiceEntry has a `workloadSelector`, even one without labels. */
  readonly hasSelector?: true;
  /** Set if a ServiceEntry has different endpoints on one address. */
  readonly sharesAddress?: true;
  /** Set if a ServiceEntry has the resolution `DNS` or `DNS_ROUND_ROBIN`. */
  readonly isDns?: true;
  /** Set if an endpoint of a ServiceEntry has a locality, a network or such a label. */
  readonly isPlaced?: true;
  /** The `address:port` of each of a ServiceEntry's opaque ports, if it has addresses. */
  readonly listeners?: readonly string[];
  /** The numbers of a ServiceEntry's opaque ports, if it has no addresses. */
  readonly opaquePorts?: readonly number[];
  /** The virtual IPs of a Service or ServiceEntry. */
  readonly addresses?: readonly string[];
  /** The labels by which a Service or ServiceEntry selects workloads. */
  readonly selector?: StringMap;
  /** The labels in the `spec` of a WorkloadEntry that is not generated. */
  readonly workloadLabels?: StringMap;
  /** The value of {@link SELECTOR_KEY} in a WorkloadEntry. */
  readonly selectedAs?: string;
  /** Whether such a WorkloadEntry, or every endpoint of a ServiceEntry, has {@link UNHEALTHY_LABEL}. */
  readonly isUnhealthy?: boolean;
  readonly rule?: RuleSummary;
  /** The hosts, in lower case, of a DestinationRule, or of a VirtualService for the mesh's callers. */
  readonly ruledHosts?: readonly string[];
  /** Set if a VirtualService applies at a gateway. */
  readonly isForGateways?: true;
  /** The hosts, in lower case, to which a VirtualService sends traffic, also at gateways. */
  readonly routedHosts?: readonly string[];
  /** The hosts to whose subsets a VirtualService routes, in lower case. */
  readonly splitHosts?: readonly string[];
  /** The subsets to which a VirtualService sends traffic. */
  readonly routedSubsets?: readonly SubsetName[];
}

/** The summary of a DestinationRule. */
interface RuleSummary {
  readonly host: string;
  /** The labels that it uses, as `key=value`, or as `key` for any value. */
  readonly labels: readonly string[];
  /** The names of its subsets, if it has any. */
  readonly subsets?: readonly string[];
  /** The `sni`, or "", of each setting that verifies a backend by its entry's `subjectAltNames`. */
  readonly serverNames?: readonly string[];
  /** Set if it has `failoverPriority` anywhere. */
  readonly hasPriorities?: true;
  /** Set if it makes callers encrypt, on any port or subset. */
  readonly encrypts?: true;
}

type Spec = NonNullable<ApiObject["spec"]>;

const NO_HOSTS: readonly string[] = [];

/** Istio knows that the servers on these ports speak first, and takes them for TCP. */
const SERVER_FIRST_PORTS = [25, 53, 3306, 27017];

export function summarizeSpec(kind: string, spec: Spec = {}): SpecSummary {
  const digest = kind === SERVICE ? "" : intern(contentHash([canonicalJson(spec)]));
  if (kind === SERVICE_ENTRY) return summarizeEntry(spec, digest);
  const plain = { digest, hosts: NO_HOSTS, hasEndpoints: false };
  if (kind === SERVICE) {
    const addresses = list(spec.clusterIPs).map(String);
    return { ...plain, ...selectorOf(spec.selector), addresses, ...clusterServiceOf(spec) };
  }
  if (kind === WORKLOAD_ENTRY) {
    const labels = isMapping(spec.labels) ? spec.labels : {};
    const selectedAs = labels[SELECTOR_KEY];
    if (typeof selectedAs !== "string") return { ...plain, workloadLabels: labels as StringMap };
    return { ...plain, selectedAs: intern(selectedAs), isUnhealthy: UNHEALTHY_LABEL in labels };
  }
  if (kind === "VirtualService") {
    const ruledHosts = isForMesh(spec) ? hostsOfRuleSpec(spec).map(intern) : NO_HOSTS;
    const isForGateways = list(spec.gateways).some((one) => one !== "mesh");
    return {
      ...plain,
      ruledHosts,
      ...(isForGateways && { isForGateways }),
      ...summarizeRoute(spec),
    };
  }
  if (kind !== "DestinationRule") return plain;
  return { ...plain, ruledHosts: hostsOfRuleSpec(spec).map(intern), rule: summarizeRule(spec) };
}

function summarizeEntry(spec: Spec, digest: string): SpecSummary {
  const { hosts, addresses, ports, workloadSelector, resolution } = spec;
  const endpoints = mappings(spec.endpoints);
  const listeners = list(addresses).flatMap((address) =>
    mappings(ports).filter(({ protocol }) => isOpaque(String(protocol)))
      .map(({ number }) => `${address}:${number}`)
  );
  const opaquePorts = opaquePortsOf(mappings(ports), list(addresses).length > 0);
  const isUnhealthy = endpoints.length > 0 &&
    endpoints.every(({ labels }) => isMapping(labels) && UNHEALTHY_LABEL in labels);
  return {
    digest,
    hosts: list(hosts).map((host) => intern(bareHost(String(host)))),
    hasEndpoints: workloadSelector !== undefined || endpoints.length > 0,
    ...(isUnhealthy && { isUnhealthy }),
    ...((resolution === "DNS" || resolution === "DNS_ROUND_ROBIN") && { isDns: true }),
    ...(endpoints.some(isPlaced) && { isPlaced: true }),
    ...(canSelectWorkloads(resolution) && hasSharedAddress(endpoints) && { sharesAddress: true }),
    ...(addresses !== undefined && { addresses: list(addresses).map(String).map(intern) }),
    ...(listeners.length > 0 && { listeners }),
    ...(opaquePorts.length > 0 && { opaquePorts }),
    ...(isMapping(workloadSelector) &&
      { hasSelector: true, ...selectorOf(workloadSelector.labels) }),
  };
}

export function clusterServiceOf(spec: Spec): ClusterService {
  const ports = mappings(spec.ports).filter(({ protocol = "TCP" }) => protocol === "TCP")
    .map(({ port, name = "", appProtocol }) => ({
      number: Number(port),
      name: intern(String(name)),
      protocol: familyOf(String(appProtocol ?? name)) ??
        (SERVER_FIRST_PORTS.includes(Number(port)) ? "tcp" as const : undefined),
    }));
  if (spec.type === "ExternalName") return { ports, serviceType: "ExternalName" };
  return spec.clusterIP === "None" ? { ports, serviceType: "headless" } : { ports };
}

function selectorOf(labels: unknown): Pick<SpecSummary, "selector"> {
  return isMapping(labels) ? { selector: internValues(labels) as StringMap } : {};
}

function summarizeRule(spec: Spec): RuleSummary {
  const subsets = mappings(spec.subsets);
  const child = (parents: readonly Spec[], key: string) => mappings(parents.map((one) => one[key]));
  const trafficPolicies = child([spec, ...subsets], "trafficPolicy")
    .map((policy) => ({ ...policy, portLevelSettings: mappings(policy.portLevelSettings) }));
  const policies = trafficPolicies.flatMap((policy) => [policy, ...policy.portLevelSettings]);
  const localities = child(child(policies, "loadBalancer"), "localityLbSetting");
  const labels = [
    ...child(subsets, "labels").flatMap(Object.entries).map(([key, value]) => `${key}=${value}`),
    ...localities.flatMap(({ failoverPriority }) => list(failoverPriority).map(String)),
  ];
  const serverNames = child(policies, "tls")
    .filter(({ mode }) => mode === "SIMPLE" || mode === "MUTUAL")
    .filter((tls) => !tls.insecureSkipVerify && list(tls.subjectAltNames).length === 0)
    .map(({ sni = "" }) => String(sni));
  const encryptedPorts = encryptedPortsOf({
    subsets: trafficPolicies.map((trafficPolicy) => ({ trafficPolicy })),
  });
  return {
    host: String(spec.host),
    labels,
    ...(subsets.length > 0 && { subsets: subsets.map(({ name }) => intern(String(name))) }),
    ...(serverNames.length > 0 && { serverNames }),
    ...(hasPriorities(spec) && { hasPriorities: true }),
    ...(includesAnyPort(encryptedPorts) && { encrypts: true }),
  };
}

function summarizeRoute(
  { http, tls, tcp }: Spec,
): Pick<SpecSummary, "routedHosts" | "splitHosts" | "routedSubsets"> {
  const routes = [http, tls, tcp].flatMap(mappings).map(({ route }) => mappings(route));
  const subsetsOf = (targets: readonly Spec[]): SubsetName[] =>
    mappings(targets.map(({ destination }) => destination))
      .filter(({ subset }) => subset)
      .map(({ host, subset }) => ({
        host: intern(String(host).toLowerCase()),
        subset: intern(String(subset)),
      }));
  const hosts = subsetsOf(routes.flat()).map(({ host }) => host);
  const used = routes.flatMap(withTraffic);
  const routed = mappings(used.map(({ destination }) => destination))
    .map(({ host }) => intern(bareHost(String(host))));
  const routedHosts = [...new Set(routed)];
  if (hosts.length === 0) return { routedHosts };
  return { routedHosts, splitHosts: [...new Set(hosts)], routedSubsets: subsetsOf(used) };
}

/** Whether a VirtualService, or a condition of its routes, applies to callers other than gateways. */
export function isForMesh({ gateways }: Spec): boolean {
  return list(gateways).length === 0 || list(gateways).includes("mesh");
}

export function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

export function mappings(value: unknown): Spec[] {
  return list(value).filter(isMapping);
}
