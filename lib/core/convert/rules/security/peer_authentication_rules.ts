/** Rules for a PeerAuthentication. */
import type { PeerAuthentication } from "../../../../base/wire/istio.ts";
import { isPort } from "../ports.ts";
import { quote } from "../names.ts";
import type { Rule } from "../rule.ts";
import { SELECTOR_KIND_RULES } from "../target_rules.ts";

const portsRequireSelector: Rule<PeerAuthentication> = {
  id: "istio/mtls-ports-selector",
  severity: "error",
  check: ({ spec }, report) => {
    if (Object.keys(spec.portLevelMtls).length === 0) return;
    if (Object.keys(spec.selector?.matchLabels ?? {}).length > 0) return;
    report({
      path: ["portLevelMtls"],
      message: "port-level mTLS requires a workload selector and cannot apply to a whole namespace",
      hint: "add selector: { matchLabels: { app: … } }",
    });
  },
};

const portNumber: Rule<PeerAuthentication> = {
  id: "istio/mtls-port",
  severity: "error",
  check: ({ spec }, report) => {
    for (const port in spec.portLevelMtls) {
      if (isPort(Number(port))) continue;
      report({
        path: ["portLevelMtls", port],
        message: `invalid port number ${quote(port)}`,
        hint: "use 1 to 65535",
      });
    }
  },
};

export const PEER_AUTHENTICATION_RULES: readonly Rule<PeerAuthentication>[] = [
  ...SELECTOR_KIND_RULES,
  portsRequireSelector,
  portNumber,
];
