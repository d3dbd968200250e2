/**
 * Rules for the conditions of an AuthorizationPolicy.
 *
 * @module
 */
import type { AuthorizationPolicy, Condition } from "../../../wire/istio.ts";
import { nearest } from "../../../base/nearest.ts";
import { quote } from "../names.ts";
import { forParts, type PartRule } from "../part_rules.ts";
import {
  checkAccounts,
  checkAddresses,
  checkFilled,
  checkPorts,
  checkWildcards,
  type ValuesCheck,
} from "./policy_values.ts";
import type { Rule } from "../rule.ts";

/** How values are checked, by the key. */
const VALUES: ReadonlyMap<string, ValuesCheck> = new Map([
  ["source.ip", checkAddresses],
  ["remote.ip", checkAddresses],
  ["source.namespace", checkFilled],
  ["source.serviceAccount", checkAccounts],
  ["source.principal", checkFilled],
  ["source.trustDomain", checkWildcards],
  ["request.auth.principal", checkFilled],
  ["request.auth.audiences", checkFilled],
  ["request.auth.presenter", checkFilled],
  ["destination.ip", checkAddresses],
  ["destination.port", checkPorts],
  ["connection.sni", checkFilled],
]);

/** Keys that name one of many in brackets. */
const BRACKETED = ["request.headers", "request.auth.claims", "experimental.envoy.filters."];

/** Keys of times past, and what has come in their place. */
const GONE: ReadonlyMap<string, string> = new Map([
  ["destination.namespace", "a policy is for its own namespace"],
  ["destination.labels", "choose workloads by `selector`"],
  ["destination.name", "choose workloads by `selector`"],
  ["destination.user", "choose workloads by `selector`"],
]);

const required: PartRule<Condition> = {
  id: "istio/policy-condition",
  severity: "error",
  check: ({ key, values, notValues }, report) => {
    if (key === "") {
      report({ path: ["key"], message: "a condition needs a key", hint: keyHint(key) });
    } else if (values.length + notValues.length === 0) {
      report({
        path: ["values"],
        message: `nothing says what ${quote(key)} is to be`,
        hint: "give `values` or `notValues`",
      });
    }
  },
};

const known: PartRule<Condition> = {
  id: "istio/policy-condition-key",
  severity: "error",
  check: ({ key, values, notValues }, report) => {
    if (key === "" || values.length + notValues.length === 0 || VALUES.has(key)) return;
    const path = ["key"];
    const base = BRACKETED.find((one) => key.startsWith(one));
    if (base !== undefined) {
      if (isBracketed(key)) return;
      const hint = base.endsWith(".") ? `${base}a.b[name]` : `${base}[name]`;
      return report({ path, message: `${quote(key)} names none of many`, hint });
    }
    report({ path, message: `a condition cannot be about ${quote(key)}`, hint: keyHint(key) });
  },
};

const values: PartRule<Condition> = {
  id: "istio/policy-condition-value",
  severity: "error",
  check: ({ key, values, notValues }, report) => {
    if (key === "") return;
    const check = VALUES.get(key) ?? checkFilled;
    check(["values"], values, report);
    check(["notValues"], notValues, report);
  },
};

/** Rules for the conditions of an AuthorizationPolicy. */
export const CONDITION_RULES: readonly Rule<AuthorizationPolicy>[] = forParts(
  [required, known, values],
  ({ rules }: AuthorizationPolicy) =>
    rules.flatMap(({ when }, index) =>
      when.map((condition, place) => [["rules", index, "when", place], condition] as const)
    ),
);

/** Whether something stands in brackets at the end, and something before them. */
function isBracketed(key: string): boolean {
  const open = key.indexOf("[");
  return key.endsWith("]") && open > 0 && open < key.length - 2;
}

function keyHint(key: string): string {
  const gone = GONE.get(key.startsWith("destination.labels") ? "destination.labels" : key);
  if (gone !== undefined) return gone;
  const keys = [...VALUES.keys(), ...BRACKETED.slice(0, 2).map((base) => `${base}[…]`)];
  return nearest(key, keys) ?? `one of ${keys.join(", ")}`;
}
