/**
 * Runs the type check and the quick tests against the `@std` packages on JSR instead of the linked
 * ones. It works in a copy of the tracked files, so that deno.json and deno.lock stay as they are.
 *
 * Usage: deno task test:published
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { ROOT, runScript } from "./script.ts";

/** Tests of the linked packages themselves, and those that expect them in deno.json or deno.lock. */
const LINKED_ONLY = ["tests/vendor/", "tests/dependencies_test.ts", "tests/scripts/"];

/** Copies the tracked files into the folder `copy`, with `links` removed from deno.json. */
export async function copyWithoutLinks(copy: string): Promise<void> {
  const files = execFileSync("git", ["ls-files", "-z"], { cwd: ROOT, encoding: "utf8" });
  for (const file of files.split("\0").filter((one) => one !== "")) {
    if (!LINKED_ONLY.some((start) => file.startsWith(start))) {
      await cp(join(ROOT, file), join(copy, file), { verbatimSymlinks: true });
    }
  }
  const { links: _, ...config } = JSON.parse(await Deno.readTextFile(join(ROOT, "deno.json")));
  config.tasks.check = config.tasks.check.replace(" vendor", "");
  await Deno.writeTextFile(join(copy, "deno.json"), JSON.stringify(config, null, 2));
}

async function main(): Promise<void> {
  const copy = await Deno.makeTempDir({ prefix: "pinnace-published-" });
  try {
    await copyWithoutLinks(copy);
    for (const task of ["check", "test"]) {
      execFileSync(Deno.execPath(), ["task", task], { cwd: copy, stdio: "inherit" });
    }
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

if (import.meta.main) await runScript(main);
