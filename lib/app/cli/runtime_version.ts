/** Checks the Deno version. This module has no imports, so that an old runtime can load it. */

/** The oldest Deno on which a dial-out over TLS is known to work; it fails on 2.7.14. */
export const OLDEST_DENO = "2.8.3";

/** The version in `.deno-version`. */
export const TESTED_DENO = "2.9.11";

/** Returns an error message if Pinnace cannot run on this Deno version. */
export function runtimeProblem(version: string): string | undefined {
  if (ordinal(version) >= ordinal(OLDEST_DENO)) return undefined;
  return `Deno ${version} is too old: Pinnace needs ${OLDEST_DENO} or later. ` +
    `Run \`deno upgrade ${TESTED_DENO}\`, or use \`npx -y deno@${TESTED_DENO}\``;
}

function ordinal(version: string): number {
  return version.split(".", 3).reduce((sum, part) => sum * 1000 + parseInt(part, 10), 0);
}
