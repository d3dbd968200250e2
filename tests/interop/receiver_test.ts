// timing: none
/**
 * Tests edges that dial a receiver, which serves their combined resources to an unmodified istiod.
 */
import { assert, assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { edge, receiving, startEdge } from "./lib/edges.ts";
import { Istiod, type IstioObject } from "./lib/istiod.ts";
import { FirewalledNetwork } from "./lib/netns.ts";
import { Pinnace, type ServiceConfig } from "./lib/pinnace.ts";
import { namesOf, simple } from "./lib/services.ts";

/** Waits until istiod has exactly these objects, and returns them. */
function holds(
  istiod: Istiod,
  names: readonly string[],
): Promise<ReadonlyMap<string, IstioObject>> {
  const wanted = [...names].sort();
  return istiod.process.expect(`istiod has exactly ${wanted.join(" ")}`, async () => {
    const objects = await istiod.objects();
    assertEquals([...objects.keys()].sort(), wanted);
    return objects;
  });
}

/** Returns a service whose host includes its namespace. */
function of(namespace: string, name: string, endpoint = "10.1.0.1"): ServiceConfig {
  return { ...simple(name, endpoint), namespace, hosts: [`${name}.${namespace}.example.com`] };
}

function endpointOf(objects: ReadonlyMap<string, IstioObject>, name: string): unknown {
  const { endpoints } = objects.get(name)!.spec as { endpoints: { address: string }[] };
  return endpoints.map(({ address }) => address).join(" ");
}

/** Returns the state of each source by name. */
async function sources(receiver: Pinnace): Promise<Record<string, string>> {
  const { sources } = await receiver.status() as { sources: { name: string; state: string }[] };
  return Object.fromEntries(sources.map(({ name, state }) => [name, state]));
}

interopTest(
  "receiver: serves istiod the union of two edges behind firewalls",
  ["istiod"],
  async () => {
    await using netA = await FirewalledNetwork.open(0);
    await using netB = await FirewalledNetwork.open(1);
    const setup = receiving("0.0.0.0", { insecure: true });
    const port = setup.dialled.split(":")[1];
    await using receiver = await Pinnace.start(setup.config);
    const dialled = { a: `${netA.outside}:${port}`, b: `${netB.outside}:${port}` };
    const both = [of("a", "orders"), of("a", "shared")];
    await using a = await startEdge(edge("edge-a", dialled.a, both), { prefix: netA.prefix });
    // Both edges push a/shared. The first to push it owns the name.
    await receiver.process.expect(
      "edge-a has connected",
      async () => "edge-a" in await sources(receiver),
    );
    const others = [of("b", "billing"), of("a", "shared", "10.9.9.9")];
    await using b = await startEdge(edge("edge-b", dialled.b, others), { prefix: netB.prefix });
    await using istiod = await Istiod.start(receiver.address);
    const first = await holds(istiod, ["a/orders", "a/shared", "b/billing"]);
    assertEquals(endpointOf(first, "a/shared"), "10.1.0.1", "the first source keeps the name");
    const { findings } = await receiver.status() as { findings: { message: string }[] };
    assert(
      findings.some(({ message }) => /edge-a/.test(message) && /edge-b/.test(message)),
      "a finding names both sources",
    );

    // The edges accept no inbound connections, so changes use the connections that they opened.
    await a.write(edge("edge-a", dialled.a, [of("a", "orders", "10.1.0.7"), of("a", "shared")]));
    await istiod.process.expect(
      "the change arrives",
      async () => endpointOf(await istiod.objects(), "a/orders") === "10.1.0.7",
    );
    await b.write(edge("edge-b", dialled.b, [of("b", "billing"), of("b", "ledger")]));
    await holds(istiod, ["a/orders", "a/shared", "b/billing", "b/ledger"]);
    await b.write(edge("edge-b", dialled.b, [of("b", "ledger")]));
    await holds(istiod, ["a/orders", "a/shared", "b/ledger"]);
  },
);

interopTest(
  "receiver: loses nothing when an edge or the receiver restarts",
  ["istiod"],
  async () => {
    const { config, dialled } = receiving();
    await using receiver = await Pinnace.start(config);
    const services = { a: [of("a", "orders"), of("a", "stock")], b: [of("b", "billing")] };
    await using a = await Pinnace.start(edge("edge-a", dialled, services.a));
    await using b = await Pinnace.start(edge("edge-b", dialled, services.b));
    await using istiod = await Istiod.start(receiver.address);
    const all = [...namesOf(services.a), ...namesOf(services.b)];
    await holds(istiod, all);

    await a.kill();
    await receiver.process.expect(
      "edge-a is stale",
      async () => (await sources(receiver))["edge-a"] === "stale",
    );
    await holds(istiod, all);

    // The edge's services change while it is down.
    await a.write(edge("edge-a", dialled, [of("a", "orders"), of("a", "returns")]));
    await a.run();
    await holds(istiod, ["a/orders", "a/returns", "b/billing"]);

    // The receiver crashes while both edges are down. A new istiod still gets their resources.
    await a.stop();
    await b.stop();
    await receiver.kill();
    await receiver.run();
    assertEquals(await sources(receiver), { "edge-a": "stale", "edge-b": "stale" });
    await using fresh = await Istiod.start(receiver.address);
    await holds(fresh, ["a/orders", "a/returns", "b/billing"]);

    const before = (await istiod.objects()).get("b/billing")!.metadata.resourceVersion;
    await b.run();
    await receiver.process.expect(
      "edge-b has reconnected",
      async () => (await sources(receiver))["edge-b"] === "connected",
    );
    await b.write(edge("edge-b", dialled, [of("b", "billing", "10.1.0.9")]));
    await fresh.process.expect(
      "edge-b's change arrives",
      async () => endpointOf(await fresh.objects(), "b/billing") === "10.1.0.9",
    );
    assert((await fresh.objects()).get("b/billing")!.metadata.resourceVersion !== before);
    await holds(fresh, ["a/orders", "a/returns", "b/billing"]);
  },
);

interopTest("receiver: istiod keeps its services during warm-up after a lost store", [
  "istiod",
], async () => {
  const { config, dialled } = receiving("127.0.0.1", { from: ["a", "b"], warmup: "unlimited" });
  const services = (name: string) => Array.from({ length: 15 }, (_, n) => of(name, `s${n}`));
  await using receiver = await Pinnace.start(config);
  await using a = await Pinnace.start(edge("a", dialled, services("a")));
  await using b = await Pinnace.start(edge("b", dialled, services("b")));
  await using istiod = await Istiod.start(receiver.address);
  const all = namesOf([...services("a"), ...services("b")]);
  await holds(istiod, all);

  await Promise.all([a.stop(), b.stop(), receiver.kill()]);
  await Deno.remove(`${receiver.folder}/store`, { recursive: true });
  await receiver.run();
  const peers = async () => (await receiver.status()).peers as { bytesSent: number }[];
  await receiver.process.expect("istiod has reconnected", async () => (await peers()).length > 0, {
    deadline: 70_000,
  });
  await a.run();
  await receiver.process.expect(
    "warm-up is waiting only for b",
    async () => JSON.stringify((await receiver.status()).withheld).includes("waiting for b "),
  );
  assertEquals((await peers()).map(({ bytesSent }) => bytesSent), [0]);
  assertEquals((await istiod.objects()).size, 30);

  await b.write(edge("b", dialled, [...services("b"), of("b", "new")]));
  await b.run();
  await holds(istiod, [...all, "b/new"]);
});
