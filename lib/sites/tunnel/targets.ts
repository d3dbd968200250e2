/** Lists the backends to which an object leads. Both ends of a tunnel must agree on them. */
import { formatHostPort } from "../../base/util/host_port.ts";
import type { BlockCause } from "../../base/model/blocks.ts";
import { OUT_OF_SERVICE_ANNOTATION } from "../../base/model/registry_annotation.ts";
import type { Resource } from "../../base/model/resource.ts";
import { TUNNEL_ANNOTATION, type TunnelTarget } from "../../base/model/tunnel.ts";
import { isMarkedUnhealthy } from "../../base/model/workload_health.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { type DecodedEntry, decodeEntry } from "../../base/wire/decode_entry.ts";
import {
  type ServiceEntryPort,
  type WorkloadEntry,
  workloadEntryCodec,
} from "../../base/wire/messages.ts";

export interface Unsupported {
  readonly unsupported: BlockCause;
}

export interface DeclaredEndpoints {
  readonly endpoints: readonly WorkloadEntry[];
  /** Undefined for a WorkloadEntry, which has only the ports that it lists. */
  readonly ports: readonly ServiceEntryPort[] | undefined;
}

const RESOLUTIONS: readonly unknown[] = ["STATIC", "DNS", "DNS_ROUND_ROBIN"];

/** Returns the distinct targets of a ServiceEntry or WorkloadEntry. An entry with a selector has none. */
export function targetsOf(
  kind: string,
  resource: Resource,
): { readonly targets: readonly TunnelTarget[] } | Unsupported {
  const found = endpointsOf(kind, resource);
  if ("unsupported" in found) return found;
  const all = found.endpoints.flatMap((one) => [...targetsByPort(one, found.ports).values()]);
  return { targets: [...new Set(all)] };
}

/** Returns the endpoints that a tunnel would carry, including the implied one of a DNS entry. */
export function endpointsOf(kind: string, resource: Resource): DeclaredEndpoints | Unsupported {
  const found = kind === SERVICE_ENTRY ? ofEntry(decodeEntry(resource)) : ofWorkload(resource);
  if ("unsupported" in found) return found;
  if (found.endpoints.every(({ address }) => address && !address.startsWith("unix://"))) {
    return found;
  }
  return unsupported("an endpoint without an IP address or a host name", "give it one");
}

/**
 * Returns an endpoint's target for each port name. Istio uses the service's target port for a name
 * that the endpoint omits: https://istio.io/latest/docs/reference/config/networking/workload-entry/
 */
export function targetsByPort(
  { address, ports: own }: WorkloadEntry,
  ports: DeclaredEndpoints["ports"],
): Map<string, TunnelTarget> {
  const listed = new Map(Object.entries(own));
  const numbers = ports?.map(({ name, targetPort, number }) =>
    [name, listed.get(name) || targetPort || number] as const
  );
  const host = address.toLowerCase();
  return new Map(
    Array.from(numbers ?? listed, ([name, port]) => [name, formatHostPort(host, port)]),
  );
}

export function splitTarget(
  target: TunnelTarget,
): { readonly host: string; readonly port: number } {
  const colon = target.lastIndexOf(":");
  const host = target.slice(0, colon).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(target.slice(colon + 1)) };
}

export function unsupported(subject: string, remedy: string): Unsupported {
  return {
    unsupported: {
      code: "rejected",
      reason: `a tunnel cannot carry ${subject}`,
      remedy: `${remedy}, or opt out with \`tunnel: false\` ` +
        `(in a manifest, the annotation ${TUNNEL_ANNOTATION}: "false")`,
    },
  };
}

function ofEntry(decoded: DecodedEntry | undefined): DeclaredEndpoints | Unsupported {
  if (decoded === undefined) return unsupported("an entry that cannot be decoded", "send it again");
  const { hosts, ports, resolution, endpoints, workloadSelector } = decoded.entry;
  const udp = ports.find(({ protocol }) => protocol.toUpperCase() === "UDP");
  if (udp !== undefined) return unsupported(`UDP port ${udp.number}`, "remove the port");
  if (!RESOLUTIONS.includes(resolution)) {
    return unsupported(`a service with resolution ${resolution}`, "list its endpoints");
  }
  if (ports.length === 0) return unsupported("a service without ports", "list its ports");
  const resolvesHosts = resolution !== "STATIC" && endpoints.length === 0 && !workloadSelector &&
    !(OUT_OF_SERVICE_ANNOTATION in decoded.annotations);
  if (!resolvesHosts) return { endpoints, ports };
  if (hosts.some((host) => host.startsWith("*"))) {
    return unsupported("a wildcard host without endpoints", "list its endpoints");
  }
  // Each host is a backend of its own, but the endpoints of an entry serve all of its hosts.
  if (hosts.length !== 1) {
    return unsupported("several hosts without endpoints", "write one service for each host");
  }
  const defaults = workloadEntryCodec.decode(new Uint8Array());
  return { endpoints: [{ ...defaults, address: hosts[0]! }], ports };
}

function ofWorkload(resource: Resource): DeclaredEndpoints | Unsupported {
  const { spec, annotations } = decodeObject("WorkloadEntry", resource);
  const workload = spec as WorkloadEntry;
  // A withdrawn entry has lost its labels, and with them the ports of the services that selected it.
  if (Object.keys(workload.ports ?? {}).length === 0 && !isMarkedUnhealthy(annotations)) {
    return unsupported("a WorkloadEntry without ports", "list its `ports`");
  }
  return { endpoints: [workload], ports: undefined };
}
