/** Rules for a Telemetry. */
import type { ProviderRef, Telemetry, TracingCustomTag } from "../../../../base/wire/istio.ts";
import { findCelError } from "../syntax/cel.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { quote } from "../names.ts";
import type { Rule } from "../rule.ts";
import { TARGET_RULES } from "../target_rules.ts";
import { TELEMETRY_METRIC_RULES } from "./telemetry_metric_rules.ts";

const provider: Rule<Telemetry> = {
  id: "istio/telemetry-provider",
  severity: "error",
  check: ({ spec }, report) => {
    for (const section of ["tracing", "metrics", "accessLogging"] as const) {
      spec[section].forEach((
        { providers }: { readonly providers: readonly ProviderRef[] },
        index,
      ) =>
        providers.forEach(({ name }, providerIndex) => {
          if (name !== "") return;
          report({
            path: [section, index, "providers", providerIndex, "name"],
            message: "provider name is required",
            hint: "use one of the `extensionProviders` in the mesh config",
          });
        })
      );
    }
  },
};

const tracingSingle: Rule<Telemetry> = {
  id: "istio/tracing-single",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.tracing.length > 1) {
      report({ path: ["tracing", 1], message: "Istio supports only one `tracing` entry" });
    }
    spec.tracing.forEach(({ providers }, index) => {
      if (providers.length < 2) return;
      report({
        path: ["tracing", index, "providers", 1],
        message: "Istio sends traces to only one provider",
        hint: "have that provider forward traces to the others",
      });
    });
  },
};

const sampling: Rule<Telemetry> = {
  id: "istio/tracing-sampling",
  severity: "error",
  check: ({ spec }, report) => {
    spec.tracing.forEach(({ randomSamplingPercentage }, index) => {
      const percentage = randomSamplingPercentage?.value ?? 0;
      if (!(percentage < 0 || percentage > 100)) return;
      report({
        path: ["tracing", index, "randomSamplingPercentage"],
        message: `invalid percentage ${percentage}`,
        hint: "use 0 to 100; 0.5 traces one request in 200",
      });
    });
  },
};

const customTag: Rule<Telemetry> = {
  id: "istio/tracing-tag",
  severity: "error",
  check: ({ spec }, report) => {
    spec.tracing.forEach(({ customTags }, index) => {
      for (const name in customTags) {
        const path = ["tracing", index, "customTags", name];
        if (name === "") report({ path, message: "tag name is required" });
        const missing = emptySourcePath(customTags[name]!);
        if (missing === undefined) continue;
        report({
          path: [...path, ...missing],
          message: `tag ${quote(name)} has no value`,
        });
      }
    });
  },
};

const filter: Rule<Telemetry> = {
  id: "istio/log-filter",
  severity: "error",
  check: ({ spec }, report) => {
    spec.accessLogging.forEach(({ filter }, index) => {
      if (filter === undefined) return;
      const error = findCelError(filter.expression);
      if (error === undefined) return;
      report({
        path: ["accessLogging", index, "filter", "expression"],
        message: filter.expression === ""
          ? "filter expression is required"
          : `invalid CEL expression at character ${error.at + 1}: ${error.message}`,
        hint: "for example response.code >= 500",
      });
    });
  },
};

export const TELEMETRY_RULES: readonly Rule<Telemetry>[] = [
  ...METADATA_RULES,
  ...TARGET_RULES,
  provider,
  tracingSingle,
  sampling,
  customTag,
  ...TELEMETRY_METRIC_RULES,
  filter,
];

/** Returns the path of the tag's value source if it is empty. */
function emptySourcePath({ literal, header, environment }: TracingCustomTag): string[] | undefined {
  if (literal?.value === "") return ["literal", "value"];
  if (header?.name === "") return ["header", "name"];
  return environment?.name === "" ? ["environment", "name"] : undefined;
}
