/** Rules for the metric overrides of a Telemetry. */
import type {
  MetricsOverrides,
  MetricsOverridesTagOverride,
  Telemetry,
} from "../../../../base/wire/istio.ts";
import { quote } from "../names.ts";
import { forParts, type Located, type PartRule } from "../part_rules.ts";
import type { Rule } from "../rule.ts";

const customMetric: PartRule<MetricsOverrides> = {
  id: "istio/metric-custom",
  severity: "error",
  check: ({ match }, report) => {
    if (match?.customMetric !== "") return;
    report({ path: ["match", "customMetric"], message: "custom metric name is required" });
  },
};

const tagName: PartRule<MetricsOverrides> = {
  id: "istio/metric-tag-name",
  severity: "warning",
  check: ({ tagOverrides }, report) => {
    if (!Object.hasOwn(tagOverrides, "")) return;
    report({ path: ["tagOverrides", ""], message: "tag name is required" });
  },
};

const tagValue: PartRule<MetricsOverrides> = {
  id: "istio/metric-tag-value",
  severity: "error",
  check: ({ tagOverrides }, report) => {
    for (const name in tagOverrides) {
      const problem = tagProblem(tagOverrides[name]!);
      if (problem === undefined) continue;
      const [message, hint] = problem;
      report({
        path: ["tagOverrides", name, "value"],
        message: `tag ${quote(name)} ${message}`,
        hint,
      });
    }
  },
};

export const TELEMETRY_METRIC_RULES: readonly Rule<Telemetry>[] = forParts(
  [customMetric, tagName, tagValue],
  overridesOf,
);

function* overridesOf({ metrics }: Telemetry): Iterable<Located<MetricsOverrides>> {
  for (const [index, { overrides }] of metrics.entries()) {
    for (const [overrideIndex, override] of overrides.entries()) {
      yield [["metrics", index, "overrides", overrideIndex], override];
    }
  }
}

function tagProblem(
  { operation, value }: MetricsOverridesTagOverride,
): readonly [message: string, hint: string] | undefined {
  if (operation === "UPSERT" && value === "") {
    return [
      "has no value",
      "set an expression such as request.host, or use REMOVE to drop the tag",
    ];
  }
  if (operation === "REMOVE" && value !== "") {
    return ["cannot have a value with operation REMOVE", "remove `value`, or use UPSERT"];
  }
  return undefined;
}
