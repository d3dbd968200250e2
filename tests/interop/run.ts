/**
 * `deno task interop [--build-only] [FILE…] [options of deno test]` builds the peers and runs the
 * interop tests. Each FILE is relative to this folder; the default is all tests.
 *
 * If a peer cannot be built, the task reports it and skips its tests. If `CI` is set, the task
 * fails instead.
 *
 * @module
 */
import { buildPeers } from "./lib/build.ts";

const print = (line: string) => Deno.stderr.writeSync(new TextEncoder().encode(`${line}\n`));

const failed = (await buildPeers(print)).filter((result) => result.kind === "failed");
for (const [reason, results] of Map.groupBy(failed, (result) => result.reason)) {
  const names = results.map(({ peer }) => peer.binary).join(", ");
  print(`cannot build ${names}: ${reason}`);
  print("skipping the tests of peers that were never built");
}
if (failed.length > 0 && (Deno.env.get("CI") ?? "") !== "") {
  print("CI is set, so tests must not be skipped");
  Deno.exit(1);
}
if (Deno.args.includes("--build-only")) Deno.exit(failed.length === 0 ? 0 : 1);

const options = Deno.args.filter((arg) => arg.startsWith("-"));
const files = Deno.args.filter((arg) => !arg.startsWith("-"));
const folder = new URL(".", import.meta.url).pathname;

/** These mostly wait for timers and slow links, so a full run executes them in parallel. */
const PARALLEL_FILES = [
  "network_test.ts",
  "operator_test.ts",
  "reach_test.ts",
  "store_disk_test.ts",
]
  .map((file) => folder + file);

async function test(args: readonly string[], env: Record<string, string> = {}): Promise<number> {
  const all = ["test", "--allow-all", "--no-check", ...options, ...args];
  const command = new Deno.Command(Deno.execPath(), { args: all, env, stdin: "null" });
  return (await command.spawn().status).code;
}

if (files.length > 0) Deno.exit(await test(files.map((file) => folder + file)));
const serial = await test([`--ignore=${[...PARALLEL_FILES, `${folder}bin`]}`, folder]);
const parallel = await test(["--parallel", ...PARALLEL_FILES], { DENO_JOBS: "3" });
Deno.exit(serial || parallel);
