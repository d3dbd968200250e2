/** Expands the variables in configured paths and makes the paths absolute. */
import { resolve } from "node:path";
import type { TlsFiles } from "../../../base/model/settings.ts";
import { type Environment, expand, processEnvironment } from "./expand.ts";

export interface ExpansionFailure {
  readonly ok: false;
  readonly message: string;
  readonly hint: string;
}

export interface ExpandOptions {
  /** The absolute base of relative paths: the configuration's folder. */
  readonly folder: string;
  /** Resolves `${NAME}`. Default: the process environment. */
  readonly environment?: Environment;
}

/** Expands a configured path and makes it absolute. */
export function expandFile(
  path: string,
  { folder, environment = processEnvironment }: ExpandOptions,
): { readonly ok: true; readonly path: string } | ExpansionFailure {
  const expansion = expand(path, environment);
  if (!expansion.ok) return expansion;
  if (expansion.text !== "") return { ok: true, path: resolve(folder, expansion.text) };
  return {
    ok: false,
    message: `${path === "" ? '""' : path} expands to an empty path`,
    hint: "set its variables, or use a literal path",
  };
}

/** Expands each TLS path and makes it absolute. */
export function expandTlsFiles(
  files: TlsFiles,
  options: ExpandOptions,
): { readonly ok: true; readonly files: TlsFiles } | ExpansionFailure {
  const { kind, ...paths } = files;
  const expanded: Record<string, string> = {};
  for (const [key, path] of Object.entries(paths)) {
    const file = expandFile(path, options);
    if (!file.ok) return file;
    expanded[key] = file.path;
  }
  return { ok: true, files: { kind, ...expanded } as TlsFiles };
}
