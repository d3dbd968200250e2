/** Lists the places to which proxies connect for a ServiceEntry or a WorkloadEntry. */
import { SOURCE_LABEL } from "../../base/model/shared_hosts.ts";
import { OUT_OF_SERVICE_ANNOTATION } from "../../base/model/registry_annotation.ts";
import type { EndpointFields } from "./endpoints.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "./instances.ts";

export interface BackendAddress {
  readonly address: string;
  readonly ports: readonly number[];
  /** Whether it has the label of a merged entry. A source can set that label too. */
  readonly isMerged: boolean;
}

interface Port {
  readonly name?: string;
  readonly number: number;
  readonly targetPort?: number;
}

/** These fields are alike in a decoded message and in Istio's JSON. */
interface EntrySpec {
  readonly hosts?: readonly string[];
  readonly ports?: readonly Port[];
  readonly resolution?: unknown;
  readonly endpoints?: readonly EndpointFields[];
  readonly workloadSelector?: object;
}

const NONE: readonly BackendAddress[] = [];

export function backendsOf(
  kind: string,
  spec: object,
  metadataKeys: readonly string[],
): readonly BackendAddress[] {
  if (kind === WORKLOAD_ENTRY) {
    const { address = "", ports = {} }: EndpointFields = spec;
    return [{ address, ports: Object.values(ports), isMerged: false }];
  }
  if (kind !== SERVICE_ENTRY) return NONE;
  const { ports = [] }: EntrySpec = spec;
  return endpointsOf(spec, metadataKeys).map(({ address = "", ports: own, labels }) => ({
    address,
    ports: ports.map((port) => own?.[port.name ?? ""] || targetPortOf(port)),
    isMerged: labels?.[SOURCE_LABEL] !== undefined,
  }));
}

export function targetPortOf({ targetPort, number }: Port): number {
  return targetPort || number;
}

/** Returns the test whether a backend leads only to places that one of `backends` leads to. */
export function isAmong(backends: readonly BackendAddress[]): (backend: BackendAddress) => boolean {
  const placesOf = ({ address, ports }: BackendAddress): string[] =>
    ports.length === 0 ? [address] : ports.map((port) => `${address} ${port}`);
  const known = new Set(backends.flatMap(placesOf));
  return (backend) => placesOf(backend).every((place) => known.has(place));
}

/**
 * Proxies resolve the hosts of a DNS entry without endpoints. A registry must still be able to
 * withdraw its last instance: https://istio.io/latest/docs/reference/config/networking/service-entry/
 */
function endpointsOf(spec: EntrySpec, metadataKeys: readonly string[]): readonly EndpointFields[] {
  const { hosts = [], endpoints = [], resolution, workloadSelector } = spec;
  const resolvesHosts = endpoints.length === 0 && workloadSelector === undefined &&
    String(resolution).startsWith("DNS") && !metadataKeys.includes(OUT_OF_SERVICE_ANNOTATION);
  return resolvesHosts ? hosts.map((address) => ({ address })) : endpoints;
}
