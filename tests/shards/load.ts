/**
 * Splits the test files among the entry points of `deno task test`.
 *
 * Deno starts one isolate per entry point. Loading the module graph once per test file would cost
 * more than most tests do. `deno task test:full` keeps one isolate per file.
 *
 * @module
 */
import { posix } from "node:path";
import { crc32 } from "node:zlib";
import { registerKinds } from "../../lib/app/daemon/config/kinds.ts";
import { PATHS_VARIABLE, unitFiles } from "../runner/unit_files.ts";
import { ONLY_SLOW } from "../scale.ts";
import { stub } from "../stub.ts";

const ROOT_URL = new URL("../../", import.meta.url);

/** The index of the shard for slow files that their hash would put together, so that all end alike. */
const PLACED: Readonly<Record<string, number>> = {
  "tests/sources/receiver/single/tunnel/restart_test.ts": 0,
  "tests/sources/receiver/stream/standbys_test.ts": 0,
  "tests/app/daemon/released_stores_test.ts": 1,
};

/** Returns the entry points, relative to the root. */
export function shardFiles(): string[] {
  const names = Array.from(Deno.readDirSync(new URL("./", import.meta.url)), ({ name }) => name);
  return names.filter((name) => /^shard_\d+\.ts$/.test(name)).sort()
    .map((name) => `tests/shards/${name}`);
}

/** Imports the chosen test files that belong to the entry point at `url`. */
export async function loadShard(url: string): Promise<void> {
  const shards = shardFiles().map((file) => new URL(file, ROOT_URL).href);
  const index = shards.indexOf(url);
  if (index < 0) throw new Error(`${url} is not a shard`);
  const paths = Deno.env.get(PATHS_VARIABLE);
  const files = paths === undefined ? unitFiles() : unitFiles(JSON.parse(paths));
  // The first test that reads a configuration fixes its schema for the whole isolate.
  registerKinds();
  // `fullTest` keeps the real function.
  using _ = ONLY_SLOW ? stub(Deno, "test", () => {}) : undefined;
  for (const file of files) {
    // A hash, so that adding a file does not change which other files share an isolate.
    const shard = PLACED[file] ?? crc32(posix.relative("tests", file)) % shards.length;
    if (shard === index) await import(new URL(file, ROOT_URL).href);
  }
}
