/**
 * Expands sparse ServiceEntry and WorkloadEntry messages, which the codec accepts, into the
 * complete form that validation rules read.
 */
import type {
  Partially,
  ServiceEntry,
  ServiceEntryPort,
  WorkloadEntry,
} from "../../base/wire/messages.ts";

/** Fills in the default of every omitted field. */
export function completeServiceEntry(message: Partially<ServiceEntry>): ServiceEntry {
  const { workloadSelector } = message;
  return {
    hosts: message.hosts ?? [],
    addresses: message.addresses ?? [],
    ports: (message.ports ?? []).map(completePort),
    location: message.location ?? "MESH_EXTERNAL",
    resolution: message.resolution ?? "NONE",
    endpoints: (message.endpoints ?? []).map(completeWorkloadEntry),
    exportTo: message.exportTo ?? [],
    subjectAltNames: message.subjectAltNames ?? [],
    ...(workloadSelector === undefined
      ? {}
      : { workloadSelector: { labels: completeMap(workloadSelector.labels) } }),
  };
}

/** Fills in the default of every omitted field. */
export function completeWorkloadEntry(message: Partially<WorkloadEntry>): WorkloadEntry {
  return {
    address: message.address ?? "",
    ports: completeMap(message.ports),
    labels: completeMap(message.labels),
    network: message.network ?? "",
    locality: message.locality ?? "",
    weight: message.weight ?? 0,
    serviceAccount: message.serviceAccount ?? "",
  };
}

function completePort(port: Partially<ServiceEntryPort>): ServiceEntryPort {
  return {
    number: port.number ?? 0,
    protocol: port.protocol ?? "",
    name: port.name ?? "",
    targetPort: port.targetPort ?? 0,
  };
}

/** The cast is safe: map values appear possibly undefined only because `Partially` is deep. */
function completeMap<V>(
  map: Readonly<Record<string, V | undefined>> | undefined,
): Readonly<Record<string, V>> {
  return (map ?? {}) as Readonly<Record<string, V>>;
}
