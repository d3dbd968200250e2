// timing: heavy
/** Tests proxyless gRPC clients in four languages, configured with only Pinnace's address. */
import { assertEquals } from "@std/assert";
import { eachClient, HOST, orders, share, TARGET } from "./lib/grpc_world.ts";
import { interopTest } from "./lib/binaries.ts";
import { GRPC_CLIENTS, GrpcBackends, GrpcClient } from "./lib/grpc_client.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { scaled, variantsOf } from "../scale.ts";
import { assertShare } from "./lib/shares.ts";

eachClient(
  "reaches a service by host and alias, with and without the port",
  (servers) => orders([servers.at("a")], { aliases: ["orders", "sales.example.com"] }),
  async ({ client }) => {
    for (const name of [HOST, "orders", "sales.example.com"]) {
      for (const target of [`xds:///${name}`, `xds:///${name}:443`]) {
        const { answers, failures } = await client.call(target, 3);
        assertEquals({ answers, failures }, { answers: { a: 3 }, failures: [] }, target);
      }
    }
  },
);

eachClient(
  "follows endpoint changes without a failed call",
  (servers) => orders([servers.at("a")]),
  async ({ servers, pinnace, client }) => {
    const failures: string[] = [];
    await client.start(TARGET);
    failures.push(...await client.settlesOn(["a"]));
    for (const set of [["a", "b"], ["b"], ["a"], ["a", "b"]] as const) {
      await pinnace.write({ services: [orders(set.map((name) => servers.at(name)))] });
      failures.push(...await client.settlesOn(set));
    }
    failures.push(...(await client.stop()).failures);
    assertEquals(failures, []);
  },
);

eachClient(
  "a draining endpoint gets no new calls and completes those in flight",
  (servers) => orders([servers.at("a"), servers.at("b")]),
  async ({ servers, pinnace, client }) => {
    // Each call outlasts the delivery of the drain.
    await client.start(TARGET, { every: 20, hold: 1000 });
    const failures = [...await client.settlesOn(["a", "b"])];
    await pinnace.write({
      services: [orders([servers.at("a"), servers.at("b", { drain: true })])],
    });
    failures.push(...await client.settlesOn(["a"]));
    await pinnace.write({ services: [orders([servers.at("a"), servers.at("b")])] });
    failures.push(...await client.settlesOn(["a", "b"]));
    failures.push(...(await client.stop()).failures);
    assertEquals(failures, []);
  },
);

eachClient(
  "splits calls 80/20 and applies a new split without a failed call",
  (servers) =>
    orders([
      servers.at("a", { labels: { version: "v1" } }),
      servers.at("b", { labels: { version: "v2" } }),
    ], { split: { v1: 80, v2: 20 } }),
  async ({ servers, pinnace, client }) => {
    const count = scaled(10_000, 1000);
    const calls = await client.call(TARGET, count);
    assertEquals(calls.failures, []);
    assertShare(share(calls, "b"), 0.2, count);
    await client.start(TARGET);
    const failures = [...await client.settlesOn(["a", "b"])];
    const versions = [
      servers.at("a", { labels: { version: "v1" } }),
      servers.at("b", { labels: { version: "v2" } }),
    ];
    await pinnace.write({ services: [orders(versions, { split: { v2: 1 } })] });
    failures.push(...await client.settlesOn(["b"]));
    failures.push(...(await client.stop()).failures);
    assertEquals(failures, []);
  },
);

eachClient(
  "honours endpoint weights within a locality",
  (servers) => orders([servers.at("a", { weight: 3 }), servers.at("b")]),
  async ({ client }) => {
    await client.start(TARGET); // warms up the connections to both
    await client.settlesOn(["a", "b"]);
    await client.stop();
    const count = scaled(5_000, 1000);
    const calls = await client.call(TARGET, count);
    assertEquals(calls.failures, []);
    assertShare(share(calls, "b"), 0.25, count);
  },
);

eachClient(
  "fails over when the preferred locality is down",
  (servers) =>
    orders([servers.at("a", { locality: "eu/fra" }), servers.at("b", { locality: "us/nyc" })], {
      failover: ["eu", "us"],
    }),
  async ({ servers, client }) => {
    await client.start(TARGET);
    assertEquals(await client.settlesOn(["a"]), []);
    await servers.close("a");
    await client.settlesOn(["b"]);
    assertEquals((await client.stop()).failures, []);
  },
);

eachClient(
  "resolves a single DNS endpoint itself; Pinnace resolves one of several",
  (servers) => orders([{ ...servers.at("a"), address: "localhost" }], { resolution: "DNS" }),
  async ({ servers, pinnace, client }) => {
    await client.start(TARGET);
    const failures = [...await client.settlesOn(["a"])];
    const several = [servers.at("b"), { ...servers.at("a"), address: "localhost" }];
    await pinnace.write({ services: [orders(several, { resolution: "DNS" })] });
    failures.push(...await client.settlesOn(["a", "b"]));
    failures.push(...(await client.stop()).failures);
    assertEquals(failures, []);
  },
);

const POOL = "calls every record of a single DNS endpoint";

for (const name of variantsOf(POOL, GRPC_CLIENTS)) {
  interopTest(`${name}: ${POOL}`, [name, "grpc-backend"], async () => {
    const port = freePort();
    await using _ = await GrpcBackends.start({
      a: `127.0.0.2:${port}`,
      b: `127.0.0.3:${port}`,
      c: `127.0.0.1:${port}`,
    });
    await using folder = await TempFolder.create();
    const hosts = await folder.write("hosts", "127.0.0.2 pool.test\n127.0.0.3 pool.test\n");
    const mount = 'mount --bind "$0" /etc/hosts && exec "$@"';
    await using pinnace = await Pinnace.start(
      { services: [orders([`pool.test:${port}`])] },
      { prefix: ["unshare", "--mount", "sh", "-c", mount, hosts], env: { RESOLV_MULTI: "on" } },
    );
    await using client = await GrpcClient.start(name, { server: pinnace.address });
    await client.start(TARGET);
    assertEquals(await client.settlesOn(["a", "b"]), []);
    // The cluster changes its type in the same way when a name is left with one record.
    await pinnace.write({ services: [orders([`localhost:${port}`])] });
    assertEquals(await client.settlesOn(["c"]), []);
    assertEquals((await client.stop()).failures, []);
  });
}

eachClient(
  "exceeds the default limit of 1,024 concurrent calls",
  (servers) => orders([servers.at("a")]),
  async ({ client }) => {
    await client.call(TARGET, 1);
    await client.start(TARGET, { every: 1, hold: 8_000 });
    const failures: string[] = [];
    await client.process.expect("1,500 calls are in flight", async () => {
      const calls = await client.report();
      failures.push(...calls.failures);
      return calls.unfinished > 1_500;
    });
    failures.push(...(await client.stop()).failures);
    assertEquals(failures, []);
  },
);
