// timing: none
/** Tests pulling from another Pinnace and from istiod, which also serves MCP over xDS. */
import { assert, assertEquals } from "@std/assert";
import { readConfig, valuesOf } from "./behind_istiod/proxy_config.ts";
import { interopTest } from "./lib/binaries.ts";
import { fakeNacos } from "./lib/fake_nacos.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { SERVICE_ENTRIES, simple } from "./lib/services.ts";
import { Sink } from "./lib/sink.ts";

const PEERS = ["istiod", "mcp-sink-client"];

/** Returns a config with one local service that pulls from these addresses. */
function puller(...from: string[]) {
  return {
    instance: "downstream",
    services: [simple("own")],
    include: from.map((address) => `xds://${address}`),
  };
}

/** Returns the status of the only source. */
async function source(pinnace: Pinnace) {
  const { sources } = await pinnace.status() as {
    sources: { name: string; state: string; via: string }[];
  };
  return sources[0];
}

interopTest(
  "pull: follows istiod's resources and keeps them while istiod is down",
  PEERS,
  async () => {
    await using upstream = await Pinnace.start({ instance: "upstream", services: [simple("a")] });
    await using sink = await pulledThrough(upstream);
    const { istiod, downstream, held } = sink;
    await held.holds(["edge/a", "edge/own"]);

    await upstream.write({
      instance: "upstream",
      services: [simple("a", "10.1.0.9"), simple("b")],
    });
    await held.holds(["edge/a", "edge/b", "edge/own"]);
    await upstream.write({ instance: "upstream", services: [simple("b")] });
    await held.holds(["edge/b", "edge/own"]);

    await istiod.process[Symbol.asyncDispose]();
    await downstream.process.expect(
      "the source is stale",
      async () => (await source(downstream))?.state === "stale",
    );
    await downstream.kill();
    await downstream.run();
    await using later = Sink.dialling(downstream.address);
    await later.holds(["edge/b", "edge/own"]);
    assertEquals((await source(downstream))?.via, "pull");
  },
);

interopTest("pull: Nacos's names reach istiod over two hops and a restart", PEERS, async () => {
  const services = [
    { name: "public/orders.DEFAULT-GROUP.public", host: "orders.DEFAULT-GROUP.public.nacos" },
    { name: 'Dev_1/providers:a.B: "订单"', host: "b.nacos", labels: { methods: "a,b" } },
  ];
  await using first = await Pinnace.prepare({ services: [] });
  {
    await using nacos = await fakeNacos(services);
    await first.write({ services: [], include: [nacos.url] });
    await first.run();
    await using sink = Sink.dialling(first.address);
    await sink.holds(services.map(({ name }) => name).sort());
    await first.stop();
  }
  await first.run();
  await using second = await Pinnace.start(puller(first.address));
  await using istiod = await Istiod.start(second.address);
  await istiod.process.expect("a sidecar gets the endpoints", async () => {
    const sidecar = { type: "sidecar", namespace: "shop", labels: {} } as const;
    const config = await readConfig(istiod, sidecar, "cluster.local");
    return services.every(({ host }) =>
      valuesOf(config.get(`ClusterLoadAssignment outbound|8080||${host}`), "portValue").length === 1
    );
  });
});

/** Starts the chain `upstream` → istiod → a pulling Pinnace → Istio's MCP sink. */
async function pulledThrough(upstream: Pinnace) {
  // By default, istiod serves its config only to another istiod with a mesh certificate.
  const istiod = await Istiod.start(
    upstream.address,
    {},
    { ENABLE_XDS_API_GENERATOR_AUTH: "false" },
  );
  const downstream = await Pinnace.start(puller(istiod.xds));
  const held = Sink.dialling(downstream.address);
  return {
    istiod,
    downstream,
    held,
    async [Symbol.asyncDispose]() {
      await held[Symbol.asyncDispose]();
      await downstream[Symbol.asyncDispose]();
      await istiod[Symbol.asyncDispose]();
    },
  };
}

interopTest(
  "pull: follows another Pinnace incrementally until it is removed from include",
  ["mcp-sink-client"],
  async () => {
    const services = (...names: string[]) => ({
      instance: "upstream",
      services: names.map((name) => simple(name)),
    });
    await using upstream = await Pinnace.start(services("a", "b"));
    await using downstream = await Pinnace.start(puller(upstream.address));
    await using sink = Sink.dialling(downstream.address, { incremental: true });
    const first = await sink.holds(["edge/a", "edge/b", "edge/own"]);
    await upstream.kill();
    await upstream.write(services("a", "c"));
    await upstream.run();
    const second = await sink.holds(["edge/a", "edge/c", "edge/own"]);
    assertEquals(second["edge/a"], first["edge/a"], "an unchanged resource keeps its version");
    const difference = sink.changes(SERVICE_ENTRIES).at(-1);
    assert(difference!.incremental);
    assertEquals(difference!.resources.map(({ name }) => name), ["edge/c"]);
    await downstream.write({ ...puller(), services: [simple("own")] });
    await sink.holds(["edge/own"]);
  },
);
