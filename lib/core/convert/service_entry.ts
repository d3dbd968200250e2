/**
 * Converts a service to a ServiceEntry, with identical bytes on every instance. Default values are
 * omitted. Hosts, ports and endpoints keep their order from the file, which is how sinks display
 * them. Maps are passed by reference because the codec sorts them.
 */
import { callerEncrypts } from "../../base/model/port_tls.ts";
import { servesTlsAsTcp } from "../../base/model/primary.ts";
import type { Endpoint, Service, ServicePort } from "../../base/model/service.ts";
import type {
  Partially,
  ServiceEntry,
  ServiceEntryPort,
  WorkloadEntry,
} from "../../base/wire/messages.ts";

/** Returns the sparse `istio.networking.v1alpha3.ServiceEntry` for a service. */
export function toServiceEntry(service: Service): Partially<ServiceEntry> {
  const { hosts, addresses, ports, endpoints, workloadSelector, exportTo, subjectAltNames } =
    service;
  const message: Mutable<Partially<ServiceEntry>> = {};
  if (hosts.length > 0) message.hosts = hosts;
  if (addresses.length > 0) message.addresses = addresses;
  if (ports.length > 0) message.ports = declaredPorts(service).map(toPort);
  if (service.location !== "MESH_EXTERNAL") message.location = service.location;
  if (service.resolution !== "NONE") message.resolution = service.resolution;
  if (endpoints.length > 0) message.endpoints = withTargetPorts(service).map(toWorkloadEntry);
  if (workloadSelector !== undefined) {
    message.workloadSelector = isEmpty(workloadSelector) ? {} : { labels: workloadSelector };
  }
  if (exportTo.length > 0) message.exportTo = exportTo;
  if (subjectAltNames.length > 0) message.subjectAltNames = subjectAltNames;
  return message;
}

export function declaredPorts(service: Service): readonly ServicePort[] {
  if (!servesTlsAsTcp(service)) return service.ports;
  return service.ports.map((port) => callerEncrypts(port) ? { ...port, protocol: "TCP" } : port);
}

/** Returns the sparse `istio.networking.v1alpha3.WorkloadEntry` for an endpoint. */
function toWorkloadEntry(endpoint: Endpoint): Partially<WorkloadEntry> {
  const { address, ports, labels, network, locality, weight, serviceAccount } = endpoint;
  const message: Mutable<Partially<WorkloadEntry>> = {};
  if (address !== "") message.address = address;
  if (!isEmpty(ports)) message.ports = ports;
  if (!isEmpty(labels)) message.labels = labels;
  if (network !== "") message.network = network;
  if (locality !== "") message.locality = locality;
  if (weight !== undefined && weight !== 0) message.weight = weight;
  if (serviceAccount !== "") message.serviceAccount = serviceAccount;
  return message;
}

/**
 * Copies `targetPort` into each endpoint's `ports`. Istio 1.7 and earlier, which includes every
 * Pilot that is an MCP sink, ignores `targetPort` and would use the service port. All versions
 * honour endpoint `ports`.
 */
function withTargetPorts({ ports, endpoints }: Service): readonly Endpoint[] {
  const targets = ports.filter(({ targetPort }) => targetPort !== undefined);
  if (targets.length === 0) return endpoints;
  const targetOf = ({ name, targetPort, number }: ServicePort) => [name, targetPort ?? number];
  return endpoints.map((endpoint) => {
    if (endpoint.address.startsWith("unix://")) return endpoint; // Unix sockets have no ports.
    const implied = isEmpty(endpoint.ports) ? ports : targets;
    return {
      ...endpoint,
      ports: { ...Object.fromEntries(implied.map(targetOf)), ...endpoint.ports },
    };
  });
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

function toPort(port: ServicePort): Partially<ServiceEntryPort> {
  const message: Mutable<Partially<ServiceEntryPort>> = {};
  if (port.number !== 0) message.number = port.number;
  if (port.protocol !== "") message.protocol = port.protocol;
  if (port.name !== "") message.name = port.name;
  if (port.targetPort !== undefined && port.targetPort !== 0) message.targetPort = port.targetPort;
  return message;
}

function isEmpty(map: Readonly<Record<string, unknown>>): boolean {
  for (const _key in map) return false;
  return true;
}
