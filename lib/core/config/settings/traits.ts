/** Attaches traits that zod lacks to schemas, and finds the schemas that read a value. */
import * as z from "zod";
import type { Path } from "../../../base/util/value_path.ts";

export type Schema = z.core.$ZodType;

/** Returns the hint for a rejected value, or undefined for the usual one. */
export type Advice = (value: unknown) => string | undefined;

interface Traits {
  readonly neverBlank?: true;
  readonly hasExtensionKeys?: true;
  readonly takesZero?: true;
  readonly isPath?: true;
  readonly advice?: Advice;
  readonly takesVariables?: (text: string) => boolean;
  readonly longForm?: (text: string) => object | undefined;
}

/** A schema that is derived from another, as by `.describe` or `.max`, inherits its traits. */
const TRAITS = z.registry<Traits>();

export function traitsOf(schema: Schema): Traits {
  return TRAITS.get(schema) ?? {};
}

function withTraits<T extends z.ZodType>(schema: T, traits: Traits): T {
  const copy = schema.clone();
  TRAITS.add(copy, traits);
  return copy;
}

/** Rejects a blank value for a mapping whose entries restrict access. `{}` stays valid. */
export function neverBlank<T extends z.ZodType>(schema: T): T {
  return withTraits(schema, { neverBlank: true });
}

/** Declares that a string names a file or folder, which `service install` must provide. */
export function asPath<T extends z.ZodType>(schema: T): T {
  return withTraits(schema, { isPath: true });
}

/** Lets a duration be the number 0, which needs no unit. */
export function withBareZero<T extends z.ZodType>(schema: T): T {
  return withTraits(schema, { takesZero: true });
}

/** The keys that hold YAML anchors, and the one that points editors to the schema in JSON. */
export const EXTENSION_KEY = /^(?:x-|\$schema$)/;

/** Makes a mapping ignore every {@link EXTENSION_KEY}. */
export function withExtensionKeys<T extends z.ZodType>(schema: T): T {
  return withTraits(schema, { hasExtensionKeys: true });
}

/** Sets the hint for the values that a scalar rejects. Call it before `.transform`. */
export function advised<T extends z.ZodType>(schema: T, advice: Advice): T {
  return withTraits(schema, { advice });
}

/** Declares that `${NAME}` has a meaning in a string, or only in those for which `when` holds. */
export function withVariables<T extends z.ZodType>(
  schema: T,
  when: (text: string) => boolean = () => true,
): T {
  return withTraits(schema, { takesVariables: when });
}

/** Declares the mapping for which a string is short, so that `diff` takes the two for equal. */
export function shortFor<T extends z.ZodType>(
  schema: T,
  longForm: (text: string) => object | undefined,
): T {
  return withTraits(schema, { longForm });
}

/** Returns the schemas that read the input, without wrappers: one per alternative of a union. */
export function formsOf(schema: Schema): Schema[] {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if (def.type === "union") return def.options.flatMap(formsOf);
  if (def.type === "pipe") return formsOf(def.in instanceof z.ZodTransform ? def.out : def.in);
  if (schema instanceof z.ZodLazy) return formsOf(schema._zod.innerType);
  return "innerType" in def ? formsOf(def.innerType) : [schema];
}

/** Returns the schemas that may apply at `path` below `root`, with their wrappers. */
export function schemasAt(root: Schema, path: Path): Schema[] {
  return path.reduce(
    (schemas, part) => schemas.flatMap(formsOf).flatMap((form) => childOf(form, part)),
    [root],
  );
}

function childOf(schema: Schema, part: string | number): Schema[] {
  if (schema instanceof z.ZodArray) return typeof part === "number" ? [schema.element] : [];
  if (schema instanceof z.ZodRecord) return [schema.valueType];
  const isKnown = schema instanceof z.ZodObject && Object.hasOwn(schema.shape, part);
  return isKnown ? [schema.shape[part]] : [];
}
