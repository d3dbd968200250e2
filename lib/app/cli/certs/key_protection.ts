import type { NewFile } from "./write_files.ts";

const UNPROTECTED = "On Windows, keys get no protection of their own: whoever may read their " +
  "folder can read them. Keep them in a private folder, such as your user profile.";

/** Returns the lines to print after writing these files. Windows ignores the mode of a secret. */
export function keyProtectionNotes(
  files: readonly NewFile[],
  os: string = Deno.build.os,
): string[] {
  return os === "windows" && files.some(({ secret }) => secret) ? [UNPROTECTED] : [];
}
