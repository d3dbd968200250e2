/**
 * `deno task interop [--build-only] [FILE…] [options of deno test]` builds the peers and runs the
 * interop tests. Each FILE is relative to this folder; the default is all tests.
 *
 * If a peer cannot be built, the task reports it and skips its tests. If `CI` is set, the task
 * fails instead.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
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
const folder = fileURLToPath(new URL(".", import.meta.url));

const pathsOf = (names: string[]) => names.map((name) => `${folder}${name}_test.ts`);

/** These mostly wait for timers and slow links, so a full run executes them beside the others. */
const WAITING_FILES = pathsOf([
  ...["network", "operator", "reach", "store_disk", "nacos", "consul", "health", "replay"],
  ...["grpc", "grpc_faults", "grpc_routes", "envoy_operation"],
  ...["source", "mcp_sink", "rollout", "rollout_envoy"],
]);

/**
 * These start hundreds of workers in the test process. In a long-lived process, Deno has been seen
 * to stop starting workers for good, so each file gets its own.
 */
const SEPARATE_FILES = pathsOf(["kubernetes_receiver", "kubernetes_sink"]);

function test(args: readonly string[], output: "inherit" | "piped" = "inherit") {
  return new Deno.Command(Deno.execPath(), {
    args: ["test", "--allow-all", "--no-check", ...options, ...args],
    env: { TEST_RUN_ID: String(Deno.pid) },
    stdin: "null",
    stdout: output,
    stderr: output,
  }).output();
}

if (files.length > 0) Deno.exit((await test(files.map((file) => folder + file))).code);
const waiting = test(WAITING_FILES, "piped");
const ignored = [...WAITING_FILES, ...SEPARATE_FILES, `${folder}bin`];
const codes = [(await test([`--ignore=${ignored}`, folder])).code];
for (const file of SEPARATE_FILES) codes.push((await test([file])).code);
const { code, stdout, stderr } = await waiting;
await new Blob([stdout, stderr]).stream().pipeTo(Deno.stdout.writable, { preventClose: true });
Deno.exit([...codes, code].find((code) => code !== 0) ?? 0);
