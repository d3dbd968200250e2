/**
 * Upgrades the set-up that the argument names, while a pod calls every service and keeps a
 * connection to each TCP port. The edge's upgrade comes with an edit. `upgrade_test.ts` starts this
 * script in a network namespace of its own.
 *
 * @module
 */
import { assertEquals, assertNotEquals } from "@std/assert";
import { until } from "../lib/wait.ts";
import { Caller, prepareCalls } from "../providers/caller.ts";
import { fileOf, hostOf } from "../providers/mesh.ts";
import { eventually } from "../providers/scenario.ts";
import { SteadyCalls } from "../providers/steady_calls.ts";
import { Machine } from "../recipes/machine.ts";
import { AFTER_EDIT, assertEditArrived, BEFORE_EDIT, KEPT_TARGETS } from "./edited_file.ts";
import { startBackends, type Target } from "./guide_files.ts";
import { EDGE_FILE, SET_UPS, type SetUpName } from "./set_ups.ts";

const PORTS = [80, 443, 3306, 5432, 6379, 9092];

/** A listener that changes then cuts its connections after a second, and not after 45. */
const DRAIN_FLAGS = ["--drain-time-s", "1", "--drain-strategy", "immediate"];

/** `cached` is an earlier answer of DNS. */
async function call(caller: Caller, target: Target, cached?: string): Promise<void> {
  const { host, port, isStream } = target;
  if (isStream) assertNotEquals(await caller.greeting(host, port, cached), "", host);
  else await caller.get(host, "/", { port, cached });
}

/** Adds a service, and waits until the pod reaches it. Every earlier change has then arrived. */
async function addMarker(machine: Machine, caller: Caller, name: string): Promise<void> {
  const service = { name, ports: ["80:8080/HTTP"], endpoints: ["192.0.2.10"] };
  await machine.folder.write(`fra/services/${name}.yaml`, fileOf([service]));
  await eventually(`${name} answers`, () => caller.get(hostOf(name)));
}

async function upgrade(setUp: SetUpName): Promise<void> {
  await using machine = await Machine.create();
  await using stack = new AsyncDisposableStack();
  const guide = await startBackends(stack, await prepareCalls(machine.folder, PORTS));
  const targets = [...guide.targets, ...KEPT_TARGETS];
  await machine.run("mkdir services");
  for (const [at, text] of guide.texts.entries()) {
    await machine.folder.write(`services/${at}.yaml`, text);
  }
  await machine.folder.write("services/edited.yaml", BEFORE_EDIT);
  const { istiod, upgrades } = await SET_UPS[setUp](machine, stack);
  const caller = stack.use(await Caller.withSidecar(istiod, DRAIN_FLAGS));
  const settle = async (marker: string): Promise<void> => {
    await addMarker(machine, caller, marker);
    await until("no listener is draining", async () => !await caller.isDraining());
  };
  await machine.run(`pinnace status --config ${EDGE_FILE} --wait`);
  await settle("before");
  for (const target of targets) {
    await eventually(`${target.host} answers`, () => call(caller, target));
  }

  const cached = new Map(targets.map(({ host }) => [host, caller.virtualIp(host)]));
  const pod = stack.use(
    new SteadyCalls(() =>
      Promise.all(
        targets.flatMap((one) => [call(caller, one), call(caller, one, cached.get(one.host))]),
      )
    ),
  );
  const streams = targets.filter(({ isStream }) => isStream);
  const connections = await Promise.all(streams.map(({ host, port }) => caller.hold(host, port)));
  const edit = async () => void await machine.folder.write("fra/services/edited.yaml", AFTER_EDIT);
  for (const [at, upgradeOne] of upgrades.entries()) {
    await upgradeOne(at === upgrades.length - 1 ? edit : undefined);
    await settle(`after-${at}`);
    await pod.succeed(5);
  }
  await machine.run(`pinnace status --config ${EDGE_FILE} --wait`);
  await assertEditArrived(caller, istiod);
  await settle("last");
  await pod.succeed(5);

  assertEquals(pod.failures, []);
  for (const assertOpen of connections) await assertOpen();
  const hasOwnAddress = (host: string) =>
    caller.virtualIps(host).some((ip) => /^2(?:4[89]|5)/.test(ip));
  assertEquals(guide.targets.filter(({ host, isStream }) => isStream && !hasOwnAddress(host)), []);
  assertNotEquals(caller.virtualIp(hostOf("orders")), undefined, "orders does not resolve");
}

await upgrade(Deno.args[0] as SetUpName);
Deno.exit();
