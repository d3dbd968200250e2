/** Tests which cluster a command uses without `--kubeconfig`. */
import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { NoClusterError, targetOf } from "../../../../lib/app/cli/cluster/connection.ts";
import { defaultKubeconfig } from "../../../../lib/app/cli/cluster/default_kubeconfig.ts";
import { freePorts } from "../../../interop/lib/ports.ts";
import { Process } from "../../../interop/lib/process.ts";
import { stub } from "../../../stub.ts";
import type { CommandResult } from "../command.ts";
import { InProcess } from "../in_process.ts";
import { StubCluster } from "./stub_cluster.ts";

type Variables = Readonly<Record<string, string>>;

/** The real environment is shared with the tests of other isolates. */
function withVariables(variables: Variables): Disposable {
  const { get } = Deno.env;
  return stub(Deno.env, "get", (name) => variables[name] ?? get(name));
}

async function run(variables: Variables, ...args: string[]): Promise<CommandResult> {
  using _ = withVariables(variables);
  const command = new InProcess(args);
  return { code: await command.exited, stdout: command.stdout, stderr: command.stderr };
}

async function clusterInHome(): Promise<StubCluster> {
  const cluster = await StubCluster.start();
  await Deno.mkdir(cluster.at(".kube"));
  await Deno.copyFile(cluster.at("kubeconfig"), cluster.at(".kube/config"));
  return cluster;
}

Deno.test("default kubeconfig: is in HOME, and only standard error names its context", async () => {
  await using cluster = await clusterInHome();
  cluster.addEntry("shop/a", "fra");
  const variables = { KUBECONFIG: "", HOME: cluster.at("") };
  const { stdout } = await run({}, "cluster", "list", "--format=json", ...cluster.flags);
  assertStringIncludes(stdout, '"fra"');
  assertEquals(await run(variables, "cluster", "list", "--format=json"), {
    code: 0,
    stdout,
    stderr: `Using the context test (${cluster.url}).\n`,
  });
});

Deno.test("default kubeconfig: tests and their processes never see the one in HOME", async () => {
  await using cluster = await clusterInHome();
  using _ = withVariables({ HOME: cluster.at("") });
  assertEquals(defaultKubeconfig(), undefined);
  await using child = Process.start({ name: "env", command: "printenv", args: ["KUBECONFIG"] });
  await child.end();
  assertEquals(child.text, [Deno.env.get("KUBECONFIG")!]);
});

Deno.test("default kubeconfig: every command merges the files of KUBECONFIG", async () => {
  await using cluster = await StubCluster.start({
    "${first}": "current-context: mine\ncontexts: [{name: mine, context: {cluster: test}}]",
    "pinnace.yaml": "sinks: [{name: pod, kubernetes: {}}]",
  });
  const files = ["missing", "${first}", "kubeconfig"].map((name) => cluster.at(name));
  const KUBECONFIG = ["", "/dev/null", ...files].join(":");
  const config = cluster.at("pinnace.yaml");
  const cases = [
    ["mine", "invite", "fra", "--namespace=shop"],
    ["mine", "grant", "fra", "--namespace=shop"],
    ["mine", "sites", "list"],
    ["mine", "fleet", "--receiver-namespace=hub"],
    ["mine", "diff", "--owner=fra", config],
    ["mine", "diff", "--sink=pod", config],
    ["test", "diff", "--context=test", config],
    ["test", "fleet", "--context=test"],
    ["test", "revoke", "fra", "--context=test"],
  ];
  for (const [context, ...args] of cases) {
    const { stderr } = await run({ KUBECONFIG }, ...args);
    assertStringIncludes(stderr, `Using the context ${context} (${cluster.url}).\n`);
  }
});

Deno.test("default kubeconfig: deleting or revoking needs a named cluster", async () => {
  await using cluster = await StubCluster.start();
  cluster.addEntry("shop/a", "fra");
  const variables = { KUBECONFIG: cluster.at("kubeconfig") };
  const remove = ["cluster", "remove", "fra", "--yes"];
  const commands = [
    remove,
    ["cluster", "release-tunnels", "--receiver-namespace=hub"],
    ["revoke", "fra"],
    ["grant", "fra", "--replace", "--namespace=shop"],
    ["sites", "rotate-ca"],
  ];
  for (const args of commands) {
    const { code, stderr } = await run(variables, ...args);
    assertStringIncludes(stderr, "pass --context NAME or --kubeconfig FILE");
    assertEquals(code, 2);
    assertEquals((await run(variables, ...args, "--context=")).code, 2);
  }
  assertEquals(cluster.names, ["a"]);
  assertEquals((await run(variables, ...remove, "--context=test")).code, 0);
  assertEquals(cluster.names, []);
});

Deno.test("default kubeconfig: in a pod, it yields only where the account is the default", async () => {
  await using cluster = await StubCluster.start();
  using _pod = withVariables({ KUBERNETES_SERVICE_HOST: "127.0.0.1" });
  assertEquals(targetOf({}).kubeconfig, undefined);
  assertThrows(() => targetOf({}, undefined, { isDestructive: true }), NoClusterError);
  const KUBECONFIG = cluster.at("kubeconfig");
  using _file = withVariables({ KUBECONFIG });
  const defaults = { prefersPod: true, isDestructive: true };
  assertEquals(targetOf({}).kubeconfig, KUBECONFIG);
  assertEquals(targetOf({}, undefined, defaults).kubeconfig, undefined);
  assertEquals(targetOf({ context: "test" }, undefined, defaults).kubeconfig, KUBECONFIG);
});

Deno.test("fleet: an API server that cannot be reached gets no advice on RBAC", async () => {
  await using cluster = await StubCluster.start();
  const path = cluster.at("kubeconfig");
  const closed = `127.0.0.1:${freePorts(1)[0]}`;
  Deno.writeTextFileSync(
    path,
    Deno.readTextFileSync(path).replace(new URL(cluster.url).host, closed),
  );
  const { code, stderr } = await run({}, "fleet", "--kubeconfig", path);
  assertStringIncludes(stderr, "connection refused");
  assertEquals([code, stderr.includes("Leases")], [1, false]);
});
