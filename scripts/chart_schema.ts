/**
 * Writes the schema of the Helm chart's `config` value into its `values.schema.json`, so that Helm
 * rejects a wrong setting before the pods do.
 *
 * @module
 */
import { configJsonSchema } from "./json_schema.ts";

type Json = Record<string, unknown>;

export const VALUES_SCHEMA: URL = new URL(
  "../packaging/helm/pinnace-receiver/values.schema.json",
  import.meta.url,
);

/** The chart's template rejects these settings with a better message. */
const CONTROLLED = ["instance", "listen", "sinks"];

/** These keywords do not affect validation, once lists are left out. */
const ANNOTATIONS = ["description", "default", "examples", "title", "$schema", "definitions"];

/** Returns the schema of `config`. It leaves out lists, which would make it several times larger. */
export function chartConfigSchema(): Json {
  const schema = simplify(configJsonSchema()) as { properties: Record<string, Json> };
  const { properties } = schema;
  for (const key of CONTROLLED) properties[key] = {};
  // The chart merges its own keys into these mappings, the required address among them.
  for (const key of ["receive", "admin"]) {
    const { required: _, anyOf: _either, ...mapping } = (properties[key]!.anyOf as Json[])
      .find((form) => form.properties !== undefined)!;
    properties[key] = mapping;
  }
  return schema;
}

function simplify(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(simplify);
  if (typeof schema !== "object" || schema === null) return schema;
  const { properties, ...rest } = schema as Json;
  const forms = (rest.anyOf ?? [rest]) as Json[];
  if (forms.some(({ items }) => items !== undefined)) return {};
  const mapValues = (entries: [string, unknown][]) =>
    Object.fromEntries(entries.map(([key, value]) => [key, simplify(value)]));
  return {
    ...mapValues(Object.entries(rest).filter(([key]) => !ANNOTATIONS.includes(key))),
    ...properties !== undefined && { properties: mapValues(Object.entries(properties as Json)) },
  };
}

/** Returns the schema of the value `tunnel`, given that of `receive.tunnel`. */
function tunnelValueSchema(setting: { properties: Json }): Json {
  const mapping = (properties: Json): Json => ({
    type: "object",
    additionalProperties: false,
    properties,
  });
  const { address: _, ...keys } = setting.properties;
  const enabled = { type: "boolean" };
  const object = { type: "object" };
  const peer = mapping({ namespaceSelector: object, podSelector: object, ipBlock: object });
  // In a NetworkPolicy, an empty list admits everyone.
  const from = { type: "array", minItems: 1, items: { ...peer, minProperties: 1 } };
  const ports = { type: "string", pattern: "^[0-9]+-[0-9]+$" };
  const mesh = { enum: ["", "ambient"] };
  return mapping({ enabled, ...keys, ports, mesh, networkPolicy: mapping({ enabled, from }) });
}

if (import.meta.main) {
  const values = JSON.parse(Deno.readTextFileSync(VALUES_SCHEMA));
  values.definitions.config = chartConfigSchema();
  const { enrol, merge, tunnel, withdrawAfter } =
    values.definitions.config.properties.receive.properties;
  const unset = { const: "" };
  values.properties.receive.properties.merge = { if: unset, else: merge };
  values.properties.receive.properties.withdrawAfter = { if: unset, else: withdrawAfter };
  const properties = { enabled: { type: "boolean" }, ...enrol.properties };
  values.properties.enrol = { ...enrol, properties };
  values.properties.tunnel = tunnelValueSchema(tunnel);
  Deno.writeTextFileSync(VALUES_SCHEMA, `${JSON.stringify(values)}\n`);
}
