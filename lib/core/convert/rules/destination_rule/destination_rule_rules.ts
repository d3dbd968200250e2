/**
 * DestinationRule rules for the host, subsets, selector and visibility. Traffic policy rules are in
 * `traffic_policy_rules.ts`.
 */
import type { DestinationRule } from "../../../../base/wire/istio.ts";
import { exportedNamespaces, exportToRule } from "../export_to.ts";
import { checkLabels } from "../labels.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { isIstioLabel, isWildcardDomain, quote } from "../names.ts";
import { forParts } from "../part_rules.ts";
import { forEachRepeated } from "../repeated.ts";
import type { Rule } from "../rule.ts";
import { selectorRules } from "../selectors.ts";
import { CA_CREDENTIAL_RULE } from "./client_tls_rules.ts";
import { settingsOf } from "./traffic_policies.ts";
import { TRAFFIC_POLICY_RULES } from "./traffic_policy_rules.ts";
import { envoyRule } from "../envoy_rule.ts";

const host: Rule<DestinationRule> = {
  id: "istio/destination-host",
  severity: "error",
  check: ({ spec: { host } }, report) => {
    if (isWildcardDomain(host)) return;
    report({
      path: ["host"],
      message: host === "" ? "host is required" : `invalid host ${quote(host)}`,
      hint: "use a fully qualified service host, or a wildcard such as *.example.com",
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
        message: name === "" ? "subset name is required" : `invalid subset name ${quote(name)}`,
        hint: "use at most 63 letters, digits and '-', starting and ending with a letter or digit",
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
        message: `duplicate subset name ${quote(subsets[index]!.name)}`,
        hint: "give each subset a unique name",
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
      message: "a rule with a selector can only be exported to its own namespace",
      hint: 'set exportTo: ["."]',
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
      // A ConfigMap is readable by every proxy that can see the rule.
      if (credentialName === "" || credentialName.startsWith("configmap://")) continue;
      report({
        path: [...path, "credentialName"],
        message: "without a `workloadSelector`, only gateways use the credential; " +
          "sidecars skip TLS and send plaintext",
        hint: "select the workloads that should use it, or use certificate files",
      });
    }
  },
};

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
  gatewayCredential,
  ...forParts(
    [CA_CREDENTIAL_RULE],
    (spec: DestinationRule) => spec.workloadSelector === undefined ? settingsOf("tls")(spec) : [],
  ),
  envoyRule("DestinationRule"),
];
