/**
 * Rules for a ProxyConfig.
 *
 * @module
 */
import type { ProxyConfig } from "../../../wire/istio.ts";
import type { Rule } from "../rule.ts";
import { SELECTING_RULES } from "../target_rules.ts";

const concurrency: Rule<ProxyConfig> = {
  id: "istio/proxy-concurrency",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.concurrency === undefined || spec.concurrency.value >= 0) return;
    report({
      path: ["concurrency"],
      message: "a proxy cannot have fewer than no threads",
      hint: "0 takes as many as there are cores",
    });
  },
};

/** Rules for a ProxyConfig. */
export const PROXY_CONFIG_RULES: readonly Rule<ProxyConfig>[] = [...SELECTING_RULES, concurrency];
