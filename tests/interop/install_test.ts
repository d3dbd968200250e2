// timing: none
/** Installs Pinnace from its tarball and from git, in a path with spaces, and runs it offline. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { execFileSync } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { VERSION } from "../../lib/base/util/version.ts";
import { lockedPackages, programRoots } from "../../scripts/locked_packages.ts";
import { buildPackage } from "../../scripts/package.ts";
import { FAILING_PLUGIN } from "../app/cli/cluster/failing_plugin.ts";
import { folder } from "../app/cli/command.ts";
import { ROOT } from "../source_files.ts";
import { step, writeLauncher } from "./lib/installs.ts";
import { NpmInstall, type RunOptions } from "./lib/npm_install.ts";
import type { Process } from "./lib/process.ts";
import { Sandbox } from "./lib/sandbox.ts";
import { until } from "./lib/wait.ts";
import { interopTest } from "./lib/binaries.ts";
import { Istiod } from "./lib/istiod.ts";
import { CORE_JOB_PEERS } from "./core_job.ts";
import { freePorts } from "./lib/ports.ts";
import { fullTest } from "../scale.ts";

const RECEIVER = `instance: receiver\nservices: []\nreceive: { address: "127.0.0.1:9901" }\n`;

const edge = (address: string) =>
  `instance: edge\nlisten: []\nadmin: 127.0.0.1:15015\nsinks: [{ address: "127.0.0.1:9901" }]\n` +
  `services: [{ name: orders, ports: [443/GRPC], endpoints: [${address}] }]\n`;

/** Files that the documentation tells an installed user to use. */
const SHIPPED = [
  ...["LICENSE", "README.md", "config.schema.json", "config.example.yaml", "docs/install.md"],
  ...["pinnace.service", "pinnace.sysusers", "helm/pinnace-receiver/Chart.yaml"]
    .map((name) => `packaging/${name}`),
];

const logged = (process: Process, text: string) =>
  process.expect(`logs "${text}"`, () => process.text.some((line) => line.includes(text)));

async function serve(
  pinnace: NpmInstall,
  name: string,
  options: RunOptions = {},
): Promise<Process> {
  const process = pinnace.start(["--config", `${name}.yaml`, "--store", name], options);
  await logged(process, "status and metrics");
  return process;
}

async function edgeToReceiver(pinnace: NpmInstall): Promise<void> {
  assertEquals(SHIPPED.filter((name) => !existsSync(`${pinnace.root}/${name}`)), []);
  await pinnace.write("receiver.yaml", RECEIVER);
  await pinnace.write("edge.yaml", edge("192.0.2.1"));
  await using receiver = await serve(pinnace, "receiver");
  await using sender = await serve(pinnace, "edge");
  for (const address of ["192.0.2.1", "192.0.2.2"]) {
    await pinnace.write("edge.yaml", edge(address));
    await receiver.expect(`serves ${address}`, async () => {
      const { stdout } = await pinnace.run(["probe", "127.0.0.1:15010", "--format", "json"]);
      return stdout.includes(address);
    });
  }
  for (const process of [sender, receiver]) {
    process.signal("SIGTERM");
    assertEquals((await process.end()).code, 0);
  }
  assertEquals(existsSync(`${pinnace.cwd}/node_modules`), false);
}

/** Runs outside the sandbox's network, where the test can reach istiod. */
async function exampleToIstiod(pinnace: NpmInstall): Promise<void> {
  const [receive, xds, hubAdmin, edgeAdmin] = freePorts(4).map((port) => `127.0.0.1:${port}`);
  const example = Deno.readTextFileSync(`${pinnace.root}/config.example.yaml`);
  const configs = {
    hub: `instance: hub\nservices: []\nreceive: ${receive}\nlisten: [${xds}]\nadmin: ${hubAdmin}\n`,
    site: `${example}\nsinks: [${receive}]\nlisten: []\nadmin: ${edgeAdmin}\n`,
  };
  await using stack = new AsyncDisposableStack();
  for (const [name, text] of Object.entries(configs)) {
    await pinnace.write(`${name}.yaml`, text);
    stack.use(await serve(pinnace, name, { online: true }));
  }
  await using istiod = await Istiod.start(xds);
  await istiod.process.expect("the example's services", async () => {
    const actual = (await istiod.allObjects()).map((
      { spec },
    ) => [spec.hosts[0], (spec.endpoints ?? []).map(({ address }) => address)]);
    assertEquals(Object.fromEntries(actual), {
      "orders.default.svc.cluster.local": ["192.0.2.10", "192.0.2.11"],
      "billing.shop.example.com": ["192.0.2.20"],
      "search.example.com": [],
    });
    return true;
  });
}

/** Kills the launcher. The server must shut down cleanly, so that the next start has no warning. */
async function killLauncher(pinnace: NpmInstall): Promise<void> {
  await using server = await serve(pinnace, "receiver");
  const [child] = Deno.readTextFileSync(`/proc/${server.pid}/task/${server.pid}/children`).split(
    " ",
  );
  server.signal("SIGKILL");
  await until("the server exits", () => !existsSync(`/proc/${child}/fd/1`)).catch((error) => {
    Deno.kill(Number(child), "SIGKILL");
    throw error;
  });
  await server.end();
  assertMatch(server.text.join("\n"), /stopping.*the launcher exited/);
  assertEquals(Deno.readTextFileSync(`${pinnace.cwd}/receiver/lock`), "");
}

/** Runs the interop test that the release workflow runs on each Linux binary. */
async function coreJob(pinnace: NpmInstall): Promise<void> {
  const [recorder, calls] = [`${pinnace.cwd}/recorder`, `${pinnace.cwd}/calls`];
  const record = 'echo "$1" >> "$0" && exec "$@"';
  await writeLauncher(recorder, ["sh", "-c", record, calls, pinnace.command]);
  const test = ["test", "--allow-all", "--no-check", "tests/interop/core_job_test.ts"];
  await step(ROOT, "env", [`TEST_EXECUTABLE=${recorder}`, Deno.execPath(), ...test]);
  const starts = Deno.readTextFileSync(calls).trimEnd().split("\n");
  assertEquals(starts, [pinnace.command, pinnace.command]);
}

interopTest("install: from the tarball", ["istiod", ...CORE_JOB_PEERS], async (t) => {
  await using dir = await folder({});
  await using sandbox = await Sandbox.open();
  const tarball = await buildPackage(`${dir.path}/the dist`);
  const pinnace = await NpmInstall.create(tarball, `${dir.path}/my tools`, sandbox);

  await t.step("an edge feeds a receiver, offline from the first run", async () => {
    await edgeToReceiver(pinnace);
    const notices = Deno.readTextFileSync(`${pinnace.root}/THIRD_PARTY_NOTICES.txt`);
    assertMatch(notices, /^@grpc\/grpc-js [\d.]+ \(Apache-2\.0\)\s+Apache License/m);
  });

  await t.step("the example reaches istiod through a receiver", () => exampleToIstiod(pinnace));

  await t.step("TEST_EXECUTABLE makes an interop test start it", () => coreJob(pinnace));

  await t.step("a command runs a credential plugin", async () => {
    await pinnace.write("kubeconfig", FAILING_PLUGIN.kubeconfig);
    const { stderr } = await pinnace.run(["fleet", "--kubeconfig", "kubeconfig"]);
    assertStringIncludes(stderr, FAILING_PLUGIN.message);
  });

  await t.step("exit codes, stdin and process substitution pass through", async () => {
    const version = { code: 0, stdout: `pinnace ${VERSION}\n`, stderr: "" };
    assertEquals(await pinnace.run(["--version"]), version);
    assertEquals((await pinnace.run(["--no-such-flag"])).code, 2);
    assertEquals((await pinnace.run(["validate", "--config", "missing.yaml"])).code, 1);
    const piped = await pinnace.run(["render", "-"], { stdin: edge("192.0.2.7") });
    assertStringIncludes(piped.stdout, "192.0.2.7", piped.stderr);
    const before = ["bash", "-c", '"$0" render /dev/fd/11 11< <(cat edge.yaml)'];
    const substituted = await pinnace.run([], { before });
    assertStringIncludes(substituted.stdout, "192.0.2.2", substituted.stderr);
  });

  await t.step("SIGHUP reloads, and a Ctrl-C to the process group stops it once", async () => {
    await using server = await serve(pinnace, "receiver");
    const count = (word: string) => server.text.filter((line) => line.includes(word)).length;
    const loads = count("loaded");
    server.signal("SIGHUP");
    await server.expect("reloads", () => count("loaded") > loads);
    Deno.kill(-server.pid, "SIGINT");
    assertEquals([(await server.end()).code, count("stopping")], [0, 1]);
  });

  await t.step("SIGUSR1 to the process group leaves no debugger open", async () => {
    await using server = await serve(pinnace, "receiver");
    const ports = async () => (await pinnace.run([], { before: ["sh", "-c", "ss -ltnH"] })).stdout;
    const before = await ports();
    assertStringIncludes(before, ":9901");
    Deno.kill(-server.pid, "SIGUSR1");
    await logged(server, "ignored SIGUSR1");
    await until("no further port is open", async () => await ports() === before);
    server.signal("SIGTERM");
    assertEquals((await server.end()).code, 0);
  });

  await t.step("the launcher dies of the signal that ended the command", async () => {
    await using waiting = pinnace.start(["validate", "-"]);
    const children = `/proc/${waiting.pid}/task/${waiting.pid}/children`;
    await until("the command has started", () => Deno.readTextFileSync(children) !== "");
    waiting.signal("SIGTERM");
    assertEquals((await waiting.end()).signal, "SIGTERM");
  });

  await t.step("the server stops when its launcher is killed", () => killLauncher(pinnace));

  await t.step("a missing runtime package is a clear error", async () => {
    await Deno.remove(`${pinnace.root}/node_modules`, { recursive: true });
    const { code, stderr } = await pinnace.run(["--version"]);
    assertEquals(code, 1);
    assertMatch(
      stderr,
      /^error: the runtime package @deno\/\S+ is not installed\. .*optional.*\n$/,
    );
  });
});

fullTest("install: from git", async (t) => {
  await using dir = await folder({});
  await using sandbox = await Sandbox.open();
  const commit = execFileSync("git", ["rev-parse", "HEAD"], { cwd: ROOT, encoding: "utf8" }).trim();
  const url = `git+${pathToFileURL(ROOT)}#${commit}`;
  const pinnace = await NpmInstall.create(url, `${dir.path}/my tools`, sandbox);

  await t.step("a first run without a network says what it needs", async () => {
    const { code, stderr } = await pinnace.run(["--version"]);
    assertEquals(code, 1);
    assertMatch(stderr, /^error: cannot download Pinnace's packages .* npm registry, .*\n$/);
  });

  await t.step("the first run quietly downloads only the program's packages", async () => {
    const version = { code: 0, stdout: `pinnace ${VERSION}\n`, stderr: "" };
    assertEquals(await pinnace.run(["--version"], { online: true }), version);
    const packages = await lockedPackages(await programRoots());
    const cached = packages.filter(({ name, version }) =>
      globSync(`deno/npm/*/${name}/${version}`, { cwd: pinnace.home }).length > 0
    );
    assert(cached.length > 20);
    assertEquals(cached.filter(({ inProgram }) => !inProgram).map(({ key }) => key), []);
  });

  await t.step("an edge feeds a receiver, offline", () => edgeToReceiver(pinnace));
  await t.step("the server stops when its launcher is killed", () => killLauncher(pinnace));
});
