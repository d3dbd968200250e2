/**
 * A single receiver that runs as a service is backed up, restored and renewed as the guide says.
 *
 * @module
 */
import { assertEquals, assertStringIncludes } from "@std/assert";

import { blocks, section } from "../lib/guide.ts";
import { singleReceiverCommand } from "../lib/set_ups.ts";
import { until } from "../lib/wait.ts";
import type { Machine } from "../requests/machine.ts";
import { PATIENTLY } from "../requests/node.ts";

const CHECK = "pinnace check fra/pinnace.yaml";
const VARIABLES = "/etc/pinnace/environment";

export async function restoreReceiver(machine: Machine): Promise<void> {
  const recipe = await section("single-receiver.md", "Back up and restore");
  const [_backUpFolder, restoreAll, unpackParts, backUp, restoreService] = blocks(recipe, "sh");
  const [unpackAll] = restoreAll!.split("\n");
  await machine.shell("pinnace init receiver --host 127.0.0.1");
  await machine.shell("pinnace service install --config receiver/pinnace.yaml");
  await machine.shell(`echo REGION=eu >> ${VARIABLES}`);
  const invitation = await machine.shell("pinnace invite fra --namespace shop --output json");
  await machine.shell(`pinnace join ${JSON.parse(invitation).token} --dir fra`);
  assertStringIncludes(await machine.shell(CHECK), "passed");
  // The recipe says to run `tar` again if the receiver saves a file meanwhile.
  await until("tar has read unchanged files", () => machine.shell(backUp!).then(() => true));
  assertEquals((await machine.shell("stat --format %a receiver.tgz")).trim(), "600");

  for (const unpack of [unpackAll, unpackParts]) {
    await machine.shell("pinnace service uninstall");
    await machine.shell("rm -r receiver /etc/pinnace /var/lib/pinnace");
    await machine.shell(unpack!);
    await machine.shell(restoreService!);
    assertStringIncludes(await machine.shell(CHECK), "passed");
    assertStringIncludes(await machine.shell(`cat ${VARIABLES}`), "REGION=eu");
  }
  await renewCertificate(machine);
}

async function renewCertificate(machine: Machine): Promise<void> {
  const renew = singleReceiverCommand("pinnace certs renew");
  const served = () =>
    machine.shell("openssl s_client -connect 127.0.0.1:9901 < /dev/null | openssl x509");
  const before = await served();
  await machine.shell(`sudo ${renew.replace("receiver", "/etc/pinnace")}`);
  const isRenewed = async () => await served() !== before;
  await until("the service has the new certificate", isRenewed, PATIENTLY);
  assertStringIncludes(await machine.shell(CHECK), "passed");
}
