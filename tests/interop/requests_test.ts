/** Counts the requests that fail during the events of `requests/events.ts`, on a one-node cluster. */
import { assert } from "@std/assert";
import { fileURLToPath } from "node:url";
import { bundleInto } from "../runner/bundle.ts";
import { TempFolder } from "../net/tls/certificates.ts";
import { sharedBundle } from "../program.ts";
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { missingForNode, NODE_PEERS } from "./lib/node_peers.ts";

const PARTS = fileURLToPath(new URL("./requests/", import.meta.url));

const PEERS = [
  ...KUBE_PEERS,
  ...["helm", "istiod", "envoy"],
  ...[...NODE_PEERS.conda, ...NODE_PEERS.debian].map(({ binary }) => binary),
];

const INHERITED_ENV = ["PATH", "HOME", "DENO_DIR", "XDG_CACHE_HOME", "SEED", "TEST_FULL", "EVENTS"];

const missing = await missingForNode();
if (missing !== undefined) throw new Error(`this test needs ${missing}`);

interopTest("requests: each event fails only the requests that it may", PEERS, async () => {
  await using state = await TempFolder.create();
  const TEST_BUNDLE = sharedBundle() ?? await bundleInto(state.at("bundle"));
  const logs = await Deno.makeTempDir({ prefix: "pinnace-requests-logs-" });
  const inherited = Object.entries(Deno.env.toObject()).filter(([key]) =>
    INHERITED_ENV.includes(key)
  );
  const main = [Deno.execPath(), "run", "--allow-all", "--no-check", `${PARTS}main.ts`];
  const { success } = await new Deno.Command("setpriv", {
    args: ["--pdeathsig", "TERM", `${PARTS}isolate.sh`, state.path, logs, ...main],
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
});
