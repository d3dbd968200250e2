/** Finds the values of a ServiceEntry that Envoy rejects. */
import type { ServiceEntry } from "../../../base/wire/istio.ts";
import { checkWeightSum, MAX_HOST_AND_SUBSET, type Reject, rejectLongHost } from "./values.ts";

/**
 * The ports on which every sidecar listens at the wildcard address.
 * https://istio.io/latest/docs/ops/deployment/application-requirements/#ports-used-by-istio
 */
const SIDECAR_PORTS: ReadonlySet<number> = new Set([15001, 15006, 15021, 15090]);

/** istiod leaves out a conflicting HTTP listener, and makes none for UDP. */
const WITHOUT_LISTENER = /^(?:http2?|http_proxy|grpc(?:-web)?|udp)$/i;

/** The addresses for which istiod uses the wildcard listener of a port. */
const WILDCARD = /\/|^[0.:]+$/;

export function checkServiceEntry(spec: ServiceEntry, reject: Reject): void {
  checkHosts(spec, reject);
  checkPorts(spec, reject);
  checkEndpoints(spec, reject);
  // The gateway keeps only endpoints with mutual TLS, and such a cluster needs exactly one.
  if (spec.resolution === "DNS_ROUND_ROBIN" && spec.location !== "MESH_EXTERNAL") {
    const what = "DNS_ROUND_ROBIN with MESH_INTERNAL in an east-west gateway";
    reject(["resolution"], what, "use resolution DNS, or location MESH_EXTERNAL");
  }
}

function checkHosts({ hosts }: ServiceEntry, reject: Reject): void {
  hosts.forEach((host, index) => {
    if (host.length > MAX_HOST_AND_SUBSET) rejectLongHost(["hosts", index], reject);
  });
  if (hosts.length < 2) return;
  const spellings = new Map(hosts.toReversed().map((host) => [host.toLowerCase(), host]));
  hosts.forEach((host, index) => {
    if (spellings.get(host.toLowerCase()) === host) return;
    reject(["hosts", index], "two hosts that differ only in case", "remove one", "duplicate");
  });
}

function checkPorts(spec: ServiceEntry, reject: Reject): void {
  spec.ports.forEach(({ number, protocol }, index) => {
    if (!SIDECAR_PORTS.has(number) || WITHOUT_LISTENER.test(protocol)) return;
    if (spec.addresses.length > 0 && !spec.addresses.some((one) => WILDCARD.test(one))) return;
    const what = `a second listener on port ${number}, which every sidecar uses itself`;
    reject(["ports", index], what, `use another port, with targetPort: ${number}`);
  });
}

function checkEndpoints(spec: ServiceEntry, reject: Reject): void {
  spec.endpoints.forEach(({ address }, index) => {
    if (!address.includes("%") || address.startsWith("unix:")) return;
    const what = "an IPv6 zone that names no interface of the proxy";
    reject(["endpoints", index, "address"], what, "remove the zone");
  });
  if (spec.endpoints.length < 2) return;
  const sum = spec.endpoints.reduce((total, { weight }) => total + (weight || 1), 0);
  checkWeightSum(["endpoints"], sum, reject);
}
