/** Reports DestinationRule settings that are not passed on to Envoy. */
import type { Service } from "../../../base/model/service.ts";
import type { ClusterPolicy } from "../rules/traffic_policies.ts";
import type { ClusterIssue } from "./endpoint.ts";
import { outlierOf } from "./load_balancing.ts";
import { isFailover } from "../rules/unserved_policies.ts";

/** Returns a finding for each unsupported setting in a DestinationRule policy. */
export function policyIssues(
  policy: ClusterPolicy,
  service: Service,
  ruleName: string,
  subset: string,
): ClusterIssue[] {
  const where = subset === "" ? "" : ` for subset ${subset}`;
  const rule = ruleName === "" ? "" : ` (DestinationRule ${ruleName})`;
  const all = [
    ...unservedTls(policy),
    ...unservedBalancing(policy, service),
    ...unservedOutliers(policy, service),
    ...(policy.tunnel === undefined ? [] : ["the tunnel setting: they connect directly"]),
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
    yield "tls mode ISTIO_MUTUAL, which needs mesh certificates: they use plaintext";
    return;
  }
  if (credentialName !== "" || caCertCredentialName !== "") {
    yield "tls credentials stored in Kubernetes secrets: they trust the CAs " +
      "in caCertificates or envoy.trustedCa, and present only certificates from files";
  }
  if (
    mode === "MUTUAL" && credentialName === "" && (clientCertificate === "" || privateKey === "")
  ) {
    yield "tls mode MUTUAL without clientCertificate and privateKey: they present no certificate";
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
    yield "localityLbSetting, which depends on the client's locality: all clients get the same " +
      "endpoints; use `failover` to set one order for all";
  }
  if (zoneAwareLbSetting !== undefined) {
    yield "zoneAwareLbSetting, which depends on the client's locality";
  }
  if (backendUtilization !== undefined) yield "backendUtilization: they use round robin";
  if (simple === "RANDOM" && warmup !== undefined) yield "warmup combined with RANDOM";
  if (resolution === "NONE" || resolution === "DYNAMIC_DNS") {
    yield `loadBalancer, because resolution ${resolution} gives each connection a single endpoint`;
  }
}

function* unservedOutliers(policy: ClusterPolicy, service: Service): Iterable<string> {
  const outlier = outlierOf(service, policy);
  if (outlier === undefined) return;
  const { consecutiveErrors, outlierDetectionHttpErrorCodes, failurePercentageThreshold } = outlier;
  if (consecutiveErrors > 0) {
    yield "consecutiveErrors, which Istio also ignores: use consecutive5xxErrors or " +
      "consecutiveGatewayErrors";
  }
  if (outlierDetectionHttpErrorCodes.length > 0) yield "outlierDetectionHttpErrorCodes";
  if (failurePercentageThreshold !== undefined) yield "failurePercentageThreshold";
}
