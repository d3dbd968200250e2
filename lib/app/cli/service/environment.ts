/**
 * The file with the service's variables.
 * https://www.freedesktop.org/software/systemd/man/latest/systemd.exec.html#EnvironmentFile=
 */
import { existsSync } from "node:fs";
import { SERVICE_ENVIRONMENT } from "../../daemon/config/installed_service.ts";

export type Variables = ReadonlyMap<string, string>;

/** Captures the name, and the value in single quotes, in double quotes or without. */
const ASSIGNMENT =
  /^[ \t]*([A-Za-z_]\w*)[ \t]*=[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)"|((?:[^\n\\]|\\.)*))/gms;

export function parseEnvironment(text: string): Variables {
  const unescaped = (_: string, next: string): string => next === "\n" ? "" : next;
  const variables = new Map<string, string>();
  for (const [, name, single, double, bare] of text.matchAll(ASSIGNMENT)) {
    const value = single ?? double?.replace(/\\(["\\`$\n])/g, unescaped) ??
      bare!.trimEnd().replace(/\\(.)/gs, unescaped);
    variables.set(name!, value);
  }
  return variables;
}

/** Appends the variables that `text` does not set yet. */
export function withVariables(text: string, variables: Variables): string {
  const present = parseEnvironment(text);
  const lines = [...variables].filter(([name]) => !present.has(name))
    .map(([name, value]) => `${name}="${value.replace(/["\\`$]/g, "\\$&")}"\n`);
  const separator = text === "" || text.endsWith("\n") ? "" : "\n";
  return text + separator + lines.join("");
}

/** Returns the file's text, or "" if it is missing or this user may not read it. */
export function readServiceEnvironment(): string {
  try {
    return Deno.readTextFileSync(SERVICE_ENVIRONMENT);
  } catch (error) {
    const { NotFound, PermissionDenied } = Deno.errors;
    if (error instanceof NotFound || error instanceof PermissionDenied) return "";
    throw error;
  }
}

/** Gives this process the service's variables. Returns the names whose values it replaced. */
export function loadServiceEnvironment(): string[] {
  const replaced: string[] = [];
  for (const [name, value] of parseEnvironment(readServiceEnvironment())) {
    if ((Deno.env.get(name) ?? value) !== value) replaced.push(name);
    Deno.env.set(name, value);
  }
  return replaced;
}

/** Only root and the service's group can look into its folder. */
export function maySeeServiceConfig(): boolean {
  return existsSync(SERVICE_ENVIRONMENT);
}

/** Prepares this process to read the service's configuration. Returns a note if it may not. */
export function adoptServiceEnvironment(): string | undefined {
  if (!maySeeServiceConfig()) return "reading the service's configuration needs sudo";
  loadServiceEnvironment();
  return undefined;
}
