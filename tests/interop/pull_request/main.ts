/**
 * The steps of `pull_request_test.ts`, which starts this script in a network namespace of its own.
 *
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { dirname } from "node:path";
import { startSites } from "../cluster_move/world.ts";
import { binary } from "../lib/binaries.ts";
import { helm } from "../lib/chart.ts";
import { blocks, section } from "../lib/guide.ts";
import { Kube } from "../lib/kube.ts";
import { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { Machine } from "../recipes/machine.ts";
import { GitHub } from "./github.ts";

const CRDS = ["ServiceEntry", "WorkloadEntry", "VirtualService", "DestinationRule"];

const orders = (address) =>
  `services: [{ name: orders, ports: [80/HTTP], endpoints: [${address}] }]\n`;

async function printed(title, language = "sh") {
  return blocks(await section("git.md", title), language)[0];
}

/** Creates the chart's read-only account, and returns the kubeconfig that the manual stores. */
async function createCredentials(machine: Machine, kube: Kube): Promise<string> {
  const account = await helm(
    ["template", "pinnace", "--namespace", "pinnace", "--show-only", "templates/preview.yaml"],
    {
      image: { repository: "pinnace" },
      tls: { existingSecret: "receiver-tls" },
      enrol: { enabled: true },
      preview: { enabled: true },
    },
  );
  await kube.kubectl(["apply", "--namespace", "pinnace", "--filename", "-"], account);
  await using _tokens = Process.start({
    name: "kube-controller-manager",
    command: binary("kube-controller-manager"),
    args: [
      `--kubeconfig=${kube.kubeconfig}`,
      "--controllers=serviceaccount-token",
      `--service-account-private-key-file=${
        kube.credentials.serverFlags["service-account-key-file"]
      }`,
      "--leader-elect=false",
      "--secure-port=0",
    ],
  });
  const commands = (await printed("Run the checks on GitHub"))
    .replace("gh secret set PINNACE_KUBECONFIG", "cat > stored");
  // The controller may take longer to start than kubectl waits.
  await until("the Secret has its token", () => machine.run(commands), { deadline: 180_000 });
  return await machine.run("cat stored");
}

async function followPullRequest(machine: Machine, github: GitHub): Promise<void> {
  const others = structuredClone(github.comments);
  const expect = async (failing, comment) => {
    const failures = await github.run("pull_request");
    assertEquals([...failures.keys()], failing, [...failures.values()].join());
    assertEquals(github.comments.slice(0, -1), others);
    assertMatch(github.comments.at(-1).body, comment);
  };
  await machine.folder.write("sites/fra/services/orders.yaml", orders("192.0.2.10"));
  assertEquals([...(await github.run("pull_request", "stranger/shops")).keys()], ["Refuse a fork"]);
  assertEquals(github.comments, others);

  await expect([], /^\*\*Pinnace preview:[^]*^\+ .*orders/m);
  await machine.folder.write("sites/fra/services/orders.yaml", orders("192.0.2.10:x"));
  await expect(["Preview"], /sites\/fra\/services\/orders\.yaml:1:/);
  const { secret } = github;
  github.secret = secret.replace(/token: \S+/, "token: revoked");
  await expect(["Preview"], /it did not run/);
  github.secret = secret;

  await machine.folder.write("sites/fra/services/orders.yaml", orders("192.0.2.10"));
  await machine.run("cp sites/fra/services/orders.yaml new && mv new fra/services/orders.yaml");
  assertEquals(await github.run("push"), new Map());
  await machine.run("kubectl get serviceentry orders --namespace shop");
}

/** Both contexts lead to the one receiver. */
async function followStagingRecipe(machine: Machine): Promise<void> {
  await machine.run(`rm -r sites
    for stage in staging prod; do
      kubectl config set-context $stage --cluster test --user test --namespace pinnace
      mkdir -p sites/$stage/fra
      cp fra/pinnace.yaml sites/$stage/fra
    done`);
  const output = await machine.run(await printed("Run staging and production"));
  assertMatch(output, /: 0 failing[^]*: 0 failing/);
  assertMatch(output, /^fra: would change\n[^]*198\.51\.100\.10/m);
}

async function main(): Promise<void> {
  await using machine = await Machine.create();
  await using kube = await Kube.start({ crds: CRDS, namespaces: ["pinnace", "shop"] });
  await using github = new GitHub(machine);
  await Deno.copyFile(kube.kubeconfig, machine.folder.at("kubeconfig"));
  Object.assign(machine.env, {
    KUBECONFIG: machine.folder.at("kubeconfig"),
    KUBECACHEDIR: machine.folder.at("cache"),
    GH_CONFIG_DIR: machine.folder.at("gh"),
    GH_NO_UPDATE_NOTIFIER: "1",
    GH_TELEMETRY: "false",
    PATH: `${machine.env.PATH.replace(":", `:${dirname(binary("gh"))}:`)}`,
  });
  await startSites(machine, "pinnace", { fra: "" });
  github.secret = await createCredentials(machine, kube);
  await machine.run("mkdir -p sites/fra/services && cp fra/pinnace.yaml sites/fra");
  await followPullRequest(machine, github);
  await followStagingRecipe(machine);
}

addEventListener("unhandledrejection", () => Process.killAll());
await main();
Deno.exit();
