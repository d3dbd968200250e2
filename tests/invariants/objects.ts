/**
 * Turns the file of a site into Istio objects, and grants into settings.
 *
 * @module
 */
import type { IstioObject, ServedKind } from "../comparison/streams.ts";
import type { File, Grants, Policy, Service, Setup, SiteName } from "./events.ts";

export const NAMESPACE = "shop";
export const ROOT_NAMESPACE = "istio-system";
export const KINDS: readonly ServedKind[] = [
  "ServiceEntry",
  "WorkloadEntry",
  "DestinationRule",
  "VirtualService",
  "AuthorizationPolicy",
];

/** The cluster's admission policy denies the addresses of the endpoints whose ID begins with `z`. */
export const DENIED_PREFIX = "10.26.";

/** The entries of a large file. The guard ignores sets of fewer than 20 objects. */
const FURTHER_ENTRIES = 20;

/** Two of them exceed the 32 bits in which Envoy adds weights. */
export const HEAVY_WEIGHT = 3_000_000_000;

export function qualified(name: string): string {
  return name.includes("/") ? name : `${NAMESPACE}/${name}`;
}

export function fullHost(host: string): string {
  return `${host}.test`;
}

/** Returns the host as events name it. */
export function shortHost(host: string): string {
  return host.replace(/\.test$/, "");
}

/**
 * An ID is a letter and a number, such as `a1` for 10.1.0.1 or `a1.test`. A further instance on that
 * address has a port too, as in `a1:9001`.
 */
export function addressOf(id: string, resolution: Service["resolution"]): string {
  const [machine] = id.split(":") as [string];
  if (resolution !== "STATIC") return `${machine}.machines.test`;
  return `10.${machine.charCodeAt(0) - "a".charCodeAt(0) + 1}.0.${machine.slice(1)}`;
}

/** The inverse of {@link addressOf}. `port` is the endpoint's own. */
export function idOf(address: string, port = 0): string {
  const [first, letter, , number] = address.split(".");
  const machine = first === "10"
    ? String.fromCharCode("a".charCodeAt(0) + Number(letter) - 1) + number
    : first!;
  return port > 9000 ? `${machine}:${port}` : machine;
}

/** Returns the weight of each subset. */
export function weightsOf({ split, endpoints }: Service): Readonly<Record<string, number>> {
  if (split === "none") return {};
  if (split !== "all") return split;
  return Object.fromEntries(Object.values(endpoints).sort().map((version) => [version, 50]));
}

/** One entry is the site's own, so that its file is never empty. */
export function objectsOf(site: SiteName, { services, policies, isLarge }: File): IstioObject[] {
  const further = Array.from({ length: isLarge ? FURTHER_ENTRIES : 0 }, (_, at) => `${site}${at}`);
  return [
    ...[site, ...further].map(plainEntry),
    ...Object.values(services).flatMap((one) => [entryOf(one), ...rulesOf(one)]),
    ...policies.map(policyOf),
  ];
}

/** It has no endpoints, so it does not count towards a quota. */
function plainEntry(label: string): IstioObject {
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const spec = { hosts: [`${label}.own.test`], ports, resolution: "DNS" };
  return { kind: "ServiceEntry", name: qualified(`own-${label}`), spec };
}

export function entryOf(service: Service): IstioObject {
  const { name, hosts, port, resolution, balancing, isHeavy } = service;
  const endpoints = Object.entries(service.endpoints).map(([id, version], at) => {
    const [machine, ownPort] = id.split(":");
    return {
      address: addressOf(id, resolution),
      ...(ownPort && { ports: { http: Number(ownPort) } }),
      labels: { version },
      ...(balancing === "localities" && { locality: `eu/${machine}` }),
      ...(isHeavy && at === 0 && { weight: HEAVY_WEIGHT }),
    };
  });
  const spec = {
    hosts: hosts.map(fullHost),
    ports: [{ number: port, name: "http", protocol: "HTTP" }],
    resolution,
    ...(endpoints.length > 0 && { endpoints }),
  };
  // An edge marks such an entry of `services`, so that a Kubernetes sink generates WorkloadEntries.
  const sharesAddress = new Set(endpoints.map(({ address }) => address)).size < endpoints.length;
  const marks = sharesAddress && { annotations: { "pinnace-shared-address": "true" } };
  return { kind: "ServiceEntry", name: qualified(name), ...marks, spec };
}

export function rulesOf(service: Service): IstioObject[] {
  const name = qualified(service.rulesName || service.name);
  const host = fullHost(service.hosts[0]!);
  const weights = Object.entries(weightsOf(service));
  const subsets = weights.map(([version]) => ({ name: version, labels: { version } }));
  const hasPriority = service.balancing === "priority";
  const priority = {
    loadBalancer: { localityLbSetting: { failoverPriority: ["version"] } },
    outlierDetection: { consecutive5xxErrors: 5 },
  };
  const hasPolicy = hasPriority || service.hasTls;
  // Like the key `tls`, this encrypts each port by a setting of its own.
  const portLevelSettings = [{ port: { number: service.port }, tls: { mode: "SIMPLE" } }];
  const trafficPolicy = {
    ...(hasPriority && priority),
    ...(service.hasTls && { portLevelSettings }),
  };
  const rules: IstioObject[] = [];
  if (subsets.length > 0 || hasPolicy) {
    const spec = { host, ...(hasPolicy && { trafficPolicy }), ...(subsets[0] && { subsets }) };
    rules.push({ kind: "DestinationRule", name, spec });
  }
  if (subsets.length > 0 && service.isRouted) {
    const route = weights.map(([subset, weight]) => ({
      destination: { host, subset },
      ...(weight > 0 && { weight }),
    }));
    rules.push({ kind: "VirtualService", name, spec: { hosts: [host], http: [{ route }] } });
  }
  return rules;
}

export function policyOf({ name, action, app, callers }: Policy): IstioObject {
  const spec = {
    ...(app && { selector: { matchLabels: { app } } }),
    ...(action === "DENY" && { action }),
    rules: [{ from: [{ source: { namespaces: callers } }] }],
  };
  return { kind: "AuthorizationPolicy", name: qualified(name), spec };
}

/** Returns `receive.from`. */
export function sourceRulesOf({ isConfined }: Setup, grants: Grants): object[] {
  const letters = ["a", "b", "c", "z", ...grants.hasWideRange ? ["x"] : []];
  const ranges = letters.map((letter) => `${addressOf(`${letter}0`, "STATIC")}/24`);
  const confinement = {
    confined: true,
    namespaces: [NAMESPACE],
    kinds: KINDS.filter((kind) => kind !== "WorkloadEntry"),
    hosts: [...grants.hosts.map(fullHost), "*.own.test"],
  };
  return [{
    source: "*",
    endpointRanges: ranges,
    allowEndpoints: ["*.own.test", ...letters.map((letter) => `${letter}*.machines.test`)],
    ...(grants.quota > 0 && { quota: { endpoints: grants.quota } }),
    ...(isConfined && confinement),
  }];
}
