/**
 * Follows docs/changes.md at an invited site, and calls the services through istiod's sidecar.
 *
 * @module
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { FakeNacos } from "../../sources/registries/nacos/fake_server.ts";
import { Consul } from "../lib/consul.ts";
import { Envoy } from "../lib/envoy.ts";
import { respondingUpstreams, sendMany, type Target } from "../lib/load.ts";
import { HttpUpstream } from "../lib/upstreams.ts";
import { until } from "../lib/wait.ts";
import { change, Machine } from "./machine.ts";

/**
 * istiod gives such a sidecar listeners on 127.0.0.1, so it needs no redirection. It needs a label,
 * as every injected pod has, or istiod ignores failover priorities for it.
 */
const SIDECAR = {
  id: "sidecar~10.9.9.9~web-1.shop~shop.svc.cluster.local",
  metadata: {
    LABELS: { app: "web" },
    NAMESPACE: "shop",
    ISTIO_VERSION: "1.31.0",
    INTERCEPTION_MODE: "NONE",
  },
};

const FILE = "fra/pinnace.yaml";
const ORDERS = "orders.shop.svc.cluster.local";
const BILLING = "billing.shop.svc.cluster.local";
const SEARCH = "search.shop.svc.cluster.local";

/** The receiver of a second cluster. */
const STANDBY = `
receive: 127.0.0.1:9902
listen: [127.0.0.1:16010]
admin: 127.0.0.1:16014
services: []
`;

await using machine = await Machine.create();
await using stack = new AsyncDisposableStack();
await machine.setUp();
const istiod = stack.use(await machine.startIstiod());
stack.use(await Envoy.start({ ads: istiod.xds, delta: true, ...SIDECAR }));

/** What `join` wrote, without the services. */
const settings = (await Deno.readTextFile(machine.folder.at(FILE))).replace(/^services:.*/ms, "");

/** Starts the backend at 192.0.2.`lastByte`, which answers with that number. */
function backend(lastByte: number): HttpUpstream {
  return new HttpUpstream({ name: String(lastByte), hostname: `192.0.2.${lastByte}`, port: 8080 });
}

/** Replaces everything in a file that follows the settings. */
function save(yaml: string, file = FILE): Promise<void> {
  return machine.edit(file, /^.*$/s, settings + yaml);
}

function target(host: string): Target {
  return { url: "http://127.0.0.1:80/", host };
}

async function assertAnswers(host: string, backends: string): Promise<void> {
  await until(`${backends} answer for ${host}`, async () => {
    assertEquals(await respondingUpstreams(target(host)), backends);
    return true;
  });
}

async function assertGone(host: string): Promise<void> {
  await until(`${host} is gone`, async () => (await sendMany(target(host), 1)).answers.size === 0);
}

async function addServiceThroughCopy(): Promise<void> {
  const title = "Make an edit, and know that it has arrived";
  const [copy, check, apply] = await change(title, "sh");
  const [shown] = await change(title, "text");
  const [services] = await change("Add or remove a service or a backend", "yaml");
  await using _first = backend(10);
  await using _second = backend(11);
  await using _billing = backend(12);
  await machine.run(copy!);
  await save(services!, "fra/next.yaml");
  // `diff` exits with 1 if there are differences.
  const { output } = await machine.attempt(check!);
  assertStringIncludes(output, "2 services in 1 file: OK");
  assertStringIncludes(output, "passed");
  assertStringIncludes(output, "+ shop/billing ");
  const withoutId = (text: string) => text.replace(/\b[0-9a-f]{16}\b/, "ID");
  assertStringIncludes(withoutId(await machine.run(apply!)), withoutId(shown!));
  await assertAnswers(ORDERS, "10 11");
  await assertAnswers(BILLING, "12");
}

async function limitNamespaces(): Promise<void> {
  const [services] = await change("Offer a service to only some namespaces", "yaml");
  await using _first = backend(10);
  await save(services!.replace('".", ', ""));
  await assertGone(ORDERS);
  await save(services!);
  await assertAnswers(ORDERS, "10");
}

async function drainAndRemove(): Promise<void> {
  const title = "Take a backend out for maintenance";
  const [services] = await change(title, "yaml");
  const [wait] = await change(title, "sh");
  await using first = backend(10);
  await using drained = backend(11);
  await using _billing = backend(12);
  using client = Deno.createHttpClient({ allowHost: true });
  const inFlight: Response[] = [];
  await until("the backend has a request in flight", async () => {
    inFlight.push(await fetch("http://127.0.0.1:80/hold", { client, headers: { host: ORDERS } }));
    return drained.held > 0;
  });
  await save(services!);
  await machine.run(wait!);
  await assertAnswers(ORDERS, "10");
  await assertGone(BILLING);
  first.release();
  drained.release();
  for (const response of inFlight) assertStringIncludes(await response.text(), "done");
}

async function checkHealth(): Promise<void> {
  const title = "Withdraw dead backends with a health check";
  const [services] = await change(title, "yaml");
  const [status] = await change(title, "sh");
  let isHealthy = true;
  await using _first = backend(10);
  // Only its check fails, so the sidecar's retries cannot hide a missing withdrawal.
  await using _second = Deno.serve({ hostname: "192.0.2.11", port: 8080 }, (request) => {
    const fails = !isHealthy && new URL(request.url).pathname === "/healthz";
    return new Response("", { status: fails ? 500 : 200, headers: { "x-who": "11" } });
  });
  await save(services!);
  await assertAnswers(ORDERS, "10 11");
  isHealthy = false;
  await assertAnswers(ORDERS, "10");
  assertMatch(await machine.run(status!), /degraded: 1 of 2 passing.*192\.0\.2\.11.*500/s);
  isHealthy = true;
  await assertAnswers(ORDERS, "10 11");

  isHealthy = false;
  await assertAnswers(ORDERS, "10");
  await save(services!.replace(/healthCheck: .*/, "healthCheck: false"));
  await assertAnswers(ORDERS, "10 11");
}

async function failOver(): Promise<void> {
  const [services] = await change("Fail over to another locality", "yaml");
  const frankfurt = backend(10);
  await using _amsterdam = backend(11);
  await save(services!);
  await assertAnswers(ORDERS, "10");
  await frankfurt.end();
  await assertAnswers(ORDERS, "11");
}

async function useSeveralFiles(): Promise<void> {
  const [include, search] = await change("Keep services in several files", "yaml");
  await using _search = backend(13);
  await machine.run("mkdir fra/services");
  await Deno.writeTextFile(machine.folder.at("fra/services/search.yaml"), search!);
  await save(`${include}services: []\n`);
  await assertAnswers(SEARCH, "13");
  await machine.run("rm fra/services/search.yaml");
  await assertGone(SEARCH);
}

async function sendToOneCluster(): Promise<void> {
  const [rule] = await change("Send a service to only one cluster", "yaml");
  await using _billing = backend(12);
  await machine.run("mkdir standby");
  await Deno.writeTextFile(machine.folder.at("standby/pinnace.yaml"), STANDBY);
  await machine.serve("pinnace --config standby/pinnace.yaml");
  const sinks = 'sinks:\n  - { name: standby, address: "127.0.0.1:9902" }\n';
  await machine.edit(FILE, /^sinks:\n(.*)^services:.*/ms, `${sinks}$1${rule}`);
  await machine.run(`pinnace status --config ${FILE} --wait`);
  const served = await machine.run("pinnace probe 127.0.0.1:16010 -o names");
  assertEquals(served.match(/^ServiceEntry.*/gm), ["ServiceEntry/shop/orders"]);
  await assertAnswers(BILLING, "12");
}

async function followRegistries(): Promise<void> {
  const title = "Take services from Consul or Nacos";
  const [include] = await change(title, "yaml");
  const [check] = await change(title, "sh");
  await using _stock = backend(14);
  await using _cart = backend(15);
  await using consul = await Consul.start({ port: 8500 });
  await consul.register({ service: "stock", id: "stock-1", address: "192.0.2.14", port: 8080 });
  await using nacos = await FakeNacos.start({ port: 8848 });
  nacos.set("cart", ["192.0.2.15"]);
  await save(`${include}services: []\n`);
  const hosts = { "stock.service.consul": "14", "cart.default-group.public.nacos": "15" };
  const preview = await machine.run(check!);
  for (const [host, name] of Object.entries(hosts)) {
    assertStringIncludes(preview, host);
    await assertAnswers(host, name);
  }
}

await addServiceThroughCopy();
await drainAndRemove();
await checkHealth();
await failOver();
await limitNamespaces();
await useSeveralFiles();
await sendToOneCluster();
await followRegistries();
