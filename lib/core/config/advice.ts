/** Finds what to write instead of a rejected value. A suggested value must pass the key's schema. */
import * as z from "zod";
import { isMapping } from "../../base/util/is_mapping.ts";
import { booleanOf } from "../../base/util/text.ts";
import type { Path } from "../../base/util/value_path.ts";
import { COMMA_SEPARATED, respell } from "./settings/spellings.ts";
import { formsOf, type Schema, schemasAt, traitsOf } from "./settings/traits.ts";
import { isUnexpanded, UNEXPANDED_HINT } from "./settings/variables.ts";

/** Returns a hint for the `value` at `path`, which all of `schemas` reject. */
export function adviceFor(
  value: unknown,
  schemas: readonly Schema[],
  path: Path,
): string | undefined {
  const forms = schemas.flatMap(formsOf);
  const accepts = (other: unknown) =>
    schemas.some((schema) => z.safeParse(schema, respell(schema, other)).success);
  const own = forms.map((form) => traitsOf(form).advice?.(value)).find(Boolean);
  if (own !== undefined || schemas.length === 0) return own;
  const key = path.at(-1);
  if (value === null) return undefined;
  if (Array.isArray(value)) {
    return value.length === 1 && accepts(value[0]) ? "write the value without a list" : undefined;
  }
  if (isMapping(value)) return undefined;
  if (isUnexpanded(value, schemas)) return UNEXPANDED_HINT;
  const retyped = otherType(value);
  const isEnum = forms.some((form) => form instanceof z.ZodEnum);
  if (retyped !== undefined && accepts(retyped) && (typeof retyped !== "string" || isEnum)) {
    return String(retyped) === value ? "remove the quotes" : `write ${retyped}`;
  }
  if (typeof value === "string" && COMMA_SEPARATED.test(value) && accepts(value.split(/,\s+/))) {
    return "put the items in brackets: [a, b]";
  }
  if (typeof key !== "string") return undefined;
  if (typeof value === "boolean") {
    const isString = forms.length === 1 && forms[0] instanceof z.ZodString;
    return value || isString || !accepts(undefined)
      ? undefined
      : "to use the default, remove the key";
  }
  const [mapping, ...others] = forms.filter((form) => !(form instanceof z.ZodArray));
  if (!(mapping instanceof z.ZodObject) || others.length > 0) return undefined;
  const inner = Object.keys(mapping.shape).filter((name) => accepts({ [name]: value }));
  if (inner.length === 0) return undefined;
  return `put the value under its key, as in \`${key}: { ${inner[0]}: … }\``;
}

/** Returns the number or boolean that a string spells, or `off` for false. */
function otherType(value: unknown): number | boolean | string | undefined {
  if (value === false) return "off";
  if (typeof value !== "string") return undefined;
  return /^\d+(?:\.\d+)?$/.test(value) ? Number(value) : booleanOf(value);
}

/** Returns whether the key at `path` must be present. */
export function isRequired(root: Schema, path: Path): boolean {
  const isField = schemasAt(root, path.slice(0, -1)).flatMap(formsOf)
    .some((form) => form instanceof z.ZodObject);
  return isField && typeof path.at(-1) === "string" &&
    !schemasAt(root, path).some((schema) => z.safeParse(schema, undefined).success);
}
