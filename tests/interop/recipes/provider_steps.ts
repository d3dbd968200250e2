/**
 * Follows "Call a provider" and the recipes for a provider's databases and brokers at an invited
 * site, and calls each provider through istiod's sidecar.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { StreamUpstream } from "../lib/upstreams.ts";
import { until } from "../lib/wait.ts";
import { Caller, prepareCalls } from "../providers/caller.ts";
import { Provider } from "../providers/provider.ts";
import { change, databaseRecipe, Machine, VENDOR_HOSTS } from "./machine.ts";

const TITLE = "Call a provider";

const API = "api.vendor.example";
const PLATFORM = "reports.paas.example";
const REDIS = "redis.vendor.example";

/** The proxy must pass these connections on untouched, and to the very server that is named. */
const PLAIN_SERVERS = [
  ["mysql.vendor.example", 3306],
  ["kafka-1.vendor.example", 9092],
  ["kafka-2.vendor.example", 9092],
  ["kafka-3.vendor.example", 9092],
] as const;

async function startProviders(machine: Machine, stack: AsyncDisposableStack): Promise<void> {
  const authority = await prepareCalls(machine.folder, [80, 3306, 6379, 9092]);
  for (const site of [API, PLATFORM] as const) {
    stack.use(await Provider.start(authority, { address: VENDOR_HOSTS[site], sites: [site] }));
  }
  const redis = { address: VENDOR_HOSTS[REDIS], port: 6380, sites: [REDIS], isStream: true };
  stack.use(await Provider.start(authority, redis));
  for (const [name, port] of PLAIN_SERVERS) {
    stack.use(new StreamUpstream({ name, hostname: VENDOR_HOSTS[name], port }));
  }
}

/** Each example becomes one file of the site. */
async function publish(machine: Machine): Promise<void> {
  const [grant] = await change(TITLE, "sh");
  await machine.run(grant!);
  await machine.run("mkdir fra/services");
  const examples = [
    ...await change(TITLE, "yaml"),
    ...await databaseRecipe("Call a managed database", "yaml"),
    ...await databaseRecipe("Call a cluster of brokers", "yaml"),
  ];
  for (const [index, text] of examples.entries()) {
    await Deno.writeTextFile(machine.folder.at(`fra/services/${index}.yaml`), text);
  }
  await machine.edit("fra/pinnace.yaml", /^services:/m, "include: [services/]\nservices:");
  await machine.run("pinnace validate fra/pinnace.yaml --strict");
  await machine.run("pinnace status --config fra/pinnace.yaml --wait");
}

async function assertReached(caller: Caller): Promise<true> {
  assertEquals((await caller.get(API)).sni, API);
  const { sni, host } = await caller.get("reports.shop.svc.cluster.local");
  assertEquals([sni, host], [PLATFORM, PLATFORM]);
  assertEquals(await caller.greeting(REDIS, 6379), `${VENDOR_HOSTS[REDIS]} ${REDIS}`);
  for (const [name, port] of PLAIN_SERVERS) assertEquals(await caller.greeting(name, port), name);
  return true;
}

{
  await using machine = await Machine.create();
  await using stack = new AsyncDisposableStack();
  await startProviders(machine, stack);
  await machine.setUp();
  await publish(machine);
  const caller = stack.use(await Caller.withSidecar(stack.use(await machine.startIstiod())));
  await until("every provider answers", () => assertReached(caller));
}
Deno.exit();
