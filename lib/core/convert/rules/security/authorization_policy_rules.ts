/** Top-level AuthorizationPolicy rules, including those that depend on the action. */
import { DRY_RUN_KEY } from "../../../../base/model/resource.ts";
import type { AuthorizationPolicy, Rule as PolicyRule } from "../../../../base/wire/istio.ts";
import { CONDITION_RULES } from "./authorization_condition_rules.ts";
import { OPERATION_RULES } from "./authorization_operation_rules.ts";
import { SOURCE_RULES } from "./authorization_source_rules.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { quote } from "../names.ts";
import type { Report, Rule } from "../rule.ts";
import { TARGET_RULES } from "../target_rules.ts";

/** The strings that Go's `strconv.ParseBool` accepts. */
const GO_BOOLEAN = /^(?:1|t|T|TRUE|true|True|0|f|F|FALSE|false|False)$/;

/** Source fields that action CUSTOM does not support. */
const CUSTOM_UNSUPPORTED_FIELDS = [
  "principals",
  "notPrincipals",
  "requestPrincipals",
  "notRequestPrincipals",
  "namespaces",
  "notNamespaces",
  "serviceAccounts",
  "notServiceAccounts",
  "trustDomains",
  "notTrustDomains",
] as const;

/** Condition keys that action CUSTOM does not support. */
const CUSTOM_UNSUPPORTED_KEYS =
  /^(?:source\.(?:namespace|serviceAccount|trustDomain|principal)$|request\.auth\.)/;

/** Source fields that can be matched on TCP traffic. */
const TCP_SOURCE_FIELDS = [
  "principals",
  "notPrincipals",
  "namespaces",
  "notNamespaces",
  "serviceAccounts",
  "notServiceAccounts",
  "trustDomains",
  "notTrustDomains",
  "ipBlocks",
  "notIpBlocks",
  "remoteIpBlocks",
  "notRemoteIpBlocks",
] as const;

const dryRun: Rule<AuthorizationPolicy> = {
  id: "istio/policy-dry-run",
  severity: "error",
  of: "metadata",
  check: ({ metadata: { annotations }, spec }, report) => {
    if (!Object.hasOwn(annotations, DRY_RUN_KEY)) return;
    const path = ["annotations", DRY_RUN_KEY];
    const value = annotations[DRY_RUN_KEY]!;
    if (spec.action !== "ALLOW" && spec.action !== "DENY") {
      report({
        path,
        message: `action ${spec.action} does not support dry run`,
        hint: "only ALLOW and DENY support it",
      });
    } else if (!GO_BOOLEAN.test(value)) {
      report({
        path,
        message: `${quote(value)} is neither true nor false`,
        hint: 'use "true" or "false"',
      });
    }
  },
};

const withoutRules: Rule<AuthorizationPolicy> = {
  id: "istio/policy-rules",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.rules.length > 0 || (spec.action !== "DENY" && spec.action !== "CUSTOM")) return;
    report({
      path: ["rules"],
      message: `action ${spec.action} has no effect without rules`,
      hint: "use rules: [{}] to match every request",
    });
  },
};

const provider: Rule<AuthorizationPolicy> = {
  id: "istio/policy-provider",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.action === "CUSTOM") {
      if (spec.rules.length === 0 || (spec.provider?.name ?? "") !== "") return;
      report({
        path: ["provider", "name"],
        message: "action CUSTOM requires a provider name",
        hint: "use one of the `extensionProviders` in the mesh config",
      });
    } else if (spec.provider !== undefined) {
      report({
        path: ["provider"],
        message: `action ${spec.action} does not use a provider`,
        hint: "remove it, or set action: CUSTOM",
      });
    }
  },
};

const customSource: Rule<AuthorizationPolicy> = {
  id: "istio/policy-custom",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.action !== "CUSTOM") return;
    spec.rules.forEach((rule, index) => checkCustom(rule, index, report));
  },
};

const denyTcp: Rule<AuthorizationPolicy> = {
  id: "istio/policy-deny-tcp",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.action !== "DENY") return;
    spec.rules.forEach((rule, index) => {
      if (!deniesAllTcp(rule)) return;
      report({
        path: ["rules", index],
        message:
          "this rule denies all traffic on TCP ports, which have no HTTP attributes to match",
        hint: 'limit it to specific ports: to: [{ operation: { ports: ["8080"] } }]',
      });
    });
  },
};

export const AUTHORIZATION_POLICY_RULES: readonly Rule<AuthorizationPolicy>[] = [
  ...METADATA_RULES.filter(({ id }) => id !== "istio/dry-run-annotation"),
  dryRun,
  ...TARGET_RULES,
  withoutRules,
  provider,
  customSource,
  ...SOURCE_RULES,
  ...OPERATION_RULES,
  ...CONDITION_RULES,
  denyTcp,
];

function checkCustom({ from, when }: PolicyRule, index: number, report: Report): void {
  const hint = "check it in the external authorizer, or use ALLOW or DENY";
  from.forEach(({ source }, itemIndex) => {
    for (const field of CUSTOM_UNSUPPORTED_FIELDS) {
      if (source === undefined || source[field].length === 0) continue;
      report({
        path: ["rules", index, "from", itemIndex, "source", field],
        message: `action CUSTOM does not support ${field}`,
        hint,
      });
    }
  });
  when.forEach(({ key }, itemIndex) => {
    if (!CUSTOM_UNSUPPORTED_KEYS.test(key)) return;
    report({
      path: ["rules", index, "when", itemIndex, "key"],
      message: `action CUSTOM does not support ${quote(key)}`,
      hint,
    });
  });
}

function deniesAllTcp({ from, to }: PolicyRule): boolean {
  const sources = from.flatMap(({ source }) => source === undefined ? [] : [source]);
  const operations = to.flatMap(({ operation }) => operation === undefined ? [] : [operation]);
  if (operations.length > 0) {
    return operations.every(({ ports, notPorts }) => ports.length + notPorts.length === 0);
  }
  return sources.length > 0 &&
    sources.every((source) => TCP_SOURCE_FIELDS.every((field) => source[field].length === 0));
}
