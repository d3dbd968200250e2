/** Rules for the conditions of an AuthorizationPolicy. */
import type { AuthorizationPolicy, Condition } from "../../../../base/wire/istio.ts";
import { didYouMean } from "../../../../base/model/describe.ts";
import { quote } from "../names.ts";
import { forParts, type PartRule } from "../part_rules.ts";
import {
  checkAccounts,
  checkAddresses,
  checkNonEmpty,
  checkPorts,
  checkWildcards,
  type ValuesCheck,
} from "./policy_values.ts";
import type { Rule } from "../rule.ts";

/** The value check for each condition key. */
const VALUE_CHECKS: ReadonlyMap<string, ValuesCheck> = new Map([
  ["source.ip", checkAddresses],
  ["remote.ip", checkAddresses],
  ["source.namespace", checkNonEmpty],
  ["source.serviceAccount", checkAccounts],
  ["source.principal", checkNonEmpty],
  ["source.trustDomain", checkWildcards],
  ["request.auth.principal", checkNonEmpty],
  ["request.auth.audiences", checkNonEmpty],
  ["request.auth.presenter", checkNonEmpty],
  ["destination.ip", checkAddresses],
  ["destination.port", checkPorts],
  ["connection.sni", checkNonEmpty],
]);

/** Key prefixes that require a name in brackets, as in `request.headers[name]`. */
const BRACKETED = ["request.headers", "request.auth.claims", "experimental.envoy.filters."];

/** Deprecated keys, with a hint for each. */
const DEPRECATED_KEYS: ReadonlyMap<string, string> = new Map([
  ["destination.namespace", "a policy applies to its own namespace"],
  ["destination.labels", "use `selector` to select workloads"],
  ["destination.name", "use `selector` to select workloads"],
  ["destination.user", "use `selector` to select workloads"],
]);

const required: PartRule<Condition> = {
  id: "istio/policy-condition",
  severity: "error",
  check: ({ key, values, notValues }, report) => {
    if (key === "") {
      report({ path: ["key"], message: "condition key is required", hint: keyHint(key) });
    } else if (values.length + notValues.length === 0) {
      report({
        path: ["values"],
        message: `condition ${quote(key)} has no values`,
        hint: "set `values` or `notValues`",
      });
    }
  },
};

const knownKey: PartRule<Condition> = {
  id: "istio/policy-condition-key",
  severity: "error",
  check: ({ key, values, notValues }, report) => {
    if (key === "" || values.length + notValues.length === 0 || VALUE_CHECKS.has(key)) return;
    const path = ["key"];
    const base = BRACKETED.find((prefix) => key.startsWith(prefix));
    if (base !== undefined) {
      if (isBracketed(key)) return;
      const hint = base.endsWith(".") ? `${base}a.b[name]` : `${base}[name]`;
      return report({
        path,
        message: `condition key ${quote(key)} requires a name in brackets`,
        hint,
      });
    }
    report({ path, message: `unsupported condition key ${quote(key)}`, hint: keyHint(key) });
  },
};

const values: PartRule<Condition> = {
  id: "istio/policy-condition-value",
  severity: "error",
  check: ({ key, values, notValues }, report) => {
    if (key === "") return;
    const check = VALUE_CHECKS.get(key) ?? checkNonEmpty;
    check(["values"], values, report);
    check(["notValues"], notValues, report);
  },
};

export const CONDITION_RULES: readonly Rule<AuthorizationPolicy>[] = forParts(
  [required, knownKey, values],
  ({ rules }: AuthorizationPolicy) =>
    rules.flatMap(({ when }, index) =>
      when.map((condition, conditionIndex) =>
        [["rules", index, "when", conditionIndex], condition] as const
      )
    ),
);

/** Whether the key has the form `prefix[name]`, with both parts non-empty. */
function isBracketed(key: string): boolean {
  const open = key.indexOf("[");
  return key.endsWith("]") && open > 0 && open < key.length - 2;
}

function keyHint(key: string): string {
  const deprecatedHint = DEPRECATED_KEYS.get(
    key.startsWith("destination.labels") ? "destination.labels" : key,
  );
  if (deprecatedHint !== undefined) return deprecatedHint;
  const keys = [...VALUE_CHECKS.keys(), ...BRACKETED.slice(0, 2).map((base) => `${base}[…]`)];
  return didYouMean(key, keys) ?? `use one of ${keys.join(", ")}`;
}
