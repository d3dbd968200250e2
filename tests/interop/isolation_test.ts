/** Runs one table of faults, and a model, on every route, and checks what a real istiod holds. */
import { FAULTS } from "./isolation/faults.ts";
import { runModel } from "./isolation/model.ts";
import { Route, ROUTE_NAMES } from "./isolation/routes.ts";
import { A, runScenarios } from "./kubernetes/scenario.ts";
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { SEED } from "../seed.ts";
import { scaled } from "../scale.ts";
import { Relay } from "../net/dial/relay.ts";

async function runRoute(s, name, index) {
  const route = await Route.start(s, name);
  for (const [title, run] of Object.entries(FAULTS)) {
    try {
      await run(route);
      await route.edge.write({ services: [] });
      await route.settles({});
    } catch (cause) {
      throw new Error(`${title}: ${cause.message}`, { cause });
    }
  }
  await runModel(route, SEED + index, scaled(80, 10));
}

/** The puller restarts while the receiver's own port is out of its reach. */
async function pushAndPull(s) {
  const receiver = await s.receiver("hq", {
    sinks: [],
    receive: { warmup: "0s" },
    services: s.services({ central: A }),
  });
  const relay = s.stack.use(await Relay.start(Number(receiver.running.address.split(":")[1])));
  const include = [`xds://127.0.0.1:${relay.port}`];
  const edge = await s.start({ sinks: [receiver.sink], include, services: s.services({ a: A }) });
  await edge.eventually("the pull", () => edge.published(), ["a", "central"]);
  await edge.stop();
  await relay[Symbol.asyncDispose]();
  await receiver.edit({ services: [] });
  await edge.write({ services: s.services({ b: A }) });
  await edge.start();
  await receiver.eventually("the push", () => receiver.published(), ["b"]);
}

interopTest("isolation", [...KUBE_PEERS, "istiod"], (t) =>
  runScenarios(t, {
    ...Object.fromEntries(
      ROUTE_NAMES.map((name, index) => [`through ${name}`, (s) => runRoute(s, name, index)]),
    ),
    "nothing is pushed back to where it was pulled from": pushAndPull,
  }));
