// timing: none
/** Runs one table of faults, and a model, on every route, and checks what a real istiod holds. */
import { FAULTS } from "./isolation/faults.ts";
import { runModel } from "./isolation/model.ts";
import { Route, ROUTE_NAMES } from "./isolation/routes.ts";
import { A, B, runScenarios } from "./kubernetes/scenario.ts";
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { SEED } from "../seed.ts";
import { scaled, variantsOf } from "../scale.ts";
import { Relay } from "../core/net/dial/relay.ts";

async function runRoute(s, name) {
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
  await runModel(route, SEED + ROUTE_NAMES.indexOf(name), scaled(80, 10));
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

async function failoverToTypo(s) {
  const from = ["one", "two"].map((source) => ({ source, site: "fra", namespaces: [s.name] }));
  const receiver = await s.receiver("hq", { sinks: [], receive: { warmup: "0s", from } });
  const member = (instance, services) => s.start({ instance, sinks: [receiver.sink], services });
  const first = await member("one", s.services({ cam: A, old: A }));
  await first.synced();
  const second = await member("two", [s.service("cam", A, { namespace: "typo" })]);
  await second.behind(/2 objects blocked/);
  await first.stop();
  await receiver.eventually("the failover", () => receiver.published(), ["cam"]);
}

async function editWithoutCanary(s) {
  const receive = { warmup: "0s", from: [{ source: "*", namespaces: [s.name] }] };
  const canary = await s.receiver("canary", { sinks: [], receive });
  const sinks = [{ ...canary.sink, wave: 1 }, { ...await s.sink(), wave: 2 }];
  const push = { rollback: "auto", waves: { hold: "0s" } };
  const edge = await s.start({ sinks, push, services: s.services({ a: A, b: A }) });
  await s.holds({ a: A, b: A });
  await edge.synced(); // the canary too, or it has no removals to block
  const namespace = await s.namespace("other");
  await edge.edit({ services: s.services({ a: A, b: A }, { namespace }) });
  await edge.behind(/4 objects blocked/);
  await canary.stop();
  await edge.edit({ services: [...s.services({ a: B, b: A }, { namespace }), s.service("c")] });
  await s.holds({ a: A, b: A, c: A });
}

interopTest("isolation", [...KUBE_PEERS, "istiod"], (t) =>
  runScenarios(t, {
    ...Object.fromEntries(
      variantsOf("isolation", ROUTE_NAMES).map((
        name,
      ) => [`through ${name}`, (s) => runRoute(s, name)]),
    ),
    "nothing is pushed back to where it was pulled from": pushAndPull,
    "a failover to a member with a refused rename keeps the service": failoverToTypo,
    "an edit of one parked object releases no other": editWithoutCanary,
  }));
