/**
 * Rewrites the lenient spellings of Pinnace's own format to the form that its schemas declare: one
 * item for a list, any letter case in an enum, nothing for an optional mapping, and `x-` keys. The
 * rules follow the schema, so they apply to every key. A value that is valid as written is never
 * changed or copied.
 */
import * as z from "zod";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { EXTENSION_KEY, formsOf, type Schema, traitsOf } from "./traits.ts";

/** Returns whether a key with this schema may be left blank, which then means `{}`. */
export function mayBeBlank(schema: Schema): boolean {
  const [form, ...others] = formsOf(schema);
  if (others.length > 0 || !isMappingSchema(form!) || traitsOf(form).neverBlank) return false;
  return z.safeParse(schema, undefined).success && z.safeParse(schema, {}).success;
}

function isMappingSchema(schema: Schema): schema is z.ZodObject | z.ZodRecord {
  return schema instanceof z.ZodObject || schema instanceof z.ZodRecord;
}

/** Several items that lack their brackets. */
export const COMMA_SEPARATED = /,\s/;

/** Returns `value` in the form that `schema` declares, as far as the rules allow. */
export function respell(schema: Schema, value: unknown): unknown {
  return rewriterOf(schema)(value);
}

type Rewriter = (value: unknown) => unknown;

const REWRITERS = new WeakMap<Schema, Rewriter>();

function rewriterOf(schema: Schema): Rewriter {
  let rewriter = REWRITERS.get(schema);
  if (rewriter === undefined) REWRITERS.set(schema, rewriter = compile(formsOf(schema)));
  return rewriter;
}

function compile(forms: readonly Schema[]): Rewriter {
  const list = forms.find((form) => form instanceof z.ZodArray);
  const item = list && rewriterOf(list.element);
  const isOnlyList = item !== undefined && forms.length === 1;
  const mappings = forms.filter(isMappingSchema).map(compileMapping);
  const choices = new Map(forms.flatMap(choicesOf).map((name) => [name.toLowerCase(), name]));
  const takesZero = forms.some((form) => traitsOf(form).takesZero);
  return (value) => {
    if (value === 0 && takesZero) return "0";
    if (Array.isArray(value)) return item === undefined ? value : rewriteItems(value, item);
    if (isOnlyList) return isSingleItem(value) ? [item(value)] : value;
    if (typeof value === "string") {
      return choices.size === 0 ? value : choices.get(value.toLowerCase()) ?? value;
    }
    if (mappings.length === 0 || !isMapping(value)) return value;
    return rewriteEntries(value, mappings.length === 1 ? mappings[0]! : likeliest(mappings, value));
  };
}

/** Returns the values of an enum, or of a string that lists its values for editors. */
export function choicesOf(schema: Schema): string[] {
  const choices = schema instanceof z.ZodEnum ? schema.options : z.globalRegistry.get(schema)?.enum;
  return Array.isArray(choices) ? choices.map(String) : [];
}

/** Returns a pattern for `words` in any case. JSON Schema has no flag for that. */
export function anyCasePattern(words: readonly string[]): string {
  const anyCase = (letter: string) => `[${letter.toUpperCase()}${letter.toLowerCase()}]`;
  const patterns = words.map((word) =>
    word.replace(/[^\w/-]/g, "\\$&").replace(/[a-z]/gi, anyCase)
  );
  return `^(?:${patterns.join("|")})$`;
}

/** Excludes what may have been meant as an empty list: nothing, `false`, `""` and `{}`. */
function isSingleItem(value: unknown): boolean {
  if (typeof value === "string") return value !== "" && !COMMA_SEPARATED.test(value);
  return typeof value === "number" || (isMapping(value) && Object.keys(value).length > 0);
}

function rewriteItems(items: readonly unknown[], rewrite: Rewriter): readonly unknown[] {
  let copy: unknown[] | undefined;
  for (let index = 0; index < items.length; index++) {
    const item = rewrite(items[index]);
    if (!Object.is(item, items[index])) (copy ??= [...items])[index] = item;
  }
  return copy ?? items;
}

/** Returns the rewriter of a key's value, or undefined for an unknown key. */
type Entries = (key: string) => Rewriter | undefined;

const DROP: Rewriter = () => undefined;

function compileMapping(schema: z.ZodObject | z.ZodRecord): Entries {
  if (schema instanceof z.ZodRecord) {
    const rewrite = rewriterOf(schema.valueType);
    return () => rewrite;
  }
  const fields = new Map(
    Object.entries<Schema>(schema.shape).map(([key, field]): [string, Rewriter] => {
      const rewrite = rewriterOf(field);
      return [key, (value) => value === null && mayBeBlank(field) ? {} : rewrite(value)];
    }),
  );
  if (!traitsOf(schema).hasExtensionKeys) return (key) => fields.get(key);
  return (key) => EXTENSION_KEY.test(key) ? DROP : fields.get(key);
}

function likeliest(mappings: readonly Entries[], value: object): Entries {
  const known = mappings.map((entries) => Object.keys(value).filter((key) => entries(key)).length);
  return mappings[known.indexOf(Math.max(...known))]!;
}

/** Copies on write, because YAML aliases share values. */
function rewriteEntries(value: Readonly<Record<string, unknown>>, entries: Entries): unknown {
  let copy: Record<string, unknown> | undefined;
  for (const key in value) {
    const rewrite = entries(key);
    if (rewrite === undefined) continue;
    const field = rewrite(value[key]);
    if (Object.is(field, value[key])) continue;
    copy ??= { ...value };
    if (rewrite === DROP) delete copy[key];
    else copy[key] = field;
  }
  return copy ?? value;
}
