/** Warns of values that Istio passes on and Envoy rejects. */
import { rejectedByEnvoy } from "../envoy_limits/mod.ts";
import type { KindName, SpecByKind } from "../../../base/wire/istio.ts";
import type { Rule, RuleInfo } from "./rule.ts";

export const ENVOY_RULE: RuleInfo = { id: "pinnace/envoy-rejects", severity: "warning" };

/** Returns the rule for a kind. It belongs last in the kind's list. */
export function envoyRule<K extends KindName>(kind: K): Rule<SpecByKind[K]> {
  return {
    ...ENVOY_RULE,
    coveredBy: ({ rule, severity }) => severity === "error" || rule === "pinnace/sidecar-port",
    check: ({ spec }, report) => {
      for (const { path, message, hint } of rejectedByEnvoy(kind, spec)) {
        report({ path, message: `behind istiod, ${message}`, hint });
      }
    },
  };
}
