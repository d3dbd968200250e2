/** Scenarios in which commands and kubectl run the same credential plugins. */
import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { targetOf, withCluster } from "../../../lib/app/cli/cluster/connection.ts";
import { pinnace, spawnPinnace } from "../../app/cli/command.ts";
import { binary } from "../lib/binaries.ts";
import type { Scenario, Scenarios } from "./scenario.ts";

const GROUP = "client.authentication.k8s.io";
const V1 = `${GROUP}/v1`;

/** Records what it is given, and prints the file `reply`. */
const PLUGIN = `#!/bin/sh
printf '%s\\n' "$KUBERNETES_EXEC_INFO" "$GREETING" "$@" > "\${0%/*}/given"
/bin/cat "\${0%/*}/reply"
`;

/** What differs from a working plugin that prints the administrator's token. */
interface Variant {
  readonly exec?: object;
  readonly user?: object;
  readonly cluster?: object;
  readonly reply?: object;
}

/** Returns the path of the kubeconfig. */
async function prepare(s: Scenario, variant: Variant): Promise<string> {
  const exec = { apiVersion: V1, command: "./plugin", interactiveMode: "Never", ...variant.exec };
  const status = { token: s.kube.credentials.token("admin") };
  const reply = { apiVersion: exec.apiVersion, kind: "ExecCredential", status, ...variant.reply };
  await s.folder.write("reply", JSON.stringify(reply));
  await s.folder.write("given", "");
  return await s.kubeconfig({ cluster: { ...variant.cluster }, user: { exec, ...variant.user } });
}

/** Another process writes it, because a script that a fork has open for writing cannot start. */
async function install(s: Scenario): Promise<void> {
  await s.folder.write("plugin.sh", PLUGIN);
  const args = [s.folder.at("plugin.sh"), s.folder.at("plugin")];
  assertEquals((await new Deno.Command("install", { args }).output()).code, 0);
}

async function certificateOf(s: Scenario, user: string): Promise<object> {
  const { cert, key } = await s.kube.credentials.certificate(user);
  return { clientCertificateData: cert, clientKeyData: key };
}

async function variantsOf(s: Scenario): Promise<Record<"working" | "failing", Variant[]>> {
  const token = s.kube.credentials.token("admin");
  const env = [{ name: "GREETING", value: "a b" }, { name: "KUBERNETES_EXEC_INFO", value: "x" }];
  const extensions = [{ name: `${GROUP}/exec`, extension: { audience: ["a"] } }];
  const otherPath = [{ name: "PATH", value: "/nowhere" }];
  return {
    working: [
      { exec: { env, args: ["$HOME; *", ""], provideClusterInfo: true } },
      { exec: { provideClusterInfo: true }, cluster: { extensions, "disable-compression": true } },
      {
        exec: { apiVersion: `${GROUP}/v1beta1`, interactiveMode: undefined, env: null, args: null },
      },
      { exec: { command: "sh", args: [s.folder.at("plugin")], env: otherPath } },
      { user: { token } },
      { reply: { status: await certificateOf(s, s.name) } },
      { reply: { kind: undefined } },
    ],
    failing: [
      { exec: { apiVersion: `${GROUP}/v1alpha1` } },
      { exec: { interactiveMode: undefined } },
      { exec: { interactiveMode: "Always" } },
      { exec: { command: "plugin" } },
      { reply: { apiVersion: `${GROUP}/v1beta1` } },
      { reply: { status: undefined } },
      { reply: { status: { token, clientKeyData: "key" } } },
      { reply: { status: { token, expirationTimestamp: "2999-01-01" } } },
      { reply: { status: { token: "wrong" } } },
    ],
  };
}

export const CREDENTIAL_PLUGINS: Scenarios = {
  async "a credential plugin gets the same input as from kubectl, with the same outcome"(s) {
    await install(s);
    const { working, failing } = await variantsOf(s);
    for (const variant of [...working, ...failing]) {
      const what = JSON.stringify(variant);
      const theirs = ["--kubeconfig", await prepare(s, variant), "get", "--raw=/api"];
      const kubectl = await new Deno.Command(binary("kubectl"), {
        args: theirs,
        env: { KUBERC: "off" },
      }).output();
      assertEquals(kubectl.success, working.includes(variant), what);
      const given = await Deno.readTextFile(s.folder.at("given"));
      // One runs as a process, to have the permissions of a release.
      const run = variant === working[0] ? spawnPinnace : pinnace;
      const flags = ["--kubeconfig", await prepare(s, variant), "--namespace", s.name];
      const { code, stderr } = await run("cluster", "list", ...flags);
      assertEquals(code, kubectl.code, `${what}: ${stderr}`);
      assertEquals(await Deno.readTextFile(s.folder.at("given")), given, what);
    }
  },

  async "a credential plugin runs from a kubeconfig in UTF-16, as with kubectl"(s) {
    await install(s);
    const path = await prepare(s, {});
    await Deno.writeFile(path, Buffer.from(`\ufeff${await Deno.readTextFile(path)}`, "utf16le"));
    const flags = ["--kubeconfig", path, "--namespace", s.name];
    const args = [...flags, "get", "--raw=/api"];
    const kubectl = new Deno.Command(binary("kubectl"), { args, env: { KUBERC: "off" } });
    assertEquals((await kubectl.output()).code, 0);
    const { code, stderr } = await pinnace("cluster", "list", ...flags);
    assertEquals(code, 0, stderr);
  },

  async "a credential plugin's next certificate replaces the open connections"(s) {
    await install(s);
    const issue = async (user: string): Promise<string> => {
      const status = {
        ...await certificateOf(s, user),
        expirationTimestamp: "2001-01-01T00:00:00Z",
      };
      return await prepare(s, { reply: { status } });
    };
    const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    type Review = { status: { userInfo: { username: string } } };
    await withCluster(
      targetOf({ kubeconfig: await issue("first") }),
      async ({ resources, signal }) => {
        for (const user of ["second", "third"]) {
          await issue(user);
          const review = await resources.client.call<Review>(
            { method: "POST", path, body: {} },
            signal,
          );
          assertEquals(review.status.userInfo.username, user);
        }
      },
    );
  },
};
