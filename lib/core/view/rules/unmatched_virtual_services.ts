/**
 * Finds VirtualService hosts that have no service. As in Istio, their HTTP routes are served on
 * port 80 if any service uses HTTP on that port, and on the HTTP ports of the VirtualService's other
 * hosts. A host that matches a wildcard service is also served on that service's HTTP ports, where
 * it takes precedence over the wildcard.
 */
import { Relation } from "../../../base/util/indexes/relation.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import type { Service, ServicePort } from "../../../base/model/service.ts";
import type { HostOwners } from "../host_owners.ts";
import { appliesToPort } from "./combined_routes.ts";
import { routeHosts } from "./route_hosts.ts";
import { wildcardsOf } from "./host_rule_index.ts";
import type { Traffic, ViewContext } from "../served_service.ts";
import { detectsProtocol, mayCarryHttp } from "../shared/names.ts";
import type { TrafficRules } from "./traffic_rules.ts";
import { type Omission, virtualServiceOrigin } from "./omission.ts";

/** A VirtualService with hosts that no service has. */
export interface UnmatchedVirtualService {
  /** A service without endpoints that holds the unmatched hosts and their served ports. */
  readonly service: Service;
  readonly traffic: Traffic;
}

/** Starts the key of an unmatched VirtualService, so that it cannot collide with a service's. */
const KEY_PREFIX = "VirtualService ";

/** The default port for hosts that have no service. */
const DEFAULT_PORT: ServicePort = { name: "http", number: 80, protocol: "HTTP" };

/** Tracks the unmatched VirtualServices. A change revisits only those that depend on its hosts. */
export class UnmatchedVirtualServices {
  readonly #rules: TrafficRules;
  readonly #owners: HostOwners;
  /** By key. */
  readonly #found = new Map<string, UnmatchedVirtualService>();
  /** For each VirtualService that has an unmatched host: its hosts and destinations. */
  readonly #dependencies = new Relation();
  /** The hosts that the clients can call, and that a service declares with HTTP on port 80. */
  readonly #httpOn80 = new Set<string>();
  #context: ViewContext | undefined;

  constructor(rules: TrafficRules, owners: HostOwners) {
    this.#rules = rules;
    this.#owners = owners;
  }

  get(key: string): UnmatchedVirtualService | undefined {
    return this.#found.get(key);
  }

  /**
   * Takes the hosts whose rules, owners or ports changed. Returns the keys whose result may have
   * changed.
   */
  update(hosts: ReadonlySet<string>, context: ViewContext): string[] {
    const hadHttpOn80 = this.#httpOn80.size > 0;
    for (const host of hosts) {
      const has = this.#owners.isCallable(host) &&
        this.#owners.declaring(host).some(hasDefaultHttpPort);
      this.#httpOn80[has ? "add" : "delete"](host);
    }
    const hasHttpOn80 = this.#httpOn80.size > 0;
    const affectsAll = context !== this.#context || hadHttpOn80 !== hasHttpOn80;
    this.#context = context;
    const names = this.#affectedBy(hosts, affectsAll);
    const options = { rules: this.#rules, owners: this.#owners, hasHttpOn80, context };
    for (const name of names) this.#revisit(name, options);
    return Array.from(names, (name) => KEY_PREFIX + name);
  }

  #affectedBy(hosts: ReadonlySet<string>, affectsAll: boolean): Set<string> {
    const { virtualServices } = this.#rules;
    const names = new Set(affectsAll ? virtualServices.names() : []);
    const wildcards = new Set(hosts.values().filter((host) => host.startsWith("*")));
    for (const host of hosts) {
      for (const name of this.#dependencies.keysOf(host)) names.add(name);
      if (affectsAll) continue;
      for (const name of virtualServices.naming(host)) names.add(name);
      // A wildcard may start in the middle of a label, as in `*-api.example`.
      for (let from = 0; from <= host.length; from++) {
        for (const name of virtualServices.naming(`*${host.slice(from)}`)) names.add(name);
      }
    }
    if (wildcards.size === 0) return names;
    for (const host of this.#dependencies.targets()) {
      if (!wildcardsOf(host).some((one) => wildcards.has(one))) continue;
      for (const name of this.#dependencies.keysOf(host)) names.add(name);
    }
    return names;
  }

  #revisit(name: string, options: UnmatchedOptions): void {
    const { rules, owners, context: { clientNamespace: namespace = "" } } = options;
    const listed = rules.virtualServices.hostsOf(name);
    const unmatched = [...new Set(listed)].filter((host) => isUnmatched(host, owners));
    const hosts = unmatched.filter((host) =>
      rules.of({ hosts: [host], namespace }).virtualService === name
    ).sort();
    const one = hosts.length === 0 ? undefined : unmatchedServiceOf(name, hosts, options);
    const destinations = one === undefined ? [] : routeHosts(one.traffic);
    this.#dependencies.set(name, unmatched.length === 0 ? [] : [...listed, ...destinations]);
    if (one === undefined || isInCluster(one, options)) this.#found.delete(KEY_PREFIX + name);
    else this.#found.set(KEY_PREFIX + name, one);
  }
}

interface UnmatchedOptions {
  readonly rules: TrafficRules;
  readonly owners: HostOwners;
  /** Whether any service that the clients can call has HTTP on port 80. */
  readonly hasHttpOn80: boolean;
  /** Without a client namespace, only objects exported to all namespaces apply. */
  readonly context: ViewContext;
}

function hasDefaultHttpPort({ ports }: Pick<Service, "ports">): boolean {
  return ports.some((port) => port.number === DEFAULT_PORT.number && mayCarryHttp(port));
}

/** Whether the clients can call no service with the host or, for a wildcard, a host it matches. */
function isUnmatched(host: string, owners: HostOwners): boolean {
  return callableHosts(host, owners).next().done === true;
}

function callableHosts(host: string, owners: HostOwners): IteratorObject<string> {
  const hosts = host.startsWith("*") ? owners.matching(host) : [host].values();
  return hosts.filter((one) => owners.isCallable(one));
}

/** Whether a VirtualService involves only services of the cluster, which Pinnace does not know. */
function isInCluster(
  { service, traffic }: UnmatchedVirtualService,
  { owners, context }: UnmatchedOptions,
): boolean {
  return service.hosts.every((host) => host.endsWith(`.${context.domain}`)) &&
    !traffic.http.some(({ to }) => to.some(({ host }) => owners.of(host).length > 0));
}

function unmatchedServiceOf(
  name: string,
  hosts: readonly string[],
  options: UnmatchedOptions,
): UnmatchedVirtualService {
  const { rules, context: { clientNamespace: namespace = "" } } = options;
  const wanted = portsFor(hosts, rules.virtualServices.hostsOf(name), options);
  const traffic = rules.of({ hosts, namespace, ports: wanted });
  const ports = wanted.filter((port) =>
    traffic.http.some((route) => appliesToPort(route, port.number))
  );
  const where = hosts.join(", ");
  const missing = hosts.map((host) => ({ host }));
  const unserved: Omission[] = [...traffic.unserved];
  if (traffic.http.length > 0 && wanted.length === 0) {
    unserved.push({
      text: `requests for ${where}, which no service declares: such hosts are served on port 80, ` +
        `but no service uses HTTP on that port (VirtualService ${name})`,
      origin: virtualServiceOrigin({ virtualService: name }, "hosts"),
      missing,
    });
  }
  if (traffic.streams.length > 0) {
    unserved.push({
      text: `connections for ${where}, which no service declares: only the http routes of ` +
        `VirtualService ${name} are served`,
      origin: virtualServiceOrigin({ virtualService: name }, traffic.streams[0]!.kind),
      missing,
    });
  }
  return {
    service: {
      ...EMPTY_SERVICE,
      name: name.slice(name.indexOf("/") + 1),
      namespace: namespaceOf(name),
      hosts,
      ports,
    },
    traffic: { ...traffic, streams: [], subsets: new Map(), unserved },
  };
}

const EMPTY_SERVICE: Omit<Service, "name" | "namespace" | "hosts" | "ports"> = {
  addresses: [],
  location: "MESH_EXTERNAL",
  resolution: "STATIC",
  endpoints: [],
  exportTo: [],
  subjectAltNames: [],
  labels: {},
  annotations: {},
  aliases: [],
};

/** `ruleHosts` are all hosts of the VirtualService, and `hosts` those without a service. */
function portsFor(
  hosts: readonly string[],
  ruleHosts: readonly string[],
  { owners, hasHttpOn80 }: UnmatchedOptions,
): readonly ServicePort[] {
  const ports = new Map<number, ServicePort>();
  if (hasHttpOn80) ports.set(DEFAULT_PORT.number, DEFAULT_PORT);
  const siblings = ruleHosts.filter((host) => !hosts.includes(host))
    .flatMap((host) => [...callableHosts(host, owners)].sort());
  const wildcards = hosts.flatMap((host) =>
    wildcardsOf(host).find((one) => owners.isCallable(one)) ?? []
  );
  for (const host of [...siblings, ...wildcards]) {
    for (const port of owners.of(host).flatMap(({ ports }) => ports)) {
      if (mayCarryHttp(port)) ports.set(port.number, asHttp(port));
    }
  }
  return [...ports.values()].sort((a, b) => a.number - b.number);
}

/** Only the HTTP routes of a host without a service are served, so nothing is left to detect. */
function asHttp(port: ServicePort): ServicePort {
  return detectsProtocol(port) ? { ...port, protocol: "HTTP" } : port;
}
