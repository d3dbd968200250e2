/**
 * A site that has joined under the last release gets a second machine, and goes back to that release.
 *
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { parseToken } from "../../../lib/sites/enrol/token.ts";
import { pinnace } from "../../app/cli/command.ts";
import { quickLaunch } from "../../app/daemon/running.ts";
import type { Sites } from "../fixtures/sites.ts";
import type { Instance } from "../kubernetes/instance.ts";
import { ready } from "../kubernetes/replicas.ts";
import { LAST_RELEASE, releaseLaunch } from "../lib/releases.ts";
import { Bench, succeeds } from "./bench.ts";

/** `receiver` runs the last release. `whileUpgraded` gets an unused token for the second machine. */
export async function upgradeAndGoBack(
  sites: Sites,
  receiver: Instance,
  whileUpgraded?: (token: string) => Promise<void>,
): Promise<void> {
  const flags = sites.receiverFlags;
  const bench = new Bench(sites.folder, flags);
  const address = ["--address", `127.0.0.1:${sites.port}`];
  const invite = async (flag: string) =>
    JSON.parse(await succeeds("invite", "bru", flag, "-o", "json", ...address, ...flags)).token;
  const restart = async (launcher) => {
    await receiver.stop();
    receiver.running.launcher = launcher;
    await ready(await receiver.start());
  };
  const logs = (edge: Instance, pattern: RegExp) =>
    edge.expect(
      `it logs ${pattern}`,
      () => edge.running.process.text.some((one) => pattern.test(one)),
    );
  const services = [sites.service("bru", "127.0.77.3:8080")];

  await sites.join("bru");
  const first = await sites.start("bru", services);

  await restart(quickLaunch());
  const token = await receiver.expect("the site's report is known", () => invite("--second"));
  assertEquals(parseToken(token).tunnel, true);
  await succeeds(...bench.joinArguments(token, "bru2"));
  await whileUpgraded?.(await invite("--second"));

  await succeeds("revoke", "bru", "--first", "--wait", ...flags);
  await logs(first, /is revoked.*invite bru --first/);
  const second = await sites.start("bru2", services);
  await succeeds("revoke", "bru", "--first", "--wait", ...flags);
  const { stdout } = await pinnace("fleet", "bru", "-o", "json", ...flags);
  assertEquals(JSON.parse(stdout).isConnected, true);
  await first.stop();
  await second.stop();

  await restart(releaseLaunch(LAST_RELEASE));
  assertMatch(await bench.check("bru"), /is revoked/);
  assertEquals(await bench.check("bru2"), "accepted");

  await restart(quickLaunch());
  await succeeds(...bench.joinArguments(await invite("--first"), "bru3"));
  await succeeds("revoke", "bru", "--second", "--wait", ...flags);
  await restart(releaseLaunch(LAST_RELEASE));
  for (const folder of ["bru", "bru2"]) assertMatch(await bench.check(folder), /is revoked/);
  assertEquals(await bench.check("bru3"), "accepted");
}
