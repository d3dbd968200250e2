/** Finds the values of a ServiceEntry that Envoy rejects. */
import type { ServiceEntry } from "../istio.ts";
import { checkWeightSum, type Reject } from "./values.ts";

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
  spec.ports.forEach(({ number, protocol }, index) => {
    if (!SIDECAR_PORTS.has(number) || WITHOUT_LISTENER.test(protocol)) return;
    if (spec.addresses.length > 0 && !spec.addresses.some((one) => WILDCARD.test(one))) return;
    const what = `a second listener on port ${number}, which every sidecar uses itself`;
    reject(["ports", index], what, `use another port, with targetPort: ${number}`);
  });
  if (spec.endpoints.length < 2) return;
  const sum = spec.endpoints.reduce((total, { weight }) => total + (weight || 1), 0);
  checkWeightSum(["endpoints"], sum, reject);
}
