/**
 * Rules for EnvoyFilter patch values, which are Envoy protobuf messages.
 *
 * @module
 */
import { readEnvoyJson, unconfigured } from "../../../wire/envoy_json.ts";
import type { EnvoyFilterEnvoyConfigObjectPatch } from "../../../wire/istio.ts";
import type { IstioJson, JsonProblem } from "../../../wire/istio_json.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import type { Path, Report } from "../rule.ts";

type ConfigPatch = EnvoyFilterEnvoyConfigObjectPatch;

/** The message type of the patch value for each `applyTo`. */
const MESSAGES: ReadonlyMap<ConfigPatch["applyTo"], string> = new Map([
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
interface Read extends IstioJson {
  readonly typeName: string;
}

const reads = new WeakMap<ConfigPatch, Read>();

/** Parses the patch value. Returns undefined if there is no value or its type is unknown. */
function readValue(configPatch: ConfigPatch): Read | undefined {
  const typeName = MESSAGES.get(configPatch.applyTo);
  const value = configPatch.patch?.value;
  if (typeName === undefined || value === undefined) return undefined;
  let read = reads.get(configPatch);
  if (read === undefined) {
    read = { typeName, ...readEnvoyJson(typeName, value) };
    reads.set(configPatch, read);
  }
  return read;
}

function tell(configPatch: ConfigPatch, kind: JsonProblem["kind"], report: Report): void {
  for (const problem of readValue(configPatch)?.problems ?? []) {
    if (problem.kind !== kind) continue;
    const { path, message, hint } = problem;
    report({ path: [...VALUE_PATH, ...path], message, ...(hint === undefined ? {} : { hint }) });
  }
}

const value: PartRule<ConfigPatch> = {
  id: "istio/envoy-patch-value",
  severity: "error",
  check: (configPatch, report) => {
    const { applyTo, patch } = configPatch;
    if (patch?.value !== undefined && applyTo !== "INVALID" && !MESSAGES.has(applyTo)) {
      report({
        path: ["applyTo"],
        message: `unsupported \`applyTo\` value ${applyTo}`,
        hint: "for example HTTP_FILTER or CLUSTER",
      });
    }
    tell(configPatch, "value", report);
  },
};

const field: PartRule<ConfigPatch> = {
  id: "istio/envoy-patch-field",
  severity: "warning",
  check: (configPatch, report) => tell(configPatch, "unknown-field", report),
};

const conflict: PartRule<ConfigPatch> = {
  id: "pinnace/envoy-patch-conflict",
  severity: "warning",
  check: (configPatch, report) => tell(configPatch, "conflict", report),
};

const typedConfig: PartRule<ConfigPatch> = {
  id: "istio/envoy-typed-config",
  severity: "warning",
  check: (configPatch, report) => {
    const read = readValue(configPatch);
    // Istio runs this check only on values that parsed without problems.
    if (read?.message === undefined) return;
    for (const { path, name } of unconfigured(read.typeName, read.message)) {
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
