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

/** These mostly wait for timers and slow links, so a full run executes each group in parallel. */
const PARALLEL_GROUPS = [
  ["network_test.ts", "operator_test.ts", "reach_test.ts", "store_disk_test.ts"],
  ["grpc_test.ts", "grpc_faults_test.ts", "grpc_routes_test.ts", "envoy_operation_test.ts"],
  ["nacos_test.ts", "consul_test.ts", "health_test.ts"],
].map((group) => group.map((file) => folder + file));

/**
 * These start hundreds of workers in the test process. In a long-lived process, Deno has been seen
 * to stop starting workers for good, so each file gets its own.
 */
const SEPARATE_FILES = ["kubernetes_receiver_test.ts", "kubernetes_sink_test.ts"].map((file) =>
  folder + file
);

async function test(args: readonly string[], env: Record<string, string> = {}): Promise<number> {
  const all = ["test", "--allow-all", "--no-check", ...options, ...args];
  const command = new Deno.Command(Deno.execPath(), { args: all, env, stdin: "null" });
  return (await command.spawn().status).code;
}

if (files.length > 0) Deno.exit(await test(files.map((file) => folder + file)));
const ignored = [...PARALLEL_GROUPS.flat(), ...SEPARATE_FILES, `${folder}bin`];
const codes = [await test([`--ignore=${ignored}`, folder])];
for (const file of SEPARATE_FILES) codes.push(await test([file]));
for (const group of PARALLEL_GROUPS) {
  codes.push(await test(["--parallel", ...group], { DENO_JOBS: "3" }));
}
Deno.exit(codes.find((code) => code !== 0) ?? 0);
