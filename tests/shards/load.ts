/**
 * Splits the test files among the entry points of `deno task test`.
 *
 * Deno starts one isolate per entry point. Loading the module graph once per test file would cost
 * more than most tests do. `deno task test:full` keeps one isolate per file.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { ONLY_SLOW } from "../scale.ts";
import { stub } from "../stub.ts";

const TESTS = new URL("../", import.meta.url);

/** These suites have tasks of their own. */
const OTHER_SUITES = ["interop", "chaos"];

/** Imports the test files that belong to the entry point at `url`. */
export async function loadShard(url: string): Promise<void> {
  const shards = filesIn(new URL("./", url)).filter((file) => /\/shard_\d+\.ts$/.test(file));
  const index = shards.indexOf(url);
  if (index < 0) throw new Error(`${url} is not a shard`);
  const files = filesIn(TESTS).filter((file) =>
    file.endsWith("_test.ts") && !OTHER_SUITES.some((name) => file.startsWith(`${TESTS}${name}/`))
  );
  // `fullTest` keeps the real function.
  using _ = ONLY_SLOW ? stub(Deno, "test", () => {}) : undefined;
  for (const file of files) {
    // A hash, so that adding a file does not change which other files share an isolate.
    if (crc32(file.slice(TESTS.href.length)) % shards.length === index) await import(file);
  }
}

function filesIn(folder: URL): string[] {
  return [...Deno.readDirSync(folder)].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(new URL(`${name}/`, folder)) : [new URL(name, folder).href]
  ).sort();
}
