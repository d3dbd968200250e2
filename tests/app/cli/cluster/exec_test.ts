/** Tests credential plugins. The interop tests compare them with kubectl. */
import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { existsSync } from "node:fs";
import { targetOf, withCluster } from "../../../../lib/app/cli/cluster/connection.ts";
import { type Invocation, invocationOf } from "../../../../lib/app/cli/cluster/exec/protocol.ts";
import { runPlugin } from "../../../../lib/app/cli/cluster/exec/run_plugin.ts";
import { KubeconfigError } from "../../../../lib/kubernetes/api/kubeconfig.ts";
import { pinnace } from "../command.ts";
import { StubCluster } from "./stub_cluster.ts";

const apiVersion = "client.authentication.k8s.io/v1beta1";

function printing(status: object): string {
  return `echo '${JSON.stringify({ apiVersion, kind: "ExecCredential", status })}'`;
}

/** Its plugin is a shell script, and adds a byte to the file `runs`. */
async function clusterWith(script: string, settings: object = {}): Promise<StubCluster> {
  const cluster = await StubCluster.start({
    "pinnace.yaml": "sinks: [{name: prod, kubernetes: {kubeconfig: kubeconfig}}]",
  });
  const args = ["-c", `echo >> "$0"; ${script}`, cluster.at("runs")];
  const config = JSON.parse(await Deno.readTextFile(cluster.at("kubeconfig")));
  config.contexts[0].context.user = "me";
  config.users = [{ name: "me", user: { exec: { apiVersion, command: "sh", args, ...settings } } }];
  await Deno.writeTextFile(cluster.at("kubeconfig"), JSON.stringify(config));
  return cluster;
}

function runsOf(cluster: StubCluster): number {
  return existsSync(cluster.at("runs")) ? Deno.statSync(cluster.at("runs")).size : 0;
}

function invocation(more: object, hasTerminal: boolean): Invocation {
  const settings = { apiVersion, command: "sleep", ...more };
  return invocationOf(
    { settings, file: "/k", user: "me", cluster: {}, ca: undefined },
    hasTerminal,
  );
}

function requestAtOnce(cluster: StubCluster, count: number): Promise<unknown> {
  const target = targetOf({ kubeconfig: cluster.at("kubeconfig") });
  return withCluster(target, ({ resources: { client }, signal }) => {
    const call = () => client.call({ path: "/apis/a/v1/leases" }, signal);
    return Promise.all(Array.from({ length: count }, call));
  });
}

Deno.test("exec: requests share a credential until it expires", async () => {
  for (const [year, runs] of [["2999", 1], ["0001", 1], ["2001", 2]] as const) {
    const expirationTimestamp = `${year}-01-01T00:00:00Z`;
    await using cluster = await clusterWith(printing({ token: "t", expirationTimestamp }));
    await requestAtOnce(cluster, 5);
    assertEquals(runsOf(cluster), runs, year);
  }
});

Deno.test("exec: a refused credential is replaced once", async () => {
  await using cluster = await clusterWith(printing({ token: "t" }));
  cluster.intercept = () => runsOf(cluster) === 1 ? 401 : undefined;
  await requestAtOnce(cluster, 5);
  assertEquals(runsOf(cluster), 2);
  cluster.intercept = () => 401;
  await assertRejects(() => requestAtOnce(cluster, 1), Error, "not accepted; log in again");
  assertEquals(runsOf(cluster), 4);
});

Deno.test("exec: a kubeconfig that a configuration names runs nothing", async () => {
  await using cluster = await clusterWith(printing({ token: "t" }));
  const config = cluster.at("pinnace.yaml");
  const list = ["cluster", "list", "--config", config, "--sink=prod"];
  const commands = [
    list,
    [...list, "--context=test"],
    ["diff", "--sink=prod", config],
    ["validate", config],
    ["check", "--config", config],
  ];
  for (const args of commands) {
    const { stdout, stderr } = await pinnace(...args);
    assertStringIncludes(stdout + stderr, "uses `exec`, which is not supported");
  }
  assertEquals(runsOf(cluster), 0);
  assertEquals((await pinnace(...list, ...cluster.flags)).code, 0);
  assertEquals(runsOf(cluster), 1);
});

Deno.test("exec: a failure is explained, without the arguments or the output", async () => {
  const cases: [script: string, message: string, settings?: object][] = [
    ["echo s3cret; exit 3", "plugin sh failed with exit code 3"],
    ["kill $$", "failed with SIGTERM"],
    ["echo '{s3cret'", "printed no ExecCredential"],
    ["true", "printed no ExecCredential"],
    ["exec yes s3cret 2>&-", "printed more than"],
    [printing({ token: "s3cret é" }), "invalid `status.token`"],
    [printing({ clientCertificateData: "s3cret", clientKeyData: "s3cret" }), "in the output of"],
    ["", "not found; Get it here", { command: "no-such-plugin", installHint: "Get it\nhere\n" }],
    ["", "cannot start", { command: "./kubeconfig" }],
    ["", "the user me has an invalid `exec.args`: expected a list", { args: "s3cret" }],
    ["", "run this in a terminal", { interactiveMode: "Always" }],
  ];
  for (const [script, message, settings] of cases) {
    await using cluster = await clusterWith(script, settings);
    const { code, stdout, stderr } = await pinnace("cluster", "list", ...cluster.flags);
    assertStringIncludes(stderr, message);
    assert(!stderr.includes("s3cret"), stderr);
    assertEquals([code, stdout], [1, ""]);
  }
});

Deno.test("exec: a plugin gets the terminal unless its mode is Never", () => {
  const given = [undefined, "IfAvailable", "Always", "Never"].map((interactiveMode) =>
    invocation({ interactiveMode }, true).interactive
  );
  assertEquals(given, [true, true, true, false]);
});

Deno.test("exec: a plugin is killed at its deadline", async () => {
  const expired = { now: Date.now, sleep: () => Promise.resolve() };
  await assertRejects(
    () => runPlugin(invocation({ args: ["3600"] }, false), expired, new AbortController().signal),
    KubeconfigError,
    "did not end within 15 minutes",
  );
});
