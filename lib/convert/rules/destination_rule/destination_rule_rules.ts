/**
 * Rules for a DestinationRule: its host, subsets, selector and visibility. What is about its policies
 * stands in `traffic_policy_rules.ts`.
 *
 * @module
 */
import type { DestinationRule } from "../../../wire/istio.ts";
import { exportedNamespaces, exportToRule } from "../export_to.ts";
import { checkLabels } from "../labels.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { isIstioLabel, isWildcardDomain, quote } from "../names.ts";
import { forEachRepeated } from "../repeated.ts";
import type { Rule } from "../rule.ts";
import { selectorRules } from "../selectors.ts";
import { settingsOf } from "./traffic_policies.ts";
import { TRAFFIC_POLICY_RULES } from "./traffic_policy_rules.ts";

const host: Rule<DestinationRule> = {
  id: "istio/destination-host",
  severity: "error",
  check: ({ spec: { host } }, report) => {
    if (isWildcardDomain(host)) return;
    report({
      path: ["host"],
      message: host === "" ? "the rule needs a host" : `${quote(host)} cannot be a host`,
      hint: "the host of a service in full, or with a wildcard: *.example.com",
    });
  },
};

const subsetName: Rule<DestinationRule> = {
  id: "istio/subset-name",
  severity: "error",
  check: ({ spec: { subsets } }, report) => {
    subsets.forEach(({ name }, index) => {
      if (isIstioLabel(name)) return;
      report({
        path: ["subsets", index, "name"],
        message: name === ""
          ? "a subset needs a name"
          : `${quote(name)} cannot be the name of a subset`,
        hint: "letters, digits and '-', 63 at most, a letter or digit at either end",
      });
    });
  },
};

const subsetNameUnique: Rule<DestinationRule> = {
  id: "istio/subset-name-unique",
  severity: "error",
  check: ({ spec: { subsets } }, report) => {
    forEachRepeated(subsets, ({ name }) => name, (index) => {
      report({
        path: ["subsets", index, "name"],
        message: `two subsets are named ${quote(subsets[index]!.name)}`,
        hint: "give each a name of its own",
      });
    });
  },
};

const subsetLabels: Rule<DestinationRule> = {
  id: "istio/subset-labels",
  severity: "error",
  check: ({ spec: { subsets } }, report) => {
    subsets.forEach(({ labels }, index) => {
      checkLabels(["subsets", index, "labels"], labels, report);
    });
  },
};

const selectorExportTo: Rule<DestinationRule> = {
  id: "istio/selector-export-to",
  severity: "error",
  check: ({ spec: { exportTo, workloadSelector }, metadata: { namespace } }, report) => {
    if (workloadSelector === undefined) return;
    const seen = exportedNamespaces(exportTo, namespace, { none: false }, () => {});
    if (seen.size === 0 || (seen.size === 1 && seen.has(namespace))) return;
    report({
      path: ["exportTo"],
      message: "a rule with a selector is for its own namespace only",
      hint: 'exportTo: ["."]',
    });
  },
};

const shortHost: Rule<DestinationRule> = {
  id: "pinnace/short-host",
  severity: "warning",
  check: ({ spec: { host }, metadata: { namespace } }, report) => {
    if (host === "" || host.includes(".") || host.includes("*")) return;
    report({
      path: ["host"],
      message: `the host ${quote(host)} has no domain: Istio adds namespace ${quote(namespace)} ` +
        "and the domain of the cluster",
      hint: "name it in full, as the service names it",
    });
  },
};

const gatewayCredential: Rule<DestinationRule> = {
  id: "pinnace/tls-gateway-credential",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.workloadSelector !== undefined) return;
    for (const [path, { mode, credentialName }] of settingsOf("tls")(spec)) {
      if (mode !== "SIMPLE" && mode !== "MUTUAL") continue;
      // Whoever may read the rule may read a ConfigMap.
      if (credentialName === "" || credentialName.startsWith("configmap://")) continue;
      report({
        path: [...path, "credentialName"],
        message: "without a `workloadSelector` only gateways use the credential; " +
          "sidecars leave TLS out and send plain text",
        hint: "select the workloads that are to use it, or name files",
      });
    }
  },
};

/** Rules for a DestinationRule, Istio's and ours. */
export const DESTINATION_RULE_RULES: readonly Rule<DestinationRule>[] = [
  ...METADATA_RULES,
  host,
  ...TRAFFIC_POLICY_RULES,
  subsetName,
  subsetNameUnique,
  subsetLabels,
  exportToRule(),
  selectorExportTo,
  ...selectorRules<DestinationRule>(({ workloadSelector }) =>
    workloadSelector && {
      path: ["workloadSelector", "matchLabels"],
      labels: workloadSelector.matchLabels,
    }
  ),
  shortHost,
  gatewayCredential,
];
