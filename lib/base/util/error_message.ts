/** Why Deno refuses a path to every program that lacks `--allow-all`, as all forms of Pinnace do. */
export const FORBIDDEN_PATH = "the runtime forbids /dev, /proc and /sys; use a path elsewhere";

/** The advice after the comma differs between `deno run` and a compiled program. */
const NEEDS_ALL = /^Requires all access to (".*"), [^"]*--allow-all[^"]*$/s;

/** Returns the message of an Error, or any other thrown value as a string. */
export function errorMessage(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.message.replace(NEEDS_ALL, `cannot use $1: ${FORBIDDEN_PATH}`);
}

export function isForbiddenPath(error: unknown): boolean {
  return error instanceof Error && NEEDS_ALL.test(error.message);
}
