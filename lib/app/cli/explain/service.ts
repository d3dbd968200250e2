/** Explains a service: where it is defined, the objects it generates, and who receives them. */
import { resolve } from "node:path";
import { endpointsInService } from "../../../core/convert/drain.ts";
import { type Finding, isProblem } from "../../../base/model/finding.ts";
import { hasLabels, honoursDrain } from "../../../base/model/in_service.ts";
import { REVISION_LABEL } from "../../../base/model/resource.ts";
import type { Endpoint, Service } from "../../../base/model/service.ts";
import { trafficKeysOf } from "../../../base/model/traffic_keys.ts";
import type { ClientKind } from "../../../base/model/settings.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { CatalogueBuilder } from "../../../core/view/catalogue.ts";
import type { Catalogue } from "../../../core/view/served_service.ts";
import { TrafficRules } from "../../../core/view/rules/traffic_rules.ts";
import { type ConfigObject, objectsOf, ownerOf } from "../config_objects.ts";
import { forRevision } from "../config_snapshot.ts";
import { audiencesOf } from "./audiences.ts";
import { clientsOf } from "./clients.ts";
import type { KnownService } from "../../daemon/find_service.ts";
import type { Explanation } from "./schema.ts";
import { findingJson } from "../validate/findings_report.ts";
import { type ReadConfig, shortPath, withShortPath } from "../read_config.ts";
import { protocolSource } from "./protocol_source.ts";

export interface ExplainSources {
  readonly read: ReadConfig;
  readonly snapshot: Snapshot;
  /** The objects in `snapshot` that come from a running instance's sources. */
  readonly remote?: readonly ConfigObject[];
  /** The client types to explain. */
  readonly kinds: readonly ClientKind[];
}

/** Explains a service of a configuration. */
export function explainService(known: KnownService, sources: ExplainSources): Explanation {
  const { read, snapshot, remote = [] } = sources;
  const { key, service } = known;
  const revision = service.labels[REVISION_LABEL];
  const served = forRevision(snapshot, revision);
  const catalogue = new CatalogueBuilder().build(served);
  const rules = new TrafficRules();
  rules.update(served.collections, catalogue.context);
  const traffic = [...rules.statuses(inLowerCase(service))];
  const objects = [...objectsOf(read), ...remote].filter((one) =>
    (ownerOf(one) === key && (one.kind === "ServiceEntry" || one.service !== undefined)) ||
    traffic.some(({ kind, name }) => kind === one.kind && name === one.resource.name)
  );
  const endpoints = endpointsOf(service, catalogue.services.get(key)?.service);
  const { resolution, location, addresses, ports, aliases, exportTo, workloadSelector } = service;
  const position = positionOf(key, sources);
  return {
    service: key,
    ...position,
    hosts: hostsOf(known, catalogue),
    aliases: [...aliases],
    addresses: [...addresses],
    ports: ports.map((port) => {
      const protocolFrom = protocolSource(service, port, position.file, snapshot);
      return { ...port, ...(protocolFrom && { protocolFrom }) };
    }),
    location,
    resolution,
    ...(workloadSelector === undefined ? {} : { selector: { ...workloadSelector } }),
    endpoints,
    objects: objects.map((one) => describeObject(one, known)),
    traffic,
    exportTo: [...exportTo],
    visibleTo: visibleTo(service),
    audiences: audiencesOf(key, snapshot, revision),
    findings: findingsOf(key, read.findings),
    clients: clientsOf(known, { catalogue, objects, kinds: sources.kinds }),
  };
}

/** Lower-cases the hosts, because traffic rules are indexed by lower-case host. */
function inLowerCase(service: Service): Service {
  return { ...service, hosts: service.hosts.map((host) => host.toLowerCase()) };
}

function positionOf(
  key: string,
  { read, remote = [] }: ExplainSources,
): Pick<Explanation, "file" | "line" | "column"> {
  const pulled = remote.find(({ kind, resource }) =>
    kind === "ServiceEntry" && resource.name === key
  );
  if (pulled !== undefined) return { file: pulled.file };
  const { folder } = read;
  const from = read.services.find(({ name }) => name === key) ??
    read.manifests.find(({ kind, name }) => kind === "ServiceEntry" && name === key);
  const path = from && read.pathOf(from);
  if (path === undefined) return { file: shortPath(resolve(folder, from?.file ?? "")) };
  const place = read.positionOf(resolve(folder, from!.file), path);
  return { ...place, file: shortPath(place.file) };
}

/** Marks hosts that belong to another service. xDS clients reach only one service per host. */
function hostsOf({ key, service }: KnownService, { services }: Catalogue): Explanation["hosts"] {
  const owners = new Map<string, string>();
  for (const { key, service: { hosts } } of services.values()) {
    for (const host of hosts) owners.set(host, key);
  }
  return service.hosts.map((host) => {
    const owner = owners.get(host.toLowerCase());
    return owner === undefined || owner === key ? { host } : { host, takenBy: owner };
  });
}

/** Returns the declared endpoints, followed by those that the workload selector matches. */
function endpointsOf(service: Service, served: Service | undefined): Explanation["endpoints"] {
  const kept = new Set(endpointsInService(service).endpoints);
  const own = service.endpoints.map((one) => describeEndpoint(one, stateOf(one, service, kept)));
  const written = new Set(service.endpoints.map(({ address }) => address));
  const others = service.workloadSelector === undefined
    ? []
    : served?.endpoints.filter(({ address }) => !written.has(address)) ?? [];
  const selected = { state: "in service", why: "selected WorkloadEntry" } as const;
  return [...own, ...others.map((one) => describeEndpoint(one, selected))];
}

type State = Pick<Explanation["endpoints"][number], "state" | "why">;

function stateOf(endpoint: Endpoint, service: Service, kept: ReadonlySet<Endpoint>): State {
  if (service.healthCheck?.primary) {
    return { state: "in service", why: "served only while it is the primary" };
  }
  if (endpoint.drain === true) {
    if (!kept.has(endpoint)) {
      return { state: "draining", why: "receives no new requests; not sent to Istio" };
    }
    return {
      state: "in service",
      why: honoursDrain(service)
        ? "drain ignored because all endpoints of a subset in `split` are draining"
        : "drain ignored because too few endpoints would remain",
    };
  }
  const { split = {}, subsets = {} } = service;
  const weighted = Object.entries(subsets).filter(([, labels]) => hasLabels(endpoint, labels));
  const isIdle = Object.keys(split).length > 0 &&
    weighted.every(([name]) => (split[name] ?? 0) === 0);
  return isIdle
    ? { state: "in service", why: "receives no traffic from `split`" }
    : { state: "in service" };
}

function describeEndpoint(
  { address, ports, labels, locality, network, weight }: Endpoint,
  state: State,
): Explanation["endpoints"][number] {
  return {
    address,
    ports: { ...ports },
    labels: { ...labels },
    ...(locality === "" ? {} : { locality }),
    ...(network === "" ? {} : { network }),
    ...(weight === undefined ? {} : { weight }),
    ...state,
  };
}

function describeObject(
  { kind, resource, file, service: owner }: ConfigObject,
  { key, service }: KnownService,
): Explanation["objects"][number] {
  const isGeneratedRule = owner === key &&
    (kind === "VirtualService" || kind === "DestinationRule");
  const madeOf = isGeneratedRule ? trafficKeysOf(service, kind) : [];
  const { name, version, bytes } = resource;
  return { kind, name, bytes: bytes.length, version, file, madeOf };
}

function visibleTo({ exportTo, namespace }: Service): string {
  if (exportTo.length === 0 || exportTo.includes("*")) return "all namespaces";
  const named = exportTo.filter((to) => to !== "~").map((to) => to === "." ? namespace : to);
  return named.length === 0 ? "no namespaces" : `only ${named.join(", ")}`;
}

function findingsOf(key: string, findings: readonly Finding[]): Explanation["findings"] {
  const own = findings.filter(isProblem).filter(({ subject }) => subject === key).map(
    withShortPath,
  );
  return own.map(findingJson);
}
