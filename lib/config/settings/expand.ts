/** Expands `${NAME}` references to environment variables in configuration strings. */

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

/**
 * Replaces each `${NAME}` with the variable's value and each `$$` with `$`. Values are not expanded
 * recursively. An unset variable or any other `$` is an error, so that a secret never silently
 * becomes empty.
 */
export function expand(text: string, environment: Environment = processEnvironment): Expansion {
  let problem: Expansion | undefined;
  const expanded = text.replace(/\$(?:\$|\{([^}]*)\}|)/g, (match, name: string | undefined) => {
    if (match === "$$") return "$";
    if (name === undefined || !/^[A-Za-z_][A-Za-z0-9_]*$/.test(name)) {
      problem ??= {
        ok: false,
        message: `invalid variable reference ${JSON.stringify(match)}`,
        hint: "use ${NAME} for an environment variable and $$ for a dollar sign",
      };
      return "";
    }
    const value = environment(name);
    if (value === undefined) {
      problem ??= {
        ok: false,
        message: `environment variable ${name} is not set`,
        hint: `set ${name}, or use a literal value`,
        unset: name,
      };
      return "";
    }
    return value;
  });
  return problem ?? { ok: true, text: expanded };
}
