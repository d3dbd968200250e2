/**
 * Writes `config.schema.json`, the JSON Schema of the configuration file, for editors.
 *
 * @module
 */
import * as z from "zod";
import { registerKinds } from "../lib/daemon/config/kinds.ts";
import { wholeFileSchema } from "../lib/config/settings/schema.ts";

/** Returns the schema in draft 7, which editors support most widely. */
export function configJsonSchema(): Record<string, unknown> {
  registerKinds();
  const schema = z.toJSONSchema(wholeFileSchema, {
    target: "draft-07",
    io: "input",
    override: ({ zodSchema, jsonSchema }) => {
      const { type } = zodSchema._zod.def;
      // Mappings reject unknown keys in a refinement, which JSON Schema cannot see.
      if (type === "object") jsonSchema.additionalProperties = false;
      if (type !== "default" && type !== "prefault") return;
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
  return { ...schema, title: "Pinnace configuration" };
}

if (import.meta.main) {
  const file = new URL("../config.schema.json", import.meta.url);
  Deno.writeTextFileSync(file, `${JSON.stringify(configJsonSchema(), undefined, 2)}\n`);
}
