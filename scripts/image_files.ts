/**
 * Writes the program of the container image: Deno, the bundle, a code cache and a launcher. The
 * cache is valid only at the same path, so `packaging/Containerfile` runs this in its build stage.
 *
 * Usage: deno run --allow-all scripts/image_files.ts FOLDER
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { join, resolve } from "node:path";
import { RUNTIME_FLAGS } from "../packaging/runtime_flags.js";
import { bundle, ENTRY } from "./compile.ts";
import { NOTICES, thirdPartyNotices } from "./notices.ts";
import { runScript } from "./script.ts";

/** V8 rejects cached code that was compiled with other flags. */
const RUN = [
  "run",
  "--quiet",
  "--no-config",
  "--no-lock",
  "--no-remote",
  "--no-npm",
  ...RUNTIME_FLAGS,
];

/** Unlike a compiled binary, `deno run` raises the soft limit of open files to the hard limit. */
function launcher(folder: string): string {
  return `#!${folder}/sh
export DENO_DIR=${folder}/cache DENO_NO_PACKAGE_JSON=1 DENO_NO_UPDATE_CHECK=1
exec ${folder}/deno ${RUN.join(" ")} ${folder}/bundle/${ENTRY} "$@"
`;
}

/**
 * Loads every chunk once. A cache that a pod filled itself would be empty at each start.
 *
 * `Deno.exit` leaves SQLite's -wal and -shm files, without which a read-only cache cannot be opened:
 * https://www.sqlite.org/wal.html#read_only_databases
 */
function fillCache(folder: string): void {
  const input = `
    for (const chunk of Deno.args) await import("file://" + chunk);
    Deno.exit(0);`;
  const chunks = globSync(join(folder, "bundle/*.js"));
  const env = { DENO_DIR: join(folder, "cache"), DENO_NO_UPDATE_CHECK: "1" };
  execFileSync(join(folder, "deno"), [...RUN, "-", ...chunks], { input, env, cwd: folder });
}

async function main(): Promise<void> {
  if (Deno.args.length !== 1) throw new Error("usage: image_files.ts FOLDER");
  const folder = resolve(Deno.args[0]!);
  const bundled = await bundle(join(folder, "bundle"));
  if (!bundled.ok) throw new Error(`cannot bundle the program\n${bundled.output}`);
  await Deno.writeTextFile(join(folder, NOTICES), await thirdPartyNotices());
  await Deno.copyFile(Deno.execPath(), join(folder, "deno"));
  // The base image has no shell to run the launcher.
  await Deno.copyFile("/bin/sh", join(folder, "sh"));
  await Deno.writeTextFile(join(folder, "pinnace"), launcher(folder), { mode: 0o755 });
  fillCache(folder);
  // Deno writes to a new cache when it first reopens it, and ignores the cache if it cannot.
  fillCache(folder);
}

if (import.meta.main) await runScript(main);
