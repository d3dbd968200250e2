/**
 * Runs a script inside `isolate.sh`.
 *
 * @module
 */
import { assert } from "@std/assert";
import { fileURLToPath } from "node:url";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { refuseExecutable, sharedBundle } from "../../program.ts";
import { bundleInto } from "../../runner/bundle.ts";
import { missingForNode } from "../lib/node_peers.ts";

const ISOLATE = fileURLToPath(new URL("./isolate.sh", import.meta.url));

const INHERITED_ENV = [
  "PATH",
  "HOME",
  "DENO_DIR",
  "XDG_CACHE_HOME",
  "SEED",
  "TEST_FULL",
  "EVENTS",
  "ISTIOD",
];

/** Throws if the script fails, and then keeps the logs. */
export async function runIsolated(script: URL): Promise<void> {
  refuseExecutable("installs Deno and the bundle on its machines");
  const missing = await missingForNode();
  if (missing !== undefined) throw new Error(`this test needs ${missing}`);
  await using state = await TempFolder.create();
  const TEST_BUNDLE = sharedBundle() ?? await bundleInto(state.at("bundle"));
  const logs = await Deno.makeTempDir({ prefix: "pinnace-node-logs-" });
  const inherited = Object.entries(Deno.env.toObject()).filter(([key]) =>
    INHERITED_ENV.includes(key)
  );
  const main = [Deno.execPath(), "run", "--allow-all", "--no-check", fileURLToPath(script)];
  const { success } = await new Deno.Command("setpriv", {
    args: ["--pdeathsig", "TERM", ISOLATE, state.path, logs, ...main],
    clearEnv: true,
    env: {
      ...Object.fromEntries(inherited),
      TEST_BUNDLE,
      NO_COLOR: "1",
      DENO_NO_UPDATE_CHECK: "1",
    },
    stdin: "null",
  }).spawn().status;
  assert(success, `see the output above, and the logs of the pods, edges and node in ${logs}`);
  await Deno.remove(logs, { recursive: true });
}
