/** Rules for the traffic policies of a DestinationRule. */
import type { DestinationRule, TrafficPolicy } from "../../../../base/wire/istio.ts";
import { isAddress } from "../syntax/addresses.ts";
import { CLIENT_TLS_RULES } from "./client_tls_rules.ts";
import { CONNECTION_POOL_RULES } from "./connection_pool_rules.ts";
import { hasDeprecatedRingSize, LOAD_BALANCER_RULES } from "./load_balancer_rules.ts";
import { isDomain, quote } from "../names.ts";
import { OUTLIER_DETECTION_RULES } from "./outlier_detection_rules.ts";
import { forParts, type PartRule } from "../part_rules.ts";
import { checkPortNumber } from "../ports.ts";
import type { Rule } from "../rule.ts";
import { policiesOf, SETTINGS, settingsOf } from "./traffic_policies.ts";

type PolicyRule = PartRule<TrafficPolicy>;

const EMPTY_POLICY = {
  message: "traffic policy is empty",
  hint: `set one of ${SETTINGS.join(", ")}, or remove it`,
};

const empty: PolicyRule = {
  id: "istio/traffic-policy-empty",
  severity: "error",
  check: (policy, report) => {
    const names = [...SETTINGS, "tunnel", "proxyProtocol", "retryBudget"] as const;
    const hasSettings = policy.portLevelSettings.length > 0 ||
      names.some((name) => policy[name] !== undefined);
    if (!hasSettings) report({ path: [], ...EMPTY_POLICY });
    policy.portLevelSettings.forEach((port, index) => {
      if (SETTINGS.some((name) => port[name] !== undefined)) return;
      report({ path: ["portLevelSettings", index], ...EMPTY_POLICY });
    });
  },
};

const port: PolicyRule = {
  id: "istio/port-policy-port",
  severity: "error",
  check: ({ portLevelSettings }, report) => {
    portLevelSettings.forEach(({ port }, index) => {
      if (port !== undefined) return;
      report({
        path: ["portLevelSettings", index],
        message: "port-level policy has no port",
        hint: "for example port: { number: 80 }",
      });
    });
  },
};

const tunnelOrProxyProtocol: PolicyRule = {
  id: "istio/tunnel-or-proxy-protocol",
  severity: "error",
  check: ({ tunnel, proxyProtocol }, report) => {
    if (tunnel === undefined || proxyProtocol === undefined) return;
    report({
      path: ["proxyProtocol"],
      message: "tunneling and the PROXY protocol cannot be combined",
      hint: "remove `tunnel` or `proxyProtocol`",
    });
  },
};

const tunnel: PolicyRule = {
  id: "istio/tunnel",
  severity: "error",
  check: ({ tunnel }, report) => {
    if (tunnel === undefined) return;
    const { protocol, targetHost, targetPort } = tunnel;
    if (!["", "CONNECT", "POST"].includes(protocol)) {
      report({
        path: ["tunnel", "protocol"],
        message: `unsupported tunnel protocol ${quote(protocol)}`,
        hint: "use CONNECT or POST",
      });
    }
    if (!isDomain(targetHost) && !isAddress(targetHost)) {
      report({
        path: ["tunnel", "targetHost"],
        message: `${quote(targetHost)} is neither a domain name nor an IP address`,
        hint: "set the tunnel's final destination, such as api.example.com or 10.0.0.1",
      });
    }
    checkPortNumber(["tunnel", "targetPort"], targetPort, report);
  },
};

const proxyProtocol: PolicyRule = {
  id: "istio/proxy-protocol-version",
  severity: "error",
  check: ({ proxyProtocol }, report) => {
    if (proxyProtocol === undefined || typeof proxyProtocol.version === "string") return;
    report({
      path: ["proxyProtocol", "version"],
      message: `unknown PROXY protocol version ${proxyProtocol.version}`,
      hint: "use V1 or V2",
    });
  },
};

const consecutiveErrors: Rule<DestinationRule> = {
  id: "istio/outlier-consecutive-errors",
  severity: "warning",
  check: ({ spec: { trafficPolicy } }, report) => {
    if ((trafficPolicy?.outlierDetection?.consecutiveErrors ?? 0) === 0) return;
    report({
      path: ["trafficPolicy", "outlierDetection", "consecutiveErrors"],
      message: "`consecutiveErrors` is deprecated",
      hint: "use consecutiveGatewayErrors or consecutive5xxErrors",
    });
  },
};

const ringSize: Rule<DestinationRule> = {
  id: "istio/hash-ring-size",
  severity: "warning",
  check: ({ spec: { trafficPolicy } }, report) => {
    const balancer = trafficPolicy?.loadBalancer;
    if (balancer === undefined || !hasDeprecatedRingSize(balancer)) return;
    report({
      path: ["trafficPolicy", "loadBalancer", "consistentHash", "minimumRingSize"],
      message: "`minimumRingSize` is deprecated here",
      hint: "use ringHash: { minimumRingSize: 1024 }",
    });
  },
};

const failover: Rule<DestinationRule> = {
  id: "istio/failover-outlier-detection",
  severity: "warning",
  check: ({ spec: { trafficPolicy } }, report) => {
    const balancer = trafficPolicy?.loadBalancer;
    if (balancer === undefined || trafficPolicy?.outlierDetection !== undefined) return;
    for (const name of ["localityLbSetting", "zoneAwareLbSetting"] as const) {
      const setting = balancer[name];
      if (setting === undefined) continue;
      if (setting.failover.length + setting.failoverPriority.length === 0) continue;
      report({
        path: ["trafficPolicy", "loadBalancer", name],
        message: "failover has no effect without outlier detection",
        hint: "add `outlierDetection: { consecutive5xxErrors: 5, maxEjectionPercent: 100 }`",
      });
    }
  },
};

/** Istio's warnings cover only the top-level policy, so the matching rules here do the same. */
export const TRAFFIC_POLICY_RULES: readonly Rule<DestinationRule>[] = [
  ...forParts([empty, port, tunnelOrProxyProtocol, tunnel, proxyProtocol], policiesOf),
  ...forParts(OUTLIER_DETECTION_RULES, settingsOf("outlierDetection")),
  ...forParts(CONNECTION_POOL_RULES, settingsOf("connectionPool")),
  ...forParts(LOAD_BALANCER_RULES, settingsOf("loadBalancer")),
  ...forParts(CLIENT_TLS_RULES, settingsOf("tls")),
  consecutiveErrors,
  ringSize,
  failover,
];
