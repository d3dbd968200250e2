/**
 * The smoke test that every build of the program must pass, from startup to shutdown.
 *
 * Usage: deno task smoke BINARY
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { dirname, resolve } from "node:path";
import { TOKEN_FILE } from "../../../lib/app/admin/token.ts";
import { VERSION } from "../../../lib/base/util/version.ts";
import { Peer, PEER_PROTOCOLS } from "../daemon/peer.ts";
import { Running } from "../daemon/running.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { type Launch } from "../../program.ts";
import { FAILING_PLUGIN } from "./cluster/failing_plugin.ts";
import { smokeSite, START_DEADLINE } from "./smoke_site.ts";

/** One process cannot signal another on Windows: every signal ends it at once. */
const HAS_SIGNALS = Deno.build.os !== "windows";

const DEBUGGER_PORT = 9229;

/** In milliseconds. The first peers outlast many commands, each of which is slow under emulation. */
const STREAM_LIFETIME = 1_800_000;

const PIPED = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;

const service = (name: string, address: string) =>
  `services:\n  - name: ${name}\n    ports: ["443:8443/GRPC"]\n    endpoints: [${address}]\n`;

export async function smoke(launch: Launch): Promise<void> {
  await serveAndRestart(launch);
  await smokeSite(launch);
}

/**
 * Starts Pinnace, changes and then breaks its configuration, stops it, and restarts it with the
 * broken configuration.
 */
async function serveAndRestart(launch: Launch): Promise<void> {
  await using pinnace = await Running.prepare(launch);
  await pinnace.write(service("orders", "192.0.2.1"));
  await pinnace.run(START_DEADLINE);
  const peers = await Promise.all(
    Object.values(PEER_PROTOCOLS).map((speech) =>
      Peer.open(pinnace.address, speech, STREAM_LIFETIME)
    ),
  );
  const all = (address: string) =>
    Promise.all(peers.map((peer) => peer.holds({ "default/orders": [address] }, START_DEADLINE)));
  await all("192.0.2.1");
  await commands(launch, pinnace);

  await pinnace.write(service("orders", "192.0.2.2"));
  await all("192.0.2.2");

  await pinnace.write("services:\n  - name: orders\n    prots: []\n");
  await pinnace.logged(/pinnace\.yaml:6:5: error: .*prots/);
  const broken = await pinnace.status();
  assertEquals(broken.reload.ok, false);
  assert(broken.findings.some(({ line }: { line: number }) => line === 6));
  assertEquals((await pinnace.get("/readyz")).status, 200);
  await all("192.0.2.2");

  if (HAS_SIGNALS) await ignoresDebugSignal(pinnace);
  if (HAS_SIGNALS) await reloadAndStop(pinnace, peers);
  else await pinnace.end("SIGKILL");

  // The configuration is still broken, so the stored snapshot is served.
  await pinnace.run(START_DEADLINE);
  using late = await Peer.open(pinnace.address, PEER_PROTOCOLS.sotw);
  await late.holds({ "default/orders": ["192.0.2.2"] }, START_DEADLINE);
  if (HAS_SIGNALS) assertEquals((await pinnace.end("SIGINT")).code, 0);
}

/** Runs commands beside the instance. Each loads its own part of the bundle. */
async function commands({ command, args, cwd, env = {} }: Launch, pinnace: Running): Promise<void> {
  const expect = async (words: readonly string[], code: number, text: string, input = "") => {
    const child = new Deno.Command(command, { args: [...args, ...words], cwd, env, ...PIPED })
      .spawn();
    await new Blob([input]).stream().pipeTo(child.stdin);
    const run = await child.output();
    const output = [run.stdout, run.stderr].map((one) => new TextDecoder().decode(one)).join("");
    assertEquals([run.code, output.includes(text)], [code, true], `${words.join(" ")}: ${output}`);
  };
  const own = ["--config", pinnace.config, "--store", pinnace.store];
  await expect(["--version"], 0, `pinnace ${VERSION}`);
  await expect(["render", "--config", pinnace.config], 0, "ServiceEntry");
  await expect(["status", ...own], 0, "SERVICE");
  await expect(own, 1, "is in use by");
  await using folder = await TempFolder.create();
  const kubeconfig = await folder.write("kubeconfig", FAILING_PLUGIN.kubeconfig);
  await expect(["fleet", "--kubeconfig", kubeconfig], 1, FAILING_PLUGIN.message);
  if (Deno.build.os !== "linux") return;
  // Without `--allow-all`, Deno opens nothing in /dev.
  const piped = ["fleet", "--kubeconfig", "/dev/stdin"];
  await expect(piped, 1, FAILING_PLUGIN.message, FAILING_PLUGIN.kubeconfig);
  const token = await Deno.readTextFile(`${pinnace.store}/${TOKEN_FILE}`);
  await expect(["status", ...own, "--token-file", "/dev/stdin"], 0, "SERVICE", token);
  await expect(["join", "--token-file", "/dev/shm/token"], 1, "the runtime forbids /dev");
}

/** `deno run` opens a debugger for SIGUSR1, and says so unless it is quiet. */
async function ignoresDebugSignal(pinnace: Running): Promise<void> {
  pinnace.process.signal("SIGUSR1");
  await pinnace.logged(/ignored SIGUSR1/);
  await pinnace.process.expect("no debugger listens", async () => {
    const address = { hostname: "127.0.0.1", port: DEBUGGER_PORT };
    const connection = await Deno.connect(address).catch(() => undefined);
    connection?.close();
    return connection === undefined;
  });
}

async function reloadAndStop(pinnace: Running, peers: readonly Peer[]): Promise<void> {
  const loads = pinnace.process.text.filter((line) => line.includes("loaded")).length;
  pinnace.process.signal("SIGHUP");
  await pinnace.process.expect(
    "SIGHUP triggers a reload",
    () => pinnace.process.text.filter((line) => line.includes("loaded")).length > loads,
  );

  const { code } = await pinnace.end("SIGTERM");
  assertEquals(code, 0);
  for (const peer of peers) {
    assertMatch(peer.endReason ?? "still open", /^UNAVAILABLE: .*shutting down/);
  }
}

if (import.meta.main) {
  assert(Deno.args.length === 1, "usage: deno task smoke BINARY");
  const command = resolve(Deno.args[0]!);
  await smoke({ command, args: [], cwd: dirname(command) });
  Deno.stdout.writeSync(new TextEncoder().encode(`${command} passed the smoke test\n`));
  Deno.exit(0);
}
