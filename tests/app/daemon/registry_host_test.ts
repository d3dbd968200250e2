/** Tests what the daemon does for any registry: warm-up, status, and edits of the entry. */
import { assertEquals, assertMatch } from "@std/assert";
import { startEdge } from "../../sources/registries/common/harness.ts";
import { FakeNacos } from "../../sources/registries/nacos/fake_server.ts";
import { fullTest } from "../../scale.ts";

const ORDERS = "orders.default-group.public.nacos";

fullTest("registry host: a daemon waits for a registry, and keeps its services", async (t) => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", ["127.0.0.2"]);
  nacos.set("broken", [{ ip: "127.0.0.3", port: 0 }]);
  await nacos.closeGrpc();
  const entry = { ...nacos.entry, name: "first", warmup: "unlimited" };
  await using edge = await startEdge(entry);

  await t.step("a first start withholds its responses until the registry is read", async () => {
    await edge.until("the registry is down", async () => (await edge.source()).lastError);
    assertMatch((await edge.status()).withheld[0].message, /waiting for nacos:\/\/first/);
    await nacos.openGrpc();
    await edge.until("the warm-up is over", async () => !(await edge.status()).withheld);
    assertEquals(await edge.hosts(), [ORDERS]);
  });

  await t.step("a finding shows with its source", async () => {
    assertEquals((await edge.finding("pinnace/registry-instance")).subject, "nacos://first");
    assertMatch((await edge.source()).findings.first, /broken/);
    const { text } = await edge.running.get("/metrics");
    assertMatch(text, /^pinnace_source_findings\{source="nacos:\/\/first"\} 1$/m);
  });

  await t.step("a conflict with a local service suggests the registry's keys", async () => {
    const local = `{ name: own, hosts: [${ORDERS}], ports: [80/HTTP], endpoints: [127.0.0.9] }`;
    await edge.configure(entry, `services: [${local}]`);
    assertMatch((await edge.finding("receive/contested-host")).hint!, /`services`$/);
  });

  await t.step("a change of the defaults applies", async () => {
    await edge.configure(entry, "defaults: { exportTo: [.] }\nservices: []");
    await edge.until("it applies", async () => (await edge.services())[0]!.exportTo[0] === ".");
  });

  await t.step("a renamed entry keeps its services in an outage and over a restart", async () => {
    await nacos.closeGrpc();
    await edge.configure({ ...entry, name: "second" }, "defaults: { exportTo: [.] }\nservices: []");
    await edge.until("it is renamed", async () => (await edge.source()).name === "nacos://second");
    await edge.restart();
    const { sources, withheld } = await edge.status();
    assertEquals([sources.length, withheld, await edge.hosts()], [1, undefined, [ORDERS]]);
    assertEquals(edge.running.process.text.filter((line) => line.includes("is lost")), []);
  });
});
