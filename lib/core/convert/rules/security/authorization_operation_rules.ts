/** Rules for the operations of an AuthorizationPolicy. */
import type { AuthorizationPolicy, Operation } from "../../../../base/wire/istio.ts";
import { forParts, locateParts, type PartRule } from "../part_rules.ts";
import { checkNonEmpty, checkPorts, checkTemplates, type ValuesCheck } from "./policy_values.ts";
import type { Rule } from "../rule.ts";

const checkPaths: ValuesCheck = (path, values, report) => {
  checkNonEmpty(path, values, report);
  checkTemplates(path, values, report);
};

/** The value check for each field. */
const VALUE_CHECKS: Readonly<Record<keyof Operation, ValuesCheck>> = {
  hosts: checkNonEmpty,
  notHosts: checkNonEmpty,
  ports: checkPorts,
  notPorts: checkPorts,
  methods: checkNonEmpty,
  notMethods: checkNonEmpty,
  paths: checkPaths,
  notPaths: checkPaths,
};

const FIELDS = Object.keys(VALUE_CHECKS) as (keyof Operation)[];

const required: Rule<AuthorizationPolicy> = {
  id: "istio/policy-operation",
  severity: "error",
  check: ({ spec }, report) => {
    spec.rules.forEach(({ to }, rule) =>
      to.forEach(({ operation }, index) => {
        if (operation !== undefined && FIELDS.some((field) => operation[field].length > 0)) return;
        report({
          path: ["rules", rule, "to", index, "operation"],
          message: "operation is empty",
          hint: "set a field such as methods: [GET], or omit `to` to match any operation",
        });
      })
    );
  },
};

const values: PartRule<Operation> = {
  id: "istio/policy-operation-value",
  severity: "error",
  check: (operation, report) => {
    for (const field of FIELDS) VALUE_CHECKS[field]([field], operation[field], report);
  },
};

const method: PartRule<Operation> = {
  id: "pinnace/policy-method-case",
  severity: "warning",
  check: ({ methods, notMethods }, report) => {
    for (const [field, names] of Object.entries({ methods, notMethods })) {
      names.forEach((name, index) => {
        const upper = name.toUpperCase();
        if (name === upper || !KNOWN_METHODS.has(upper)) return;
        report({
          path: [field, index],
          message: `methods are case-sensitive: ${name} does not match ${upper}`,
          hint: `use ${upper}`,
        });
      });
    }
  },
};

const KNOWN_METHODS: ReadonlySet<string> = new Set(
  ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "CONNECT", "TRACE"],
);

export const OPERATION_RULES: readonly Rule<AuthorizationPolicy>[] = [
  required,
  ...forParts(
    [values, method],
    ({ rules }: AuthorizationPolicy) =>
      rules.flatMap(({ to }, index) => [
        ...locateParts(["rules", index, "to"], to, "operation", ({ operation }) => operation),
      ]),
  ),
];
