/**
 * Runs database servers as `nobody`, because PostgreSQL and MySQL refuse to run as root.
 *
 * @module
 */
import { Process } from "../lib/process.ts";

export const NOBODY = 65_534;

/** The peers and the temporary folders may be in root's home, so the server keeps the right to read. */
export const AS_NOBODY: readonly string[] = [
  ...["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"],
  ...["--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"],
  "--securebits=+no_setuid_fixup",
];

/** Creates a folder in which `nobody` can write. */
export async function makeServerFolder(path: string): Promise<string> {
  await Deno.mkdir(path, { mode: 0o700 });
  await Deno.chown(path, NOBODY, NOBODY);
  return path;
}

/** Starts a server in its folder. */
export function startServer(name: string, folder: string, ...words: readonly string[]): Process {
  const [command, ...args] = [...AS_NOBODY, ...words];
  return Process.start({ name, command: command!, args, cwd: folder, env: { HOME: folder } });
}
