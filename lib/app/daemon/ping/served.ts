/** Describes for `ping --from` what Pinnace serves of a service to the callers in one namespace. */
import type { PingRequest } from "../../admin/ping_route.ts";
import { isVisibleTo } from "../../../base/model/audience.ts";
import { machinesHost, WHOLE_SHARE } from "../../../base/model/cluster_move.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { listedNames } from "../../../base/model/origination.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import type { Service, ServicePort, ServiceTls } from "../../../base/model/service.ts";
import { covers } from "../../../base/model/wildcard.ts";
import { isHttp, isTls } from "../../../core/convert/rules/protocols.ts";
import type { TrafficObject } from "../../../core/safety/resolve/needs.ts";
import { leaksWithoutCapture } from "./call.ts";
import type { Delivered, PingDestination, ServedEndpoint } from "./destination.ts";
import { moveOf } from "./move.ts";
import { isForMesh, isUnset, servedRoutes } from "./served_routes.ts";
import type {
  ServedBackend,
  ServedRoute,
  ServedService,
  ServedSubset,
  ServedTarget,
  ServedTls,
} from "./served_schema.ts";

interface PortPolicy {
  readonly tls?: Partial<Omit<ServiceTls, "insecureSkipVerify">> & {
    readonly insecureSkipVerify?: boolean | { readonly value: boolean };
  };
  readonly loadBalancer?: {
    readonly localityLbSetting?: {
      readonly failoverPriority?: readonly string[];
      readonly distribute?: readonly object[];
    };
  };
  readonly outlierDetection?: object;
}

interface Policy extends PortPolicy {
  readonly portLevelSettings?: readonly (PortPolicy & { readonly port?: { number?: number } })[];
}

/** The fields of a rule, as a decoded message or as Istio's JSON has them. */
interface RuleSpec {
  readonly exportTo?: readonly string[];
  readonly trafficPolicy?: Policy;
  readonly subsets?: readonly {
    readonly name?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly trafficPolicy?: Policy;
  }[];
}

/** Each host takes its own requests to the proxy. */
const MAX_HOSTS = 16;

/** The other services with one of its hosts whose endpoints are read. */
const MAX_SIBLINGS = 32;

/** `ports` are those of `delivered` that the request names. */
export async function describeServed(
  { service: query, callerNamespace }: PingRequest,
  delivered: Delivered,
  ports: readonly ServicePort[],
  destination: PingDestination,
): Promise<ServedService> {
  const { service, readers } = delivered;
  const { namespace, exportTo, workloadSelector, resolution } = service;
  const hosts = hostsFor(query, service);
  const rules = delivered.rules.filter((rule) => isMeantFor(callerNamespace!, rule, service));
  const siblings = await siblingsOf(service, destination);
  // Istio does not proxy UDP.
  const proxied = ports.filter(({ protocol }) => protocol !== "UDP");
  const targets = hosts.slice(0, MAX_HOSTS).flatMap((host) =>
    proxied.map((port) => targetOf(host, port, { ...delivered, rules }, siblings))
  );
  const share = moveOf(service)?.share;
  const machines = share === undefined || share === WHOLE_SHARE
    ? []
    : await machineTargets(service, proxied, WHOLE_SHARE - share, destination);
  return {
    namespace,
    exportTo,
    workloadSelector,
    hasEndpoints: resolution !== "NONE" && resolution !== "DYNAMIC_DNS",
    hasAddress: service.addresses.length > 0,
    hasReceiver: readers?.hasReceiver ?? false,
    targets: share === undefined
      ? targets
      : [...targets.map((one) => inCluster(one, share)), ...machines],
    omittedHosts: Math.max(0, hosts.length - MAX_HOSTS),
  };
}

/** With `toCluster`, the endpoints and the TLS of the service's own host are those of the pods. */
function inCluster(target: ServedTarget, percent: number): ServedTarget {
  const subsets = [{ name: "", endpoints: [] }];
  return { ...target, subsets, hasPolicy: false, share: { of: "cluster", percent } };
}

/** While the machines stand in, the cluster's routes give them the pods' share too. */
export function withMachinesStandingIn(served: ServedService): ServedService {
  const targets = served.targets.map((target): ServedTarget => {
    if (target.share?.of !== "cluster") {
      return { ...target, share: target.share && { of: "machines", percent: WHOLE_SHARE } };
    }
    const host = target.host.toLowerCase();
    const machines = { host: machinesHost(host), subset: "", weight: WHOLE_SHARE };
    const isDivided = ({ shares }: ServedRoute): boolean =>
      shares.length > 0 && shares.every((one) => one.host === host || one.host === machines.host);
    const routes = target.routes.map((one) =>
      isDivided(one) ? { ...one, shares: [machines] } : one
    );
    return { ...inCluster(target, 0), routes };
  });
  return { ...served, targets };
}

async function machineTargets(
  own: Service,
  ports: readonly ServicePort[],
  percent: number,
  destination: PingDestination,
): Promise<ServedTarget[]> {
  const host = machinesHost(own.hosts[0]!.toLowerCase());
  const entry = destination.services
    .find(({ service }) => service.namespace === own.namespace && service.hosts.includes(host));
  // Without the entry, the comparison of the routes finds that they lead nowhere.
  if (entry === undefined) return [];
  const delivered = await destination.follow(entry.key);
  const rules = delivered.rules.filter(({ isForeign }) => !isForeign);
  return ports.map((port) => ({
    ...targetOf(host, port, { ...delivered, rules }, []),
    share: { of: "machines", percent },
  }));
}

/** A query that is one of the hosts selects that one. */
function hostsFor(query: string, { hosts }: Service): readonly string[] {
  const named = hosts.filter((host) => host.toLowerCase() === query.toLowerCase());
  return named.length > 0 ? named : hosts;
}

/** A rule that the file exports less widely than its service is not meant for the other callers. */
function isMeantFor(caller: string, rule: TrafficObject, service: Service): boolean {
  const { exportTo = [] }: RuleSpec = rule.spec;
  if (rule.isForeign || rule.spec.workloadSelector !== undefined) return false;
  return isVisibleTo({ namespace: namespaceOf(rule.name), exportTo }, caller) ||
    !isVisibleTo(service, caller);
}

async function siblingsOf(own: Service, destination: PingDestination): Promise<Delivered[]> {
  const siblings = destination.services.filter(({ service: { name, namespace, hosts } }) =>
    namespace === own.namespace && name !== own.name &&
    hosts.some((host) => own.hosts.includes(host))
  );
  return await Promise.all(
    siblings.slice(0, MAX_SIBLINGS).map(({ key }) => destination.follow(key)),
  );
}

function targetOf(
  host: string,
  servicePort: ServicePort,
  delivered: Delivered,
  siblings: readonly Delivered[],
): ServedTarget {
  const { service } = delivered;
  const { number: port, protocol } = servicePort;
  const routeType = isHttp(protocol) ? "http" : isTls(protocol) ? "tls" : "tcp";
  const rules = delivered.rules.filter(({ kind, name, spec }) =>
    kind === "DestinationRule" && namespaceOf(name) === service.namespace &&
    spec.host?.toLowerCase() === host.toLowerCase()
  );
  const specs = rules.map(({ spec }): RuleSpec => spec);
  const policy = onPort(specs.find(({ trafficPolicy }) => trafficPolicy)?.trafficPolicy, port);
  const endpoints = endpointsAt(host, port, delivered);
  const subsetOf = (name: string, labels: Service["labels"], own: PortPolicy): ServedSubset => ({
    name,
    endpoints: endpoints.filter((one) => hasLabels(one.workload, labels)).map((one) =>
      backendOf(one, own)
    ),
    tls: tlsOf(own, service),
  });
  const subsets = specs.flatMap(({ subsets = [] }) => subsets)
    .map(({ name = "", labels = {}, trafficPolicy }) =>
      subsetOf(name, labels, { ...policy, ...onPort(trafficPolicy, port) })
    );
  const shared = siblings.filter((one) => one.service.hosts.includes(host))
    .flatMap((one) => endpointsAt(host, port, one));
  return {
    host,
    port,
    synonyms: (leadsToItself(service) ? [host] : service.hosts).map((one) => one.toLowerCase()),
    routeType,
    rules: rules.map(({ name }) => name),
    hasPolicy: Object.keys(policy).some((key) => key !== "tls"),
    subsets: [subsetOf("", {}, policy), ...subsets],
    routes: routesOf({ host, port, routeType }, delivered),
    sharedWith: shared.map(({ address }) => address),
    ...(leaksWithoutCapture(host, servicePort, delivered) && { leaksWithoutCapture: true }),
  };
}

/** Returns the fields that are set. A port's own settings inherit nothing. */
function onPort(policy: Policy | undefined, number: number): PortPolicy {
  const own = policy?.portLevelSettings?.find(({ port }) => port?.number === number);
  const fields = Object.entries(own ?? policy ?? {})
    .filter(([key]) => key !== "port" && key !== "portLevelSettings")
    .filter(([key, value]) => key === "tls" ? value !== undefined : !isUnset(value));
  return Object.fromEntries(fields);
}

/** Without endpoints, each host is its own. */
function leadsToItself({ endpoints, workloadSelector }: Service): boolean {
  return endpoints.length === 0 && workloadSelector === undefined;
}

function endpointsAt(host: string, port: number, delivered: Delivered): ServedEndpoint[] {
  const { service, endpoints } = delivered;
  return endpoints
    .filter(({ servicePort, isIncidental }) => servicePort.number === port && !isIncidental)
    .filter(({ address }) => leadsToItself(service) ? address === host : address !== "");
}

function backendOf(endpoint: ServedEndpoint, policy: PortPolicy): ServedBackend {
  const { address, port, hasSidecar, tunnel, workload } = endpoint;
  return {
    address,
    port,
    weight: workload.weight ?? 1,
    rank: rankOf(workload, policy),
    hasSidecar: hasSidecar || tunnel?.isInMesh === true,
    mayBeAbsent: workload.network !== "" ||
      !isUnset(policy.loadBalancer?.localityLbSetting?.distribute),
    ...(tunnel !== undefined && !tunnel.isInMesh && { isPlainTunnel: true }),
  };
}

/** Follows the labels of `failover`. Labels without a value make the order depend on the caller. */
function rankOf({ labels }: ServedEndpoint["workload"], policy: PortPolicy): number {
  const order = policy.loadBalancer?.localityLbSetting?.failoverPriority ?? [];
  const pairs = order.map((one) => one.split("="));
  if (policy.outlierDetection === undefined || pairs.some(({ length }) => length !== 2)) return 0;
  const matched = pairs.findIndex(([key, value]) => labels[key!] !== value);
  return matched < 0 ? 0 : pairs.length - matched;
}

function tlsOf({ tls }: PortPolicy, service: Service): ServedTls | undefined {
  if (tls === undefined) return undefined;
  const { mode = "DISABLE", sni, subjectAltNames = [], caCertificates, insecureSkipVerify } = tls;
  const isSkipped = typeof insecureSkipVerify === "object"
    ? insecureSkipVerify.value
    : insecureSkipVerify;
  return {
    mode,
    sni: sni || undefined,
    subjectAltNames: listedNames(service, { mode, subjectAltNames }),
    isVerified: !isSkipped,
    caCertificates: caCertificates || undefined,
  };
}

/** The routes in the service's own namespace come first. */
function routesOf(
  target: Pick<ServedTarget, "host" | "port" | "routeType">,
  { service, rules, declared }: Delivered,
): ServedRoute[] {
  const isNear = ({ name }: TrafficObject): boolean => namespaceOf(name) === service.namespace;
  const routes = rules.filter(({ kind, spec }) => kind === "VirtualService" && isForMesh(spec))
    .filter(({ spec }) =>
      spec.hosts?.some((one) => covers(one.toLowerCase(), target.host.toLowerCase()))
    )
    .sort((a, b) => Number(isNear(b)) - Number(isNear(a)))
    .flatMap((rule) => servedRoutes(rule, target));
  // Istio has no way to write `timeout: 0`, so only the file tells it from a missing key.
  const isUnlimited = declared?.timeout === 0 && target.routeType === "http";
  return isUnlimited ? routes.map((one) => ({ ...one, timeout: one.timeout ?? 0 })) : routes;
}
