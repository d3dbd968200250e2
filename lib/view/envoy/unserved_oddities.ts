/**
 * What a DestinationRule says of connections and Envoy is not told.
 *
 * @module
 */
import type { Service } from "../../model/service.ts";
import type { ClusterPolicy } from "../rules/traffic_policies.ts";
import type { Oddity } from "./endpoint.ts";
import { outlierOf } from "./load_balancing.ts";
import { isFailover } from "../rules/unserved_policies.ts";

/** What of the policy is not told, and why; `of` is the DestinationRule. */
export function unservedOddities(
  policy: ClusterPolicy,
  service: Service,
  of: string,
  subset: string,
): Oddity[] {
  const where = subset === "" ? "" : ` of subset ${subset}`;
  const rule = of === "" ? "" : ` (DestinationRule ${of})`;
  const all = [
    ...unservedTls(policy),
    ...unservedBalancing(policy, service),
    ...unservedOutliers(policy, service),
    ...(policy.tunnel === undefined ? [] : ["the tunnel: connections are made straight"]),
  ];
  return all.map((what) => ({
    rule: "view/unserved-traffic",
    message: `Envoys do not get ${what}${where}${rule}`,
  }));
}

function* unservedTls({ tls }: ClusterPolicy): Iterable<string> {
  if (tls === undefined) return;
  const { mode, credentialName, caCertCredentialName, clientCertificate, privateKey } = tls;
  if (mode === "ISTIO_MUTUAL") {
    yield "tls ISTIO_MUTUAL, whose certificates are the mesh's own: they speak plaintext";
    return;
  }
  if (credentialName !== "" || caCertCredentialName !== "") {
    yield "the credentials of tls, which are secrets of a cluster: they trust the authorities " +
      "in caCertificates or envoy.trustedCa, and show no certificate but that in files";
  }
  if (
    mode === "MUTUAL" && credentialName === "" && (clientCertificate === "" || privateKey === "")
  ) {
    yield "tls MUTUAL without clientCertificate and privateKey: they show no certificate";
  }
}

function* unservedBalancing(
  policy: ClusterPolicy,
  { failover, resolution }: Service,
): Iterable<string> {
  const { loadBalancer } = policy;
  if (loadBalancer === undefined || (failover !== undefined && isFailover(policy))) return;
  const { localityLbSetting, zoneAwareLbSetting, backendUtilization, simple, warmup } =
    loadBalancer;
  if (localityLbSetting !== undefined && localityLbSetting.enabled?.value !== false) {
    yield "localityLbSetting, which goes by where a client is: all of them are served alike; " +
      "let `failover` say an order that is the same for all";
  }
  if (zoneAwareLbSetting !== undefined) yield "zoneAwareLbSetting, which goes by where a client is";
  if (backendUtilization !== undefined) yield "backendUtilization: endpoints are taken in turn";
  if (simple === "RANDOM" && warmup !== undefined) yield "warmup beside RANDOM";
  if (resolution === "NONE" || resolution === "DYNAMIC_DNS") {
    yield `loadBalancer, for with resolution ${resolution} there is one endpoint to each connection`;
  }
}

function* unservedOutliers(policy: ClusterPolicy, service: Service): Iterable<string> {
  const outlier = outlierOf(service, policy);
  if (outlier === undefined) return;
  const { consecutiveErrors, outlierDetectionHttpErrorCodes, failurePercentageThreshold } = outlier;
  if (consecutiveErrors > 0) {
    yield "consecutiveErrors, which Istio reads no more: say consecutive5xxErrors or " +
      "consecutiveGatewayErrors";
  }
  if (outlierDetectionHttpErrorCodes.length > 0) yield "outlierDetectionHttpErrorCodes";
  if (failurePercentageThreshold !== undefined) yield "failurePercentageThreshold";
}
