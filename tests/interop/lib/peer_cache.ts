/**
 * Keeps built peers outside the clone, so that every clone and branch on a machine shares them.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join, resolve } from "node:path";

/** An entry is complete once it has this file. Its modification time is the entry's last use. */
const INPUTS_FILE = "pinnace-inputs.json";

/** An entry that was not used for this many milliseconds is deleted. */
const MAX_AGE = 30 * 24 * 3_600_000;

/** Returns the folder of this user's cache. */
export function cacheFolder(): string {
  const chosen = Deno.env.get("PINNACE_PEER_CACHE");
  if (chosen) return resolve(chosen);
  const home = Deno.env.get("HOME");
  const caches = Deno.env.get("XDG_CACHE_HOME") || (home && join(home, ".cache"));
  if (!caches) throw new Error("HOME is not set; set PINNACE_PEER_CACHE to a folder for the peers");
  return resolve(caches, "pinnace", "peers");
}

/**
 * Returns the path of the file `name` that was made from `inputs`. If the cache has none, `make`
 * writes it. It may put other files beside it, and refer to them by their absolute paths.
 */
export async function cached(
  cache: string,
  name: string,
  inputs: unknown,
  make: (path: string) => Promise<void>,
): Promise<string> {
  const key = JSON.stringify([Deno.build.target, inputs]);
  const entry = join(cache, `${name}-${sha256(key).slice(0, 16)}`);
  const path = join(entry, name);
  await Deno.mkdir(cache, { recursive: true });
  using lock = await Deno.open(join(cache, `${name}.lock`), { create: true, write: true });
  await lock.lock(true);
  if (!existsSync(join(entry, INPUTS_FILE)) || !existsSync(path)) {
    await rm(entry, { recursive: true, force: true });
    await Deno.mkdir(entry);
    await make(path);
  }
  await Deno.writeTextFile(join(entry, INPUTS_FILE), key);
  return path;
}

/** Deletes the entries that no clone has used for a month. `now` is in epoch milliseconds. */
export async function prune(cache: string, now: number): Promise<void> {
  for await (const { name } of Deno.readDir(cache)) {
    const inputs = join(cache, name, INPUTS_FILE);
    if (!existsSync(inputs)) continue;
    const { mtime } = await Deno.stat(inputs);
    if (now - Number(mtime) > MAX_AGE) {
      await rm(join(cache, name), { recursive: true, force: true });
    }
  }
}

/** Returns a hash of the names and contents of all files under a folder. */
export function hashFolder(folder: string): string {
  const lines = [...Deno.readDirSync(folder)].map(({ name, isDirectory }) => {
    const path = join(folder, name);
    return `${name} ${isDirectory ? hashFolder(path) : sha256(Deno.readFileSync(path))}`;
  });
  return sha256(lines.sort().join("\n"));
}

function sha256(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}
