/** Expands `${NAME}` and `${NAME:-default}` references to environment variables in configuration strings. */
import { variableRemedy } from "../../../base/model/wire_phrases.ts";

/** Returns the value of a variable, or undefined if it is not set. */
export type Environment = (name: string) => string | undefined;

/** The expanded string, or the reason that expansion failed. */
export type Expansion =
  | { readonly ok: true; readonly text: string }
  | {
    readonly ok: false;
    readonly message: string;
    readonly hint: string;
    /** The unset variable's name. Absent for an invalid `$`, which `message` then quotes. */
    readonly unset?: string;
  };

/**
 * Redacts the failure for a string that may contain a secret, so that it reveals at most a variable
 * name. `what` names the string in the message.
 */
export function withoutSecret(
  failed: Extract<Expansion, { ok: false }>,
  what: string,
): Extract<Expansion, { ok: false }> {
  if (failed.unset !== undefined) return failed;
  return {
    ...failed,
    message: `${what} contains a $ that does not start a valid variable reference`,
  };
}

/** The process environment. A variable that the process may not read is treated as unset. */
export const processEnvironment: Environment = (name) => {
  try {
    return Deno.env.get(name);
  } catch (error) {
    if (error instanceof Deno.errors.NotCapable) return undefined;
    throw error;
  }
};

/** A file of variables with Windows line ends leaves a carriage return in each value. */
export function withTrimmedValues(environment: Environment): Environment {
  return (name) => environment(name)?.trim();
}

/** `$$`, anything in `${…}`, or a lone `$`. */
const DOLLAR = /\$(?:\$|\{([^}]*)\}|)/g;

/** The inside of a valid reference. A default may contain `$` only as `$$`. */
const REFERENCE = /^([A-Za-z_]\w*)(?::-((?:[^$]|\$\$)*))?$/;

/**
 * Replaces each `${NAME}` with the variable's value and each `$$` with `$`. `${NAME:-default}` gives
 * the default if the variable is unset or empty. Values are not expanded recursively. An unset
 * variable or any other `$` is an error, so that a secret never silently becomes empty.
 */
export function expand(text: string, environment: Environment = processEnvironment): Expansion {
  let problem: Expansion | undefined;
  const expanded = text.replace(DOLLAR, (match, inside: string | undefined) => {
    if (match === "$$") return "$";
    const [, name, fallback] = REFERENCE.exec(inside ?? "") ?? [];
    if (name === undefined) {
      const message = `invalid variable reference ${JSON.stringify(match)}`;
      problem ??= { ok: false, message, hint: referenceHint(inside) };
      return "";
    }
    const value = environment(name);
    if (fallback !== undefined) return value || fallback.replaceAll("$$", "$");
    if (value === undefined) {
      problem ??= {
        ok: false,
        message: `environment variable ${name} is not set`,
        hint: variableRemedy(name),
        unset: name,
      };
    }
    return value ?? "";
  });
  return problem ?? { ok: true, text: expanded };
}

/** Never quotes the reference, which may be part of a secret. */
function referenceHint(inside = ""): string {
  if (/^[A-Za-z_]\w*:-/.test(inside)) {
    return "a default cannot contain another variable; use $$ for a dollar sign";
  }
  if (/^[A-Za-z_]\w*[-:=?+#%/^,]/.test(inside)) {
    return "only ${NAME} and ${NAME:-default} are supported; ${NAME} is an error if NAME is unset";
  }
  return "use ${NAME} for an environment variable and $$ for a dollar sign";
}

/** Returns whether `text` contains a valid variable reference. */
export function hasReference(text: string): boolean {
  return text.includes("${") &&
    text.matchAll(DOLLAR).some(([, inside]) => REFERENCE.test(inside ?? ""));
}

/** Replaces each reference that has a non-empty default with it, and keeps the other references. */
export function withDefaults(text: string): string {
  return text.replace(DOLLAR, (match, inside: string | undefined) => {
    const [, name, fallback] = REFERENCE.exec(inside ?? "") ?? [];
    return name === undefined ? match : fallback || `\${${name}}`;
  });
}

/** Returns whether a reference in `text` has a non-empty default. */
export function hasDefault(text: string): boolean {
  return text.matchAll(DOLLAR).some(([, inside]) => Boolean(REFERENCE.exec(inside ?? "")?.[2]));
}
