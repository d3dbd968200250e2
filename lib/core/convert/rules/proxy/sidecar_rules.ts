/** Sidecar rules. See also `sidecar_ingress_rules.ts` and `sidecar_egress_rules.ts`. */
import type { OutboundTrafficPolicy, Sidecar } from "../../../../base/wire/istio.ts";
import { CONNECTION_POOL_RULES } from "../destination_rule/connection_pool_rules.ts";
import { checkDestination } from "../virtual_service/destinations.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { isDomain, quote } from "../names.ts";
import { forParts, type Located } from "../part_rules.ts";
import type { Rule } from "../rule.ts";
import { selectorRules, workloadSelectorOf } from "../selectors.ts";
import { SIDECAR_EGRESS_RULES } from "./sidecar_egress_rules.ts";
import { SIDECAR_INGRESS_RULES } from "./sidecar_ingress_rules.ts";

/** The value of MeshConfig's ALLOW_ANY_DYNAMIC_DNS, which has no name in the Sidecar enum. */
const DYNAMIC_DNS = 3;

const empty: Rule<Sidecar> = {
  id: "istio/sidecar-empty",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.egress.length > 0 || spec.ingress.length > 0) return;
    if (spec.outboundTrafficPolicy !== undefined || spec.inboundConnectionPool !== undefined) {
      return;
    }
    report({
      path: [],
      message: "Sidecar is empty",
      hint: 'add `egress`, for example [{ hosts: ["./*", "istio-system/*"] }]',
    });
  },
};

const mode: Rule<Sidecar> = {
  id: "istio/sidecar-outbound-mode",
  severity: "error",
  check: ({ spec: { outboundTrafficPolicy } }, report) => {
    if (outboundTrafficPolicy?.mode !== DYNAMIC_DNS) return;
    report({
      path: ["outboundTrafficPolicy", "mode"],
      message: "ALLOW_ANY_DYNAMIC_DNS can only be set mesh-wide",
      hint: "use ALLOW_ANY or REGISTRY_ONLY",
    });
  },
};

const proxyMode: Rule<Sidecar> = {
  id: "istio/sidecar-egress-proxy-mode",
  severity: "error",
  check: ({ spec: { outboundTrafficPolicy: policy } }, report) => {
    if (policy?.egressProxy === undefined || policy.mode === "ALLOW_ANY") return;
    if (policy.mode === DYNAMIC_DNS) return;
    report({
      path: ["outboundTrafficPolicy", "egressProxy"],
      message: "an egress proxy requires that traffic to unknown destinations is allowed",
      hint: "set mode: ALLOW_ANY",
    });
  },
};

const proxy: Rule<Sidecar> = {
  id: "istio/sidecar-egress-proxy",
  severity: "error",
  check: ({ spec: { outboundTrafficPolicy: policy } }, report) => {
    if (policy === undefined || !usesProxy(policy)) return;
    const { egressProxy } = policy;
    const path = ["outboundTrafficPolicy", "egressProxy"];
    if (egressProxy.port === undefined) {
      report({
        path: [...path, "port"],
        message: "egress proxy port is required",
        hint: "for example port: { number: 443 }",
      });
    }
    if (!isDomain(egressProxy.host)) {
      report({
        path: [...path, "host"],
        message: `invalid host name ${quote(egressProxy.host)}`,
        hint: "use a fully qualified host without a wildcard",
      });
    } else checkDestination(path, egressProxy, report);
  },
};

export const SIDECAR_RULES: readonly Rule<Sidecar>[] = [
  ...METADATA_RULES,
  ...selectorRules<Sidecar>(workloadSelectorOf),
  empty,
  ...SIDECAR_INGRESS_RULES,
  ...forParts(CONNECTION_POOL_RULES, function* (
    { inboundConnectionPool: pool }: Sidecar,
  ): Iterable<Located<NonNullable<Sidecar["inboundConnectionPool"]>>> {
    if (pool !== undefined) yield [["inboundConnectionPool"], pool];
  }),
  ...SIDECAR_EGRESS_RULES,
  mode,
  proxyMode,
  proxy,
];

type WithProxy = OutboundTrafficPolicy & Required<Pick<OutboundTrafficPolicy, "egressProxy">>;

/** Whether the policy has an egress proxy that Istio validates. */
function usesProxy(policy: OutboundTrafficPolicy): policy is WithProxy {
  return policy.egressProxy !== undefined && policy.mode === "ALLOW_ANY";
}
