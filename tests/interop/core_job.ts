/**
 * Runs the interop tests of Pinnace's core job: dial-out, ResourceSource, ADS and a restart from the
 * store. Unlike `deno task interop`, it builds only their peers, so it needs Go and no root.
 *
 * Usage: TEST_EXECUTABLE=dist/pinnace deno run --allow-all tests/interop/core_job.ts
 *
 * @module
 */
import { print, ROOT, runScript } from "../../scripts/script.ts";
import { buildPeers } from "./lib/build.ts";
import { PEERS } from "./lib/peers.ts";

export const CORE_JOB_PEERS = ["mcp-sink-server", "mcp-sink-client", "xds-client"];

const FILES = ["core_job", "mcp_sink", "mcp_source", "xds"];

async function main(): Promise<void> {
  const built = PEERS.filter(({ binary }) => CORE_JOB_PEERS.includes(binary));
  const [failure] = await buildPeers(print, { built });
  if (failure) throw new Error(`cannot build ${failure.peer.binary}: ${failure.reason}`);
  const files = FILES.map((name) => `tests/interop/${name}_test.ts`);
  const { success } = await new Deno.Command(Deno.execPath(), {
    args: ["test", "--allow-all", "--no-check", ...files],
    cwd: ROOT,
    env: { CI: "true" }, // a missing peer then fails its tests
  }).spawn().status;
  if (!success) throw new Error("some tests failed");
}

if (import.meta.main) await runScript(main);
