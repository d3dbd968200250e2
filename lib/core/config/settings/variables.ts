/** Expands `instance`, and finds variables in settings that do not expand them. */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { nameOf } from "../../../base/model/describe.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { type Environment, expand, hasReference } from "./expand.ts";
import { plainName } from "./fields.ts";
import { formsOf, type Schema, schemasAt, traitsOf } from "./traits.ts";

/** Validates `instance` after expanding its variables. */
export function checkInstance(instance: string | undefined, environment: Environment): Problem[] {
  if (instance === undefined) return [];
  const expansion = expand(instance, environment);
  if (!expansion.ok) {
    return [problem("config/environment", ["instance"], expansion.message, expansion.hint)];
  }
  const [issue] = plainName.safeParse(expansion.text).error?.issues ?? [];
  if (issue === undefined) return [];
  const message = expansion.text === ""
    ? `\`instance\` is empty after expanding ${instance}`
    : `\`instance\` ${issue.message}, after expanding ${instance}`;
  return [problem("config/value", ["instance"], message, "correct the value of the variable")];
}

/**
 * Returns valid settings with `instance` expanded. Unlike other values it is stored that way,
 * because it identifies the store's owner and is no secret.
 */
export function expandInstance<T extends { readonly instance?: string | undefined }>(
  settings: T,
  environment: Environment,
): T {
  const expansion = settings.instance && expand(settings.instance, environment);
  return expansion && expansion.ok ? { ...settings, instance: expansion.text } : settings;
}

/** Returns whether `value` has a variable reference that none of `schemas` expands. */
export function isUnexpanded(value: unknown, schemas: readonly Schema[]): boolean {
  return typeof value === "string" && hasReference(value) &&
    !schemas.flatMap(formsOf).some((form) => traitsOf(form).takesVariables?.(value));
}

export const UNEXPANDED_HINT = "variables are not expanded here; write the value itself";

/** Warns of each variable reference in `value` that is used as literal text. */
export function checkUnexpanded(root: Schema, value: unknown, path: Path = []): Problem[] {
  if (Array.isArray(value) || isMapping(value)) {
    const entries = Array.isArray(value) ? [...value.entries()] : Object.entries(value);
    return entries.flatMap(([part, inner]) => checkUnexpanded(root, inner, [...path, part]));
  }
  if (typeof value !== "string" || !value.includes("${")) return [];
  if (!isUnexpanded(value, schemasAt(root, path))) return [];
  const message = `${nameOf(path)} contains a variable reference, which is used as literal text`;
  return [warning("config/environment", path, message, UNEXPANDED_HINT)];
}
