/**
 * Follows the recipes for a site and its receiver, and calls the services through istiod's sidecar.
 * `kubernetes/site_records.ts` runs the backup of replicas.
 *
 * @module
 */
import { assert, assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import { Envoy } from "../lib/envoy.ts";
import { Load, respondingUpstreams, sendMany, sum } from "../lib/load.ts";
import type { Process } from "../lib/process.ts";
import { callStream, HttpUpstream, linesOf, StreamUpstream } from "../lib/upstreams.ts";
import { until } from "../lib/wait.ts";
import { change, Machine, recipe, tokenIn } from "./machine.ts";

/** istiod gives such a sidecar listeners on 127.0.0.1, so it needs no redirection. */
const SIDECAR = {
  id: "sidecar~10.9.9.9~web-1.shop~shop.svc.cluster.local",
  metadata: { NAMESPACE: "shop", ISTIO_VERSION: "1.31.0", INTERCEPTION_MODE: "NONE" },
};

const WAIT = "pinnace status --config fra/pinnace.yaml --wait";

await using machine = await Machine.create();
await using stack = new AsyncDisposableStack();
let { receiver, edge } = await machine.setUp();

const istiod = stack.use(await machine.startIstiod());
stack.use(await Envoy.start({ ads: istiod.xds, delta: true, ...SIDECAR }));

function backend(name: string, lastByte: number, port = 8080): HttpUpstream {
  return stack.use(new HttpUpstream({ name, hostname: `192.0.2.${lastByte}`, port }));
}

function target(service: string) {
  return { url: "http://127.0.0.1:80/", host: `${service}.shop.svc.cluster.local` };
}

async function assertAnswers(service: string, backends: string): Promise<void> {
  await until(`${backends} answer for ${service}`, async () => {
    assertEquals(await respondingUpstreams(target(service)), backends);
    return true;
  });
}

function setServices(yaml: string): Promise<void> {
  return machine.edit("fra/pinnace.yaml", /^services:.*/ms, yaml);
}

async function stop(server: Process): Promise<void> {
  server.signal("SIGINT");
  assertEquals((await server.end()).code, 0);
}

async function releaseWithSplit(): Promise<void> {
  const title = "Release a version with `split`";
  const [first, canary, last] = await change(title, "yaml");
  const [wait] = await change(title, "sh");
  const blue = new HttpUpstream({ name: "blue", hostname: "192.0.2.10", port: 8080 });
  backend("green", 11);
  await setServices(first!);
  await assertAnswers("orders", "blue");

  await using load = new Load(target("orders"), { rate: 50 });
  await setServices(canary!);
  await machine.run(wait!);
  await assertAnswers("orders", "blue green");
  const { answers } = await sendMany(target("orders"), 500);
  const share = answers.get("green")! / sum(answers);
  assert(share > 0.03 && share < 0.2, `green has ${share} of the requests`);

  await setServices(last!);
  await machine.run(wait!);
  await blue.end();
  assertEquals(await respondingUpstreams(target("orders")), "green");
  assertEquals(Object.fromEntries((await load.stop()).failures), {});
}

async function publishDatabase(): Promise<void> {
  const [services] = await change("Publish a database", "yaml");
  const [validate] = await change("Publish a database", "sh");
  stack.use(new StreamUpstream({ name: "primary", hostname: "192.0.2.20", port: 5432 }));
  stack.use(new StreamUpstream({ name: "promoted", hostname: "192.0.2.21", port: 5432 }));
  const reaches = (name: string) =>
    until(`${name} answers`, async () => await callStream({ at: "127.0.0.1:5432" }) === name);
  await machine.edit("fra/pinnace.yaml", /$/, services!.replace("services:\n", ""));
  await machine.run(validate!);
  await reaches("primary");

  using open = await Deno.connect({ hostname: "127.0.0.1", port: 5432 });
  const lines = linesOf(open);
  assertEquals((await lines.next()).value, "primary");
  await machine.edit("fra/pinnace.yaml", /192\.0\.2\.20/, "192.0.2.21");
  await reaches("promoted");
  await open.write(new TextEncoder().encode("still open\n"));
  assertEquals((await lines.next()).value, "still open");

  await machine.run("sed 's/addresses: auto, //' fra/pinnace.yaml > fra/captures.yaml");
  const { code, output } = await machine.attempt(
    validate!.replace("pinnace.yaml", "captures.yaml"),
  );
  assertEquals(code, 1, output);
  assertStringIncludes(output, "5432");
}

async function takeInventories(): Promise<void> {
  const title = "Take services from an inventory";
  const [include] = await recipe(title, "yaml");
  const files = { ini: "hosts.ini", csv: "machines.csv", json: "file_sd.json" };
  for (const [language, name] of Object.entries(files)) {
    const [content] = await recipe(title, language);
    await Deno.writeTextFile(machine.folder.at(`fra/${name}`), content!);
  }
  for (const lastByte of [30, 31, 40, 41, 50]) backend(String(lastByte), lastByte);
  backend("51", 51, 8081);
  await machine.run("mkdir fra/services");
  await machine.edit("fra/pinnace.yaml", /^services:/m, `${include}services:`);
  const commands = await recipe(title, "sh");
  for (const command of commands) await machine.run(`cd fra\n${command}`);
  await assertAnswers("web", "30 31");
  await assertAnswers("cart", "40 41");
  await assertAnswers("search", "50 51");

  // A conversion whose input is missing replaces nothing.
  const converted = await machine.run("cat fra/services/*");
  await machine.run(`cd fra\nrm ${Object.values(files).join(" ")}`);
  for (const command of commands) {
    assertNotEquals((await machine.attempt(`cd fra\n${command}`)).code, 0, command);
  }
  assertEquals(await machine.run("cat fra/services/*"), converted);
}

async function backUpAndRestore(): Promise<void> {
  const [backUp, restore] = await recipe("Back up and restore", "sh");
  await machine.run(WAIT);
  await machine.run(backUp!);
  await stop(receiver);
  await machine.run("rm -r receiver");
  backend("moved", 12);
  await machine.edit("fra/pinnace.yaml", /192\.0\.2\.11/, "192.0.2.12");
  receiver = await machine.serve(restore!);
  await assertAnswers("orders", "moved");
}

async function replaceWithoutBackup(): Promise<void> {
  const title = "Replace a receiver that has no backup";
  const [create, join] = await recipe(title, "sh");
  const [settings] = await recipe(title, "yaml");
  await using load = new Load(target("cart"), { rate: 50 });
  await stop(receiver);
  await machine.run("rm -r receiver");
  const token = tokenIn(await machine.run(create!));
  const indented = settings!.replace(/^(?=.)/gm, "  ");
  await machine.edit("receiver/pinnace.yaml", /^receive:\n/m, `$&${indented}`);
  receiver = await machine.serve("pinnace --config receiver/pinnace.yaml");
  await until("istiod is connected to the empty receiver", async () => {
    const { output } = await machine.attempt("pinnace status --config receiver/pinnace.yaml");
    return output.includes("warming up") && output.includes("istiod-1");
  });

  await machine.run(join!.replace("TOKEN", token));
  await machine.edit("fra/pinnace.yaml", /192\.0\.2\.12/, "192.0.2.11");
  await assertAnswers("orders", "green");
  await machine.edit("fra/pinnace.yaml", /192\.0\.2\.11/, "192.0.2.12");
  await assertAnswers("orders", "moved");
  assertEquals(Object.fromEntries((await load.stop()).failures), {});
}

async function sendToTwoClusters(): Promise<void> {
  const title = "Send one site to two clusters";
  const [join] = await recipe(title, "sh");
  const [sink] = await recipe(title, "yaml");
  // Both receivers run on this machine, so each needs an address of its own.
  await stop(receiver);
  await machine.edit("receiver/pinnace.yaml", /:9901/, "192.0.2.1:9901");
  receiver = await machine.serve("pinnace --config receiver/pinnace.yaml");
  await machine.run("mkdir second\ncd second\npinnace init receiver --host standby.example.org");
  const config = "second/receiver/pinnace.yaml";
  await machine.edit(config, /^admin: .*/m, "admin: 127.0.0.1:16014");
  await machine.edit(config, /^listen:.*?\n\n/ms, "listen: 127.0.0.1:16010\n");
  await machine.edit(config, /:9901/, "192.0.2.3:9901");
  const token = tokenIn(
    await machine.run(`pinnace invite fra --namespace shop --config ${config}`),
  );
  await machine.serve(`pinnace --config ${config}`);

  await machine.run(join!.replace("TOKEN", token));
  await machine.edit("fra/pinnace.yaml", /^sinks:.*\n/m, `$&  ${sink}`);
  const isServed = async () =>
    (await machine.run("pinnace probe 127.0.0.1:16010")).includes("orders");
  await until("the second cluster has the services", isServed);

  await machine.run(`pinnace revoke fra --remove --wait --config ${config}`);
  await until("the second cluster has lost them", async () => !await isServed());
  await machine.edit("fra/pinnace.yaml", /192\.0\.2\.12/, "192.0.2.11");
  await assertAnswers("orders", "green");
}

async function renameAndRetire(): Promise<void> {
  const [invite, join] = await recipe("Rename a site", "sh");
  const [retire] = await recipe("Retire a site", "sh");
  const token = tokenIn(await machine.run(invite!));
  await stop(edge);
  const [enrol, start] = join!.replace("TOKEN", token).split("\n");
  await machine.run(enrol!);
  const old = await Deno.readTextFile(machine.folder.at("fra/pinnace.yaml"));
  const services = /^services:.*/ms.exec(old)![0].replace("192.0.2.11", "192.0.2.12");
  await machine.edit("ber/pinnace.yaml", /^services:.*/ms, services);
  edge = await machine.serve(start!);
  await assertAnswers("orders", "green");
  await machine.run(retire!);
  await assertAnswers("orders", "moved");

  await machine.run(retire!.replace("fra", "ber"));
  await until("istiod has no service", async () => (await istiod.allObjects()).length === 0);
  const { output } = await machine.attempt("pinnace fleet --config receiver/pinnace.yaml");
  assertEquals(output.match(/^(fra|ber) .*\brevoked\b/gm)?.length, 2, output);
}

await releaseWithSplit();
await publishDatabase();
await takeInventories();
await backUpAndRestore();
await replaceWithoutBackup();
await sendToTwoClusters();
await renameAndRetire();
