/** Rules for EnvoyFilter patch values, which are Envoy protobuf messages. */
import { readEnvoyJson, unconfiguredExtensions } from "../../../../base/wire/envoy_json.ts";
import type { EnvoyFilterEnvoyConfigObjectPatch } from "../../../../base/wire/istio.ts";
import type { IstioJson, JsonProblem } from "../../../../base/wire/istio_json.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path } from "../../../../base/util/value_path.ts";
import type { Report } from "../rule.ts";

type ConfigPatch = EnvoyFilterEnvoyConfigObjectPatch;

/** The message type of the patch value for each `applyTo`. */
const MESSAGE_TYPES: ReadonlyMap<ConfigPatch["applyTo"], string> = new Map([
  ["CLUSTER", "envoy.config.cluster.v3.Cluster"],
  ["LISTENER", "envoy.config.listener.v3.Listener"],
  ["ROUTE_CONFIGURATION", "envoy.config.route.v3.RouteConfiguration"],
  ["FILTER_CHAIN", "envoy.config.listener.v3.FilterChain"],
  [
    "HTTP_FILTER",
    "envoy.extensions.filters.network.http_connection_manager.v3.HttpFilter",
  ],
  ["NETWORK_FILTER", "envoy.config.listener.v3.Filter"],
  ["VIRTUAL_HOST", "envoy.config.route.v3.VirtualHost"],
  ["HTTP_ROUTE", "envoy.config.route.v3.Route"],
  ["EXTENSION_CONFIG", "envoy.config.core.v3.TypedExtensionConfig"],
  ["BOOTSTRAP", "envoy.config.bootstrap.v3.Bootstrap"],
  ["LISTENER_FILTER", "envoy.config.listener.v3.ListenerFilter"],
]);

const VALUE_PATH: Path = ["patch", "value"];

/** A parsed patch value, cached because several rules use it. */
interface ParsedValue extends IstioJson {
  readonly typeName: string;
}

const parsedValues = new WeakMap<ConfigPatch, ParsedValue>();

/** Parses the patch value. Returns undefined if there is no value or its type is unknown. */
function parseValue(configPatch: ConfigPatch): ParsedValue | undefined {
  const typeName = MESSAGE_TYPES.get(configPatch.applyTo);
  const value = configPatch.patch?.value;
  if (typeName === undefined || value === undefined) return undefined;
  let parsed = parsedValues.get(configPatch);
  if (parsed === undefined) {
    parsed = { typeName, ...readEnvoyJson(typeName, value) };
    parsedValues.set(configPatch, parsed);
  }
  return parsed;
}

function reportProblems(configPatch: ConfigPatch, kind: JsonProblem["kind"], report: Report): void {
  for (const problem of parseValue(configPatch)?.problems ?? []) {
    if (problem.kind !== kind) continue;
    report({ ...problem, path: [...VALUE_PATH, ...problem.path] });
  }
}

const value: PartRule<ConfigPatch> = {
  id: "istio/envoy-patch-value",
  severity: "error",
  check: (configPatch, report) => {
    const { applyTo, patch } = configPatch;
    if (patch?.value !== undefined && applyTo !== "INVALID" && !MESSAGE_TYPES.has(applyTo)) {
      report({
        path: ["applyTo"],
        message: `unsupported \`applyTo\` value ${applyTo}`,
        hint: "for example HTTP_FILTER or CLUSTER",
      });
    }
    reportProblems(configPatch, "value", report);
  },
};

const field: PartRule<ConfigPatch> = {
  id: "istio/envoy-patch-field",
  severity: "warning",
  check: (configPatch, report) => reportProblems(configPatch, "unknown-field", report),
};

const conflict: PartRule<ConfigPatch> = {
  id: "pinnace/envoy-patch-conflict",
  severity: "warning",
  check: (configPatch, report) => reportProblems(configPatch, "conflict", report),
};

const typedConfig: PartRule<ConfigPatch> = {
  id: "istio/envoy-typed-config",
  severity: "warning",
  check: (configPatch, report) => {
    const parsed = parseValue(configPatch);
    // Istio runs this check only on values that parsed without problems.
    if (parsed?.message === undefined) return;
    for (const { path, name } of unconfiguredExtensions(parsed.typeName, parsed.message)) {
      report({
        path: [...VALUE_PATH, ...path],
        message: `${
          quote(name)
        } has no \`typed_config\`: Envoy's lookup of extensions by name is deprecated`,
        hint: "add `typed_config` with the `@type` of its configuration",
      });
    }
  },
};

export const ENVOY_PATCH_RULES: readonly PartRule<ConfigPatch>[] = [
  value,
  field,
  conflict,
  typedConfig,
];
