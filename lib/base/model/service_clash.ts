/**
 * Istio prefers a Kubernetes Service to a ServiceEntry with its host. That is a clash, unless the
 * service has `toCluster`. It then needs that Service, with the same ports.
 */
import { listFirst } from "../util/text.ts";

export const RENAME_REMEDY = "give the service another name or host";

export const SERVICE_CLASH_REMEDY = `${RENAME_REMEDY}; or, to move it into that Service, add ` +
  "`toCluster: 0`, and grant the host if the service's source has grants";

/** The rule of the warnings about an entry and the Service with its host. */
export const SERVICE_HOST_RULE = "kubernetes/service-host";

export const READ_PODS_REMEDY = "grant list and watch on services and on " +
  "endpointslices.discovery.k8s.io, as the chart's `readServices` does";

export interface MoveAdvice {
  readonly reason: string;
  readonly remedy: string;
  readonly machinesStandIn?: true;
}

/** A TCP port of a Kubernetes Service. */
export interface ClusterPort {
  readonly number: number;
  /** Empty if it is the Service's only port, and has none. */
  readonly name: string;
  /** Undefined if Istio detects the protocol from the caller's first bytes. */
  readonly protocol: ProtocolFamily | undefined;
}

/** The protocols that a proxy treats alike. */
export type ProtocolFamily = "http" | "http2" | "tls" | "tcp";

export interface ClusterService {
  readonly ports?: readonly ClusterPort[];
  /** Set if the Service has no cluster IP. */
  readonly serviceType?: "headless" | "ExternalName";
}

/** A service with `toCluster`. */
export interface Move {
  /** The `namespace/name` of its Kubernetes Service. */
  readonly service: string;
  /** The percentage for that Service. */
  readonly share: number;
  readonly ports: readonly { readonly number: number; readonly protocol: string }[];
}

const FAMILIES = [
  ["http2", /^(?:http2|grpc|kubernetes\.io\/h2c)(?:-|$)/i],
  ["http", /^(?:http(?:_proxy)?|kubernetes\.io\/ws)(?:-|$)/i],
  ["tls", /^(?:https|tls|kubernetes\.io\/wss)(?:-|$)/i],
  ["tcp", /^(?:tcp|mongo|mysql|redis)(?:-|$)/i],
] as const;

/**
 * Takes the protocol of an entry's port, or the `appProtocol` or name of a Service's.
 * https://istio.io/latest/docs/ops/configuration/traffic-management/protocol-selection/
 */
export function familyOf(declared: string): ProtocolFamily | undefined {
  return FAMILIES.find(([, pattern]) => pattern.test(declared))?.[0];
}

/** Says why a Service cannot take a share. Such a Service also harms the callers at 0. */
export function findServiceFault(
  { service, ports }: Pick<Move, "service" | "ports">,
  found: ClusterService,
): MoveAdvice | undefined {
  const subject = `the Kubernetes Service ${service}`;
  if (found.serviceType !== undefined) {
    return {
      reason: found.serviceType === "headless"
        ? `${subject} is headless, so calls to a pod's address would follow the share too`
        : `${subject} is an ExternalName, so Istio treats it as another host`,
      remedy: "create it again with a cluster IP, and give a Service that needs none another name",
    };
  }
  const portOf = (number: number) => found.ports?.find((one) => one.number === number);
  const lacking = ports.filter(({ number }) => !portOf(number)).map(({ number }) => `${number}`);
  if (lacking.length > 0) {
    return {
      reason: `${subject} lacks the port ${listFirst(lacking, 5)}, so calls to that port fail`,
      remedy: "add the port to that Service, because Istio takes the ports of the host from it",
    };
  }
  const other = ports.find(({ number, protocol }) => !fits(protocol, portOf(number)!.protocol));
  if (other === undefined) return undefined;
  const declared = portOf(other.number)!.protocol?.toUpperCase();
  const wanted = other.protocol || "TCP";
  return {
    reason: declared === undefined
      ? `${subject} declares no protocol for the port ${other.number}, so connections hang if ` +
        "the server speaks first"
      : `${subject} declares the protocol ${declared} for the port ${other.number}, not ${wanted}`,
    remedy: `give that port \`appProtocol: ${wanted.toLowerCase()}\``,
  };
}

/** Istio can detect HTTP, and a port without a protocol in the file relies on that already. */
function fits(protocol: string, declared: ProtocolFamily | undefined): boolean {
  const own = familyOf(protocol);
  if (own === undefined) return declared !== "tls";
  return declared === undefined ? own !== "tcp" : declared === own;
}

/**
 * Whether each of a service's `ports` that the Service has leads to a pod. `servingPorts` are the
 * names of the Service's ports on which a pod can serve.
 */
export function hasPodsFor(
  ports: readonly number[],
  found: ClusterService,
  servingPorts: readonly string[],
): boolean {
  const called = found.ports?.filter(({ number }) => ports.includes(number)) ?? [];
  return servingPorts.length > 0 && called.every(({ name }) => servingPorts.includes(name));
}

export function missingService({ service, share }: Omit<Move, "ports">): MoveAdvice {
  return {
    reason: `\`toCluster\` is ${share}, but there is no Kubernetes Service ${service}, so the ` +
      "machines get all traffic",
    remedy: "set `toCluster: 0` until that Service exists and its pods are ready",
    machinesStandIn: true,
  };
}

export function withoutReadyPod({ service, share }: Omit<Move, "ports">): MoveAdvice {
  return {
    reason: `the machines take the pods' ${share}% now, because the Kubernetes Service ` +
      `${service} has no ready pod`,
    remedy: "repair the pods, or a `targetPort` that they lack; they get their share back as " +
      "soon as one is ready",
    machinesStandIn: true,
  };
}
