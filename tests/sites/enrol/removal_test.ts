/** `revoke --remove --wait` at a single receiver passes only once the site's objects are gone. */
import { assertMatch } from "@std/assert";
import { InProcess } from "../../app/cli/in_process.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Bench, fails, succeeds } from "../../interop/enrolment/bench.ts";
import { freePorts } from "../../interop/lib/ports.ts";
import { fullTest } from "../../scale.ts";

fullTest("removal: the waits fail while the receiver cannot reach its cluster", async () => {
  await using root = await TempFolder.create();
  const ca = root.at("ca");
  await succeeds("certs", "ca", ca);
  await succeeds("certs", "issue", root.at("hq/tls"), "127.0.0.1", "--server", "--ca", ca);
  const [address, admin, closed] = freePorts(3).map((port) => `127.0.0.1:${port}`);
  const write = (name: string, value: object) =>
    Deno.writeTextFile(root.at(`hq/${name}`), `${JSON.stringify(value)}\n`);
  await write("kubeconfig", {
    "current-context": "test",
    contexts: [{ name: "test", context: { cluster: "one", user: "one", namespace: "shop" } }],
    clusters: [{ name: "one", cluster: { server: `https://${closed}` } }],
    users: [{ name: "one", user: { token: "test" } }],
  });
  const kubernetes = { kubeconfig: "kubeconfig", namespaces: ["shop"], replicated: false };
  const receive = { address, tls: "tls", warmup: "0s", enrol: {} };
  const settings = { admin, listen: [], receive, services: [] };
  await write("pinnace.yaml", { ...settings, sinks: [{ name: "cluster", kubernetes }] });
  const config = ["--config", root.at("hq/pinnace.yaml")];
  const bench = new Bench(root, config);
  await using receiver = new InProcess(config);
  await receiver.expect("it listens", () => /accepting connections from/.test(receiver.stderr));
  await succeeds(...bench.joinArguments(await bench.invite("fra"), "fra"));
  await bench.addService("fra", { name: "pos" });
  await Deno.mkdir(root.at("sites/fra"), { recursive: true });
  await using edge = new InProcess(bench.config("fra"));

  const once = ["--wait", "--timeout", "0s"];
  await edge.expect("the edge names the outage", async () => {
    await fails(/cannot\s+reach\s+its\s+cluster/, "status", ...once, ...bench.config("fra"));
    return true;
  });
  await bench.addService("fra", { name: "till" });
  await root.write("sites/fra/pinnace.yaml", await bench.read("fra/pinnace.yaml"));
  await edge.expect("a further edit arrives, and is not confirmed either", async () => {
    assertMatch(await succeeds("status", ...config), /^shop\/till /m);
    await fails(/has not confirmed/, "fleet", "--files", root.at("sites"), ...once, ...config);
    return true;
  });

  const revoke = ["revoke", "fra", "--remove", "--wait", ...config];
  await succeeds("revoke", "fra", "--wait", ...config);
  await fails(/MAY STILL (GET TRAFFIC|BE CONNECTED)/, ...revoke, "--timeout", "3s");

  await write("pinnace.yaml", settings);
  assertMatch(await succeeds(...revoke), /Its objects are deleted/);
});
