// timing: light
/** Tests health checks under traffic: through a receiver, istiod and Envoy, and to direct clients. */
import { assert, assertEquals } from "@std/assert";
import { statusSchema } from "../../lib/app/admin/status_schema.ts";
import { binary, interopTest } from "./lib/binaries.ts";
import { edge, receiving } from "./lib/edges.ts";
import { Envoy } from "./lib/envoy.ts";
import { bootstrapFor } from "./lib/envoy_bootstrap.ts";
import { GrpcClient } from "./lib/grpc_client.ts";
import { HOST as GRPC_HOST, orders, Servers, TARGET } from "./lib/grpc_world.ts";
import { Istiod } from "./lib/istiod.ts";
import { Load, respondingUpstreams } from "./lib/load.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { ISTIOD_ENV, MESH, MESH_PEERS, SIDECAR } from "./lib/registry_mesh.ts";
import { HttpUpstream } from "./lib/upstreams.ts";

const HOST = "orders.example.com";
const ADDRESSES = { a: "127.0.0.2", b: "127.0.0.3", c: "127.0.0.4" };

type Name = keyof typeof ADDRESSES;

interopTest("health: a mesh and a direct Envoy follow a backend", MESH_PEERS, async (t) => {
  const [port, offsetPort] = freePorts(2).sort((a, b) => a - b) as [number, number];
  await using stack = new AsyncDisposableStack();
  const start = (name: Name) =>
    stack.use(new HttpUpstream({ name, hostname: ADDRESSES[name], port }));
  const backends = { a: start("a"), b: start("b"), c: start("c") };
  const { config, dialled } = receiving();
  const configOf = (...names: Name[]) =>
    edge("edge", dialled, [{
      name: "orders",
      hosts: [HOST],
      ports: [`${port}/HTTP`],
      endpoints: names.map((name) => ADDRESSES[name]),
      healthCheck: { http: "/healthz", interval: "500ms", healthyAfter: 1 },
    }], { envoy: { portOffset: offsetPort - port } });
  const receiver = stack.use(await Pinnace.start(config));
  const pinnace = stack.use(await Pinnace.start(configOf("a", "b")));
  const istiod = stack.use(await Istiod.start(receiver.address, {}, ISTIOD_ENV, MESH));
  const envoys = [
    stack.use(await Envoy.run(bootstrapFor({ ...SIDECAR, ads: istiod.xds, delta: true }))),
    stack.use(await Envoy.start({ ads: pinnace.address, delta: false })),
  ];
  const targets = [port, offsetPort].map((at) => ({ url: `http://127.0.0.1:${at}/`, host: HOST }));
  const status = async (of = pinnace) => statusSchema.parse(await of.status());
  const envoysHave = async (...names: Name[]) => {
    for (const envoy of envoys) {
      await envoy.process.expect(`the endpoints are ${names}`, async () => {
        const hosts = (await envoy.hosts()).get(`outbound|${port}||${HOST}`) ?? [];
        const addresses = hosts.map(({ address }) => address).sort();
        assertEquals(addresses, names.map((name) => `${ADDRESSES[name]}:${port}`));
        return true;
      });
    }
  };
  const trafficReaches = async (...names: Name[]) => {
    await envoysHave(...names);
    for (const target of targets) {
      await pinnace.process.expect(
        `${target.url} reaches ${names}`,
        async () => await respondingUpstreams(target) === names.join(" "),
      );
    }
  };

  await t.step("a new backend gets no request until it has started", async () => {
    await trafficReaches("a", "b");
    await backends.c[Symbol.asyncDispose]();
    const loads = targets.map((target) => stack.use(new Load(target, { rate: 50 })));
    await pinnace.write(configOf("a", "b", "c"));
    await pinnace.process.expect(
      "the new endpoint has failed two checks",
      async () => (await status()).health!.endpoints.some((one) => one.waiting && one.failures > 1),
    );
    backends.c = start("c");
    await trafficReaches("a", "b", "c");
    await pinnace.write(configOf("a", "b"));
    await trafficReaches("a", "b");
    for (const load of loads) assertEquals(Object.fromEntries((await load.stop()).failures), {});
  });

  await t.step("a killed backend is withdrawn during a pin, and no snapshot is made", async () => {
    await trafficReaches("a", "b");
    const { snapshot, events } = await status();
    assertEquals((await pinnace.snapshots("pin", snapshot!.id)).code, 0);
    await pinnace.write(configOf("a", "b", "c"));
    await backends.b[Symbol.asyncDispose]();
    await trafficReaches("a");
    assertEquals((await status()).events.length, events.length + 1);
  });

  await t.step("it stays out while the edge is killed and restarted under traffic", async () => {
    const loads = targets.map((target) => stack.use(new Load(target, { rate: 50 })));
    const { id } = (await status(receiver)).snapshot!;
    const changes = (await status(receiver)).events[0]!.seq;
    await pinnace.kill();
    await pinnace.run();
    await pinnace.process.expect("the receiver and Envoy have acknowledged", async () => {
      const { peers } = await status();
      return peers.length === 2 &&
        peers.every(({ subscriptions: all }) =>
          all.length > 0 && all.every(({ pending }) => !pending)
        );
    });
    await trafficReaches("a");
    const { snapshot, events } = await status(receiver);
    assertEquals([snapshot!.id, events[0]!.seq], [id, changes]);
    backends.b = start("b");
    await trafficReaches("a", "b");
    for (const load of loads) assertEquals(Object.fromEntries((await load.stop()).failures), {});
  });

  await t.step("the last endpoint stays, with an alert", async () => {
    await backends.c[Symbol.asyncDispose]();
    await backends.a[Symbol.asyncDispose]();
    await envoysHave("b");
    assertEquals((await pinnace.snapshots("unpin")).code, 0);
    await backends.b[Symbol.asyncDispose]();
    await pinnace.process.expect(
      "the service fails open",
      async () => (await status()).alerts.some(({ kind }) => kind === "failingOpen"),
    );
    const served = (await status()).health!.endpoints.filter(({ withdrawn }) => !withdrawn);
    assert(served.some(({ address }) => address === ADDRESSES.b));
    backends.c = start("c");
    await trafficReaches("c");
  });
});

interopTest("health: a gRPC client, a fetch and CSDS lose an endpoint", [
  "grpc-go",
  "grpc-backend",
  "grpcurl",
], async () => {
  await using servers = await Servers.start();
  const healthCheck = { tcp: true, interval: "200ms" };
  const services = [orders([servers.at("a"), servers.at("b")], { healthCheck })];
  await using pinnace = await Pinnace.start({ services });
  await using client = await GrpcClient.start("grpc-go", { server: pinnace.address });
  await client.start(TARGET);
  await client.settlesOn(["a", "b"]);
  const fetchRequest = {
    node: { id: "fetcher", userAgentName: "envoy" },
    resourceNames: [`outbound|443||${GRPC_HOST}`],
  };
  const calls = [
    ["envoy.service.endpoint.v3.EndpointDiscoveryService/FetchEndpoints", fetchRequest],
    ["envoy.service.status.v3.ClientStatusDiscoveryService/FetchClientStatus", {}],
  ] as const;
  const listed = async (...names: ("a" | "b")[]) => {
    for (const [method, request] of calls) {
      await pinnace.process.expect(`${method} lists ${names}`, async () => {
        const args = ["-plaintext", "-d", JSON.stringify(request), pinnace.address, method];
        const { stdout } = await new Deno.Command(binary("grpcurl"), { args }).output();
        const ports = new TextDecoder().decode(stdout).match(/(?<="portValue": )\d+/g);
        assertEquals(new Set(ports), new Set(names.map((name) => `${servers.port(name)}`)));
        return true;
      });
    }
  };
  await listed("a", "b");
  await servers.close("b");
  await listed("a");
  await client.settlesOn(["a"]);
});
