/** Rules for a ProxyConfig. */
import type { ProxyConfig } from "../../../../base/wire/istio.ts";
import type { Rule } from "../rule.ts";
import { SELECTOR_KIND_RULES } from "../target_rules.ts";

const concurrency: Rule<ProxyConfig> = {
  id: "istio/proxy-concurrency",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.concurrency === undefined || spec.concurrency.value >= 0) return;
    report({
      path: ["concurrency"],
      message: "concurrency must not be negative",
      hint: "use 0 for one thread per core",
    });
  },
};

export const PROXY_CONFIG_RULES: readonly Rule<ProxyConfig>[] = [
  ...SELECTOR_KIND_RULES,
  concurrency,
];
