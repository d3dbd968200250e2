/** Checks whether a service's traffic settings can be expressed in Istio. */
import type { Finding } from "../../../base/model/finding.ts";
import type { Service } from "../../../base/model/service.ts";
import { trafficKeysOf } from "../../../base/model/traffic_keys.ts";
import { TOTAL_WEIGHT } from "../switch_route.ts";
import { groupPortsByRouteType, scaledWeights } from "../traffic.ts";
import { CALL_RULES, type TrafficRule } from "./call_rules.ts";
import { LABEL_KEY_HINT, LABEL_VALUE_HINT } from "./labels.ts";
import { isIstioTagKey, isIstioTagValue, quote, suggestLabelValue } from "./names.ts";
import { checkPolicyKey } from "./policy_key_rules.ts";
import { MAX_FINDINGS_PER_RULE, overflowFinding, type RuleViolation, toFinding } from "./rule.ts";
import { ENVOY_RULE } from "./envoy_rule.ts";
import { MAX_HOST_AND_SUBSET, rejectLongHost } from "../envoy_limits/values.ts";

const trafficHost: TrafficRule = {
  id: "pinnace/traffic-host",
  severity: "error",
  check: (service) => {
    const keys = trafficKeysOf(service);
    if (keys.length === 0) return [];
    const quoted = keys.map((key) => `\`${key}\``).join(" and ");
    return service.hosts.flatMap((host, index) =>
      host.includes(".") ? [] : [{
        path: ["hosts", index],
        message:
          `cannot route traffic for host ${quote(host)}: a VirtualService or DestinationRule ` +
          "treats a host without a dot as the short name of an in-mesh service",
        hint: `use a fully qualified host, or remove ${quoted}`,
      }]
    );
  },
};

const subsetLabel: TrafficRule = {
  id: "pinnace/subset-label",
  severity: "error",
  check: ({ subsets = {} }) =>
    Object.entries(subsets).flatMap(([name, labels]) =>
      Object.entries(labels).flatMap(([key, value]): RuleViolation[] => {
        const path = ["subsets", name, key];
        if (!isIstioTagKey(key)) {
          return [{ path, message: `invalid label key ${quote(key)}`, hint: LABEL_KEY_HINT }];
        }
        if (isIstioTagValue(value)) return [];
        const suggestion = suggestLabelValue(value);
        const message = `invalid label value ${quote(value)}`;
        return [
          suggestion === undefined
            ? { path, message, hint: LABEL_VALUE_HINT }
            : { path, message, hint: `use ${suggestion}, here and on the endpoints` },
        ];
      })
    ),
};

const splitSum: TrafficRule = {
  id: "pinnace/split-sum",
  severity: "warning",
  check: ({ split }) => {
    const weights = split === undefined ? [] : scaledWeights(split).map(([, weight]) => weight);
    const sum = weights.reduce((total, weight) => total + weight, 0);
    if (weights.length < 2 || sum === TOTAL_WEIGHT) return [];
    return [{
      path: ["split"],
      message: `weights add up to ${sum} and cannot be scaled exactly to ${TOTAL_WEIGHT}: ` +
        "Istio 1.1 to 1.7 (MCP sinks) reject such a VirtualService",
      hint: `if you serve one of those versions, choose weights that add up to ${TOTAL_WEIGHT}`,
    }];
  },
};

const splitPort: TrafficRule = {
  id: "pinnace/split-port",
  severity: "warning",
  check: ({ split, ports }) => {
    if (split === undefined) return [];
    const { http, tls, tcp } = groupPortsByRouteType(ports);
    const routed = new Set([...http, ...tls, ...tcp]);
    return ports.flatMap((port, index) =>
      routed.has(port) ? [] : [{
        path: ["ports", index],
        message: `\`split\` has no effect on ${port.protocol} port ${port.number}`,
      }]
    );
  },
};

/** The schema keeps everything else in the generated rules within Envoy's limits. */
const subsetLength: TrafficRule = {
  ...ENVOY_RULE,
  check: ({ hosts, subsets = {} }) => {
    const problems: RuleViolation[] = [];
    for (const name of Object.keys(subsets)) {
      if (hosts.every((host) => host.length + name.length <= MAX_HOST_AND_SUBSET)) continue;
      rejectLongHost(["subsets", name], (path, what, hint) => {
        problems.push({ path, message: `behind istiod, Envoy rejects ${what}`, hint });
      });
    }
    return problems;
  },
};

export const TRAFFIC_RULES: readonly TrafficRule[] = [
  trafficHost,
  subsetLabel,
  splitSum,
  splitPort,
  subsetLength,
  ...CALL_RULES,
];

/** Validates a service's traffic settings. Finding paths are relative to the service. */
export function checkTraffic(service: Service): Finding[] {
  const subjectName = `${service.namespace}/${service.name}`;
  const findings = TRAFFIC_RULES.flatMap((rule) => {
    const problems = rule.check(service);
    const more = problems.length - MAX_FINDINGS_PER_RULE;
    const shown = problems.slice(0, MAX_FINDINGS_PER_RULE).map((problem) =>
      toFinding(rule, subjectName, [], problem)
    );
    return more > 0 ? [...shown, overflowFinding(rule, subjectName, more)] : shown;
  });
  return [...findings, ...checkPolicyKey(service)];
}
