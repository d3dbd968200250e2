/**
 * Helpers that parse and validate settings written as YAML.
 *
 * @module
 */
import { assert } from "@std/assert";
import { checkInput } from "../../../../lib/core/config/check.ts";
import { parse } from "../../../../lib/core/config/yaml/parse.ts";
import {
  configFileSchema,
  type SettingsInput,
} from "../../../../lib/core/config/settings/schema.ts";
import { checkSettings, normaliseSettings } from "../../../../lib/core/config/settings/settings.ts";
import type { Settings } from "../../../../lib/base/model/settings.ts";

/** Parses settings and asserts that they match the schema. */
export function input(yaml: string): SettingsInput {
  const parsed = parse(yaml);
  assert(parsed.ok, JSON.stringify(parsed));
  const checked = checkInput(configFileSchema, parsed.documents.get(0));
  assert(checked.ok, JSON.stringify(checked));
  return checked.value;
}

/** Parses settings and fills in the defaults. */
export function normalise(yaml: string): Settings {
  return normaliseSettings(input(yaml), { hostName: "host" });
}

/** Returns one line per semantic problem: `severity path: message`. */
export function wrong(yaml: string, env: Readonly<Record<string, string>> = {}): string[] {
  return checkSettings(input(yaml), (name) => env[name])
    .map(({ severity, path, message }) => `${severity} ${path.join(".")}: ${message}`);
}

/** Returns the hints of the semantic problems that have one. */
export function hints(yaml: string, env: Readonly<Record<string, string>> = {}): string[] {
  return checkSettings(input(yaml), (name) => env[name]).flatMap(({ hint }) => hint ?? []);
}

/** Returns one line per schema violation: `path: message; hint`. */
export function malformed(yaml: string): string[] {
  const parsed = parse(yaml);
  assert(parsed.ok, JSON.stringify(parsed));
  const checked = checkInput(configFileSchema, parsed.documents.get(0));
  if (checked.ok) return [];
  return checked.problems.map(({ path, message, hint }) =>
    `${path.join(".")}: ${message}${hint === undefined ? "" : `; ${hint}`}`
  );
}
