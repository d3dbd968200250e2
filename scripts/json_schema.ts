/**
 * Writes `config.schema.json`, the JSON Schema of the configuration file, for editors.
 *
 * @module
 */
import * as z from "zod";
import { registerKinds } from "../lib/app/daemon/config/kinds.ts";
import { wholeFileSchema } from "../lib/core/config/settings/schema.ts";
import {
  anyCasePattern,
  COMMA_SEPARATED,
  mayBeBlank,
} from "../lib/core/config/settings/spellings.ts";
import {
  EXTENSION_KEY,
  formsOf,
  type Schema,
  traitsOf,
} from "../lib/core/config/settings/traits.ts";
import { SERVICE_FIELDS, SETTING_FIELDS } from "../lib/core/config/settings/expand_names.ts";

type Json = Record<string, unknown>;

/** Marks a key's schema for {@link withSpellings}. */
const [BLANK, SINGLE] = ["x-blank", "x-single"];

/** Returns the schema in draft 7, which editors support most widely. */
export function configJsonSchema(): Json {
  registerKinds();
  const schema = z.toJSONSchema(wholeFileSchema, {
    target: "draft-07",
    io: "input",
    override: ({ zodSchema, jsonSchema }) => {
      const { def } = zodSchema._zod;
      if (def.type === "object") completeMapping(zodSchema, def.shape, jsonSchema);
      if (traitsOf(zodSchema).takesZero) {
        Object.assign(jsonSchema, { type: ["string", "integer"], minimum: 0, maximum: 0 });
      }
      if (def.type !== "default" && def.type !== "prefault") return;
      // The `{}` default of a section only applies the defaults of its keys.
      if (jsonSchema.properties !== undefined) delete jsonSchema.default;
      // Zod puts the default first; it reads better after the type and description.
      for (const key of ["default", "uniqueItems"]) {
        const value = jsonSchema[key];
        delete jsonSchema[key];
        if (value !== undefined) jsonSchema[key] = value;
      }
    },
  });
  const definitions: Json = {};
  return { ...withSpellings(schema, [], definitions), definitions, title: "Pinnace configuration" };
}

function completeMapping(schema: Schema, shape: z.core.$ZodShape, json: Json): void {
  // Mappings reject unknown keys in a refinement, which JSON Schema cannot see.
  json.additionalProperties = false;
  if (traitsOf(schema).hasExtensionKeys) json.patternProperties = { [EXTENSION_KEY.source]: {} };
  const keys = (test: (field: Schema) => boolean) =>
    Object.keys(shape).filter((key) => test(shape[key]!));
  json[BLANK] = keys(mayBeBlank);
  json[SINGLE] = keys((field) => {
    const [form, ...others] = formsOf(field);
    return form instanceof z.ZodArray && others.length === 0;
  });
}

/** Adds the forms that `spellings.ts` accepts. `path` names the definitions of list items. */
function withSpellings(schema: Json, path: readonly string[], definitions: Json): Json {
  const { [BLANK]: blank, [SINGLE]: single, ...json } = schema;
  const inner = (value: unknown, ...keys: string[]) =>
    withSpellings(value as Json, [...path, ...keys], definitions);
  if (typeof json.pattern === "string" && takesVariables(path)) json.pattern += "|\\$\\{";
  if (Array.isArray(json.anyOf)) json.anyOf = json.anyOf.map((form) => inner(form));
  for (const key of ["items", "additionalProperties"]) {
    if (typeof json[key] === "object") json[key] = inner(json[key]);
  }
  if (json.properties !== undefined) {
    json.properties = Object.fromEntries(
      Object.entries(json.properties as Json).map(([key, value]) => {
        const field = inner(value, key);
        if ((blank as string[]).includes(key)) return [key, { ...field, type: ["object", "null"] }];
        if (!(single as string[]).includes(key)) return [key, field];
        return [key, orSingleItem(field, [...path, key].join("."), definitions)];
      }),
    );
  }
  if (!Array.isArray(json.enum)) return json;
  // The first alternative keeps the completion of the usual spellings.
  const { enum: choices, ...rest } = json;
  return { ...rest, anyOf: [{ enum: choices }, { pattern: anyCasePattern(choices) }] };
}

function takesVariables(path: readonly string[]): boolean {
  if (path[0] === "services") return SERVICE_FIELDS.names.test(path.slice(1).join("."));
  return SETTING_FIELDS.names.test(path.join("."));
}

const NOT_AN_ITEM = {
  anyOf: [{ enum: ["", {}] }, { type: "string", pattern: COMMA_SEPARATED.source }],
};

function orSingleItem(list: Json, path: string, definitions: Json): Json {
  const { description, default: fallback, items, ...limits } = list;
  definitions.notAnItem = NOT_AN_ITEM;
  // Keys of different alternatives may have the same path.
  let name = path;
  while (Object.hasOwn(definitions, name)) name += "_";
  definitions[name] = items;
  const item = { $ref: `#/definitions/${name}` };
  return {
    description,
    anyOf: [
      { ...limits, items: item },
      { allOf: [item], not: { $ref: "#/definitions/notAnItem" } },
    ],
    default: fallback,
  };
}

if (import.meta.main) {
  const file = new URL("../config.schema.json", import.meta.url);
  Deno.writeTextFileSync(file, `${JSON.stringify(configJsonSchema(), undefined, 2)}\n`);
}
