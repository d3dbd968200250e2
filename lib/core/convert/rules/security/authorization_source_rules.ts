/** Rules for the sources of an AuthorizationPolicy. */
import type { AuthorizationPolicy, Source } from "../../../../base/wire/istio.ts";
import { forParts, locateParts, type PartRule } from "../part_rules.ts";
import {
  checkAccounts,
  checkAddresses,
  checkNonEmpty,
  checkTrustDomains,
  type ValuesCheck,
} from "./policy_values.ts";
import type { Rule } from "../rule.ts";

/** The value check for each field. */
const VALUE_CHECKS: Readonly<Record<keyof Source, ValuesCheck>> = {
  principals: checkNonEmpty,
  notPrincipals: checkNonEmpty,
  requestPrincipals: checkNonEmpty,
  notRequestPrincipals: checkNonEmpty,
  namespaces: checkNonEmpty,
  notNamespaces: checkNonEmpty,
  serviceAccounts: checkAccounts,
  notServiceAccounts: checkAccounts,
  ipBlocks: checkAddresses,
  notIpBlocks: checkAddresses,
  remoteIpBlocks: checkAddresses,
  notRemoteIpBlocks: checkAddresses,
  trustDomains: checkTrustDomains,
  notTrustDomains: checkTrustDomains,
};

const FIELDS = Object.keys(VALUE_CHECKS) as (keyof Source)[];

const required: Rule<AuthorizationPolicy> = {
  id: "istio/policy-source",
  severity: "error",
  check: ({ spec }, report) => {
    spec.rules.forEach(({ from }, rule) =>
      from.forEach(({ source }, index) => {
        if (source !== undefined && FIELDS.some((field) => source[field].length > 0)) return;
        report({
          path: ["rules", rule, "from", index, "source"],
          message: "source is empty",
          hint: "set a field such as namespaces: [shop], or omit `from` to match any source",
        });
      })
    );
  },
};

const serviceAccountsExclusive: PartRule<Source> = {
  id: "istio/policy-service-account-alone",
  severity: "error",
  check: (source, report) => {
    if (source.serviceAccounts.length + source.notServiceAccounts.length === 0) return;
    const others = ["principals", "notPrincipals", "namespaces", "notNamespaces"] as const;
    const other = others.find((field) => source[field].length > 0);
    if (other === undefined) return;
    report({
      path: [other],
      message: `service accounts and ${other} cannot be combined in one source`,
      hint: "write the service account as namespace/name",
    });
  },
};

const values: PartRule<Source> = {
  id: "istio/policy-source-value",
  severity: "error",
  check: (source, report) => {
    for (const field of FIELDS) VALUE_CHECKS[field]([field], source[field], report);
  },
};

export const SOURCE_RULES: readonly Rule<AuthorizationPolicy>[] = [
  required,
  ...forParts(
    [serviceAccountsExclusive, values],
    ({ rules }: AuthorizationPolicy) =>
      rules.flatMap(({ from }, index) => [
        ...locateParts(["rules", index, "from"], from, "source", ({ source }) => source),
      ]),
  ),
];
