/**
 * Follows the manual's `helm` commands, as printed, on a real API server.
 *
 * @module
 */
import { assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import { dump, load } from "js-yaml";
import { dirname } from "node:path";
import { isMapping } from "../../../lib/base/util/is_mapping.ts";
import { documentedValues, helmCommands } from "../../helm_manual.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { succeeds } from "../enrolment/bench.ts";
import { binary } from "../lib/binaries.ts";
import { inCheckout, type Values } from "../lib/chart.ts";
import { blocks, section } from "../lib/guide.ts";
import { step } from "../lib/installs.ts";
import type { Kube } from "../lib/kube.ts";
import { installPinnace } from "../lib/terminals.ts";

const FILE = "receiver.yaml";

/** Installs or replaces the release `pinnace` in the namespace `pinnace`. */
export async function followHelmManual(kube: Kube): Promise<void> {
  await using folder = await TempFolder.create();
  const run = (line: string) => inCheckout(folder, line, { KUBECONFIG: kube.kubeconfig });
  const read = async () => load(await Deno.readTextFile(folder.at(FILE))) as Values;
  await succeeds("certs", "ca", folder.at("ca"));
  await succeeds(
    ...["init", "cluster", "--host", "rx.example.org", "--namespace", "till"],
    ...["--image", "me/pinnace", "--ca", folder.at("ca"), "--dir", folder.path],
    ...["--kubeconfig", kube.kubeconfig],
  );
  const [copyValues] = helmCommands("get");
  const [printed] = helmCommands("upgrade");
  // No controller runs the pods, so they never become ready.
  const apply = `${printed} --wait=hookOnly`;

  const additions = documentedValues();
  const values = additions.reduce(withKeys, await read());
  await folder.write(FILE, dump(values));
  await run(apply);
  await run(`${apply} --reuse-values --set replicas=3`);
  const before = await run("helm get manifest pinnace --namespace pinnace");
  for (const setting of [/replicas: 3/, /kind: PeerAuthentication/, /metadata.name: shop/]) {
    assertMatch(before, setting);
  }

  await run(copyValues!);
  await run(apply);
  assertEquals(await run("helm get manifest pinnace --namespace pinnace"), before);
  assertEquals(await read(), { ...values, replicas: 3 });

  const shell = await workstation(kube, folder);
  await renewCertificate(shell, folder);
  await grantAndRevoke(shell);
}

type Shell = (lines: string) => Promise<string>;

/** Returns a shell in the folder in which `init cluster` has run. */
async function workstation(kube: Kube, folder: TempFolder): Promise<Shell> {
  const PATH = `${dirname(binary("kubectl"))}:${await installPinnace(folder.at("bin"))}`;
  const variables = [`PATH=${PATH}`, `KUBECONFIG=${kube.kubeconfig}`];
  return (lines) => step(folder.path, "env", [...variables, "sh", "-ec", lines]);
}

async function securityCommands(title: string): Promise<string[]> {
  return blocks(await section("security.md", title), "sh");
}

async function renewCertificate(run: Shell, folder: TempFolder): Promise<void> {
  const [, commands] = await securityCommands("Renew certificates");
  const read = () => Deno.readTextFile(folder.at("receiver-tls/tls.crt"));
  const before = await read();
  await run(commands!);
  const secret = JSON.parse(await run("kubectl -n pinnace get secret receiver-tls -o json"));
  assertNotEquals(await read(), before);
  assertEquals(atob(secret.data["tls.crt"]), await read());
}

async function grantAndRevoke(run: Shell): Promise<void> {
  const [grant, narrow, replace] = await securityCommands("Let a site declare more");
  const [revoke] = await securityCommands("Cut off a stolen edge");
  const context = (await run("kubectl config current-context")).trim();
  const fillIn = (command: string) =>
    command.replace("CONTEXT", context).replace(/--namespace \w+/, "--namespace till");
  await run("pinnace invite fra --namespace till");
  await run(fillIn(grant!));
  assertMatch(await run(narrow!), /orders\.example\.org/);
  await run(fillIn(replace!));
  assertNotMatch(await run("pinnace sites list"), /orders\.example\.org/);
  await run(fillIn(revoke!));
  assertMatch(await run("pinnace sites list"), /fra: revoked/);
}

/** Adds to the mappings and lists that exist, as the manual tells its reader to. */
function withKeys(values: Values, added: Values): Values {
  const merged = Object.entries(added).map(([key, value]) => {
    const before = values[key];
    if (Array.isArray(before) && Array.isArray(value)) return [key, [...before, ...value]];
    return [key, isMapping(before) && isMapping(value) ? withKeys(before, value) : value];
  });
  return { ...values, ...Object.fromEntries(merged) };
}
