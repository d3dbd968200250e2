/**
 * Runs a daemon against the fake server. The numbered cases are known failures of other bridges
 * between Nacos and Istio.
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { until } from "../../../core/net/sockets.ts";
import { type Edge, startEdge } from "../common/harness.ts";
import { FakeNacos, refusal } from "./fake_server.ts";
import { fullTest } from "../../../scale.ts";

const hostOf = (service: string) => `${service}.default-group.public.nacos`;
const ORDERS = hostOf("orders");

async function entryOf(edge: Edge, host: string) {
  return (await edge.services()).find(({ hosts }) => hosts.includes(host))!;
}

async function isUp(edge: Edge): Promise<boolean> {
  return (await edge.source()).state === "connected";
}

fullTest("nacos: a daemon follows instance changes", async (t) => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", ["127.0.0.2"]);
  await using edge = await startEdge({ ...nacos.entry, listInterval: "100ms", grace: "1s" });
  await edge.serves(ORDERS, ["127.0.0.2:8080"]);

  await t.step("case 9: a service that registers after the start is served", async () => {
    nacos.set("late", ["127.0.0.2", { ip: "127.0.0.3", port: 9090 }]);
    await edge.serves(hostOf("late"), ["127.0.0.2:8080", "127.0.0.3:9090"]);
  });

  await t.step("case 5: the service's port stays when its first instance leaves", async () => {
    nacos.set("late", [{ ip: "127.0.0.3", port: 9090 }]);
    await edge.serves(hostOf("late"), ["127.0.0.3:9090"]);
    assertEquals((await entryOf(edge, hostOf("late"))).ports.map(({ number }) => number), [8080]);
  });

  await t.step(
    "case 6: a Dubbo name gets a valid host, and loses only invalid labels",
    async () => {
      const metadata = { protocol: "tri", version: "v1", url: "tri://a:1" };
      nacos.set("providers:com.x.Hello::", [{ ip: "127.0.0.4", metadata }]);
      const host = hostOf("providers-com.x.hello");
      await edge.serves(host, ["127.0.0.4:8080"]);
      const { ports, endpoints } = await entryOf(edge, host);
      assertEquals(ports[0]!.protocol, "GRPC");
      assertEquals(endpoints[0]!.labels, { cluster: "DEFAULT", protocol: "tri", version: "v1" });
      assertEquals(await edge.endpoints(ORDERS), ["127.0.0.2:8080"]);
    },
  );

  await t.step("case 7: the weights 0.5, 1 and 0 give 1 : 2 : nothing", async () => {
    nacos.set("orders", [0.5, 1, 0].map((weight, at) => ({ ip: `127.0.0.${at + 2}`, weight })));
    await edge.serves(ORDERS, ["127.0.0.2:8080", "127.0.0.3:8080"]);
    const [half, whole] = (await entryOf(edge, ORDERS)).endpoints;
    assert(Number.isInteger(half!.weight) && half!.weight! > 0);
    assertEquals(whole!.weight, 2 * half!.weight!);
  });

  await t.step("case 8: a change of only a weight or a label is published", async () => {
    const first = async () => (await entryOf(edge, ORDERS)).endpoints;
    nacos.set("orders", [{ ip: "127.0.0.2", weight: 3 }, "127.0.0.3"]);
    await edge.until("the weight", async () => {
      const [a, b] = await first();
      return a!.weight === 3 * b!.weight!;
    });
    nacos.set("orders", [{ ip: "127.0.0.2", weight: 3, metadata: { v: "2" } }, "127.0.0.3"]);
    await edge.until("the label", async () => (await first())[0]!.labels?.v === "2");
  });

  await t.step("case 1: the endpoint of the last instance goes, and then its name", async () => {
    nacos.set("late", []);
    await edge.serves(hostOf("late"), []);
    nacos.unlist("late");
    await until(() => !nacos.subscribed.includes("late"), "the subscription ends");
    await edge.serves(hostOf("late"), undefined);
  });
});

fullTest("nacos: a daemon keeps its services through faults", async (t) => {
  await using nacos = await FakeNacos.start();
  const register = () => ["orders", "cart"].forEach((name) => nacos.set(name, ["127.0.0.2"]));
  register();
  await using edge = await startEdge({ ...nacos.entry, listInterval: "100ms" });
  await edge.serves(ORDERS, ["127.0.0.2:8080"]);

  await t.step("case 3: a failed list or instance call deletes nothing", async () => {
    nacos.intercept = ({ type, body }) =>
      type === "ServiceListRequest" && body.groupName ? refusal(500, "broken") : undefined;
    await edge.until("the source is down", async () => !await isUp(edge));
    assertEquals(await edge.hosts(), [hostOf("cart"), ORDERS]);
    nacos.intercept = ({ body }) => body.serviceName === "orders" ? refusal(500, "no") : undefined;
    assertMatch((await edge.finding("pinnace/registry-unreadable")).message, /orders/);
    assertEquals(await edge.endpoints(ORDERS), ["127.0.0.2:8080"]);
    nacos.intercept = () => undefined;
  });

  await t.step("case 4: endpoints stay while a restarted server is empty", async () => {
    nacos.restart();
    nacos.set("probe", ["127.0.0.9"]);
    await edge.serves(hostOf("probe"), ["127.0.0.9:8080"]);
    assertEquals(await edge.endpoints(ORDERS), ["127.0.0.2:8080"]);
    assertEquals(await edge.endpoints(hostOf("cart")), ["127.0.0.2:8080"]);
  });

  await t.step("case 10: the status names the gRPC port if only that is shut", async () => {
    await nacos.closeGrpc();
    const named = `gRPC port 127.0.0.1:${nacos.grpcPort}`;
    await edge.until(named, async () => JSON.stringify(await edge.source()).includes(named));
    assertEquals(await edge.endpoints(ORDERS), ["127.0.0.2:8080"]);
  });
});
