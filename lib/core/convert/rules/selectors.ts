/** Rules for workload selectors. */
import type { StringMap } from "../../../base/wire/messages.ts";
import { quote } from "./names.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Rule } from "./rule.ts";

/** The labels of a selector and their path in the spec. */
export interface Selector {
  readonly path: Path;
  readonly labels: StringMap;
}

/** Returns a kind's selector rules. `selectorOf` returns undefined if a spec has no selector. */
export function selectorRules<Spec>(
  selectorOf: (spec: Spec) => Selector | undefined,
): Rule<Spec>[] {
  return [
    {
      id: "istio/selector-labels",
      severity: "error",
      check: ({ spec }, report) => {
        const selector = selectorOf(spec);
        if (selector === undefined) return;
        for (const key in selector.labels) {
          const value = selector.labels[key]!;
          const path = [...selector.path, key];
          if (key === "") {
            report({ path, message: "selector has a label with an empty key", hint: "remove it" });
          }
          if (key.includes("*") || value.includes("*")) {
            report({
              path,
              message: `selectors do not support wildcards: ${quote(`${key}=${value}`)}`,
              hint: "use the exact key and value",
            });
          }
        }
      },
    },
    {
      id: "istio/selector-empty",
      severity: "warning",
      check: ({ spec }, report) => {
        const selector = selectorOf(spec);
        if (selector === undefined || Object.keys(selector.labels).length > 0) return;
        report({
          path: selector.path.slice(0, -1),
          message: "a selector without labels matches every workload in the namespace",
          hint: "add labels, or remove the selector",
        });
      },
    },
  ];
}

/** Returns the selector of a kind that uses `workloadSelector.labels`. */
export function workloadSelectorOf(
  { workloadSelector }: { readonly workloadSelector?: { readonly labels: StringMap } },
): Selector | undefined {
  return workloadSelector && {
    path: ["workloadSelector", "labels"],
    labels: workloadSelector.labels,
  };
}
