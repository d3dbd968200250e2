/** Tests the Consul source in a daemon, for the failures that other bridges have had. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { type Edge, startEdge } from "../common/harness.ts";
import { FakeConsul } from "./fake_consul.ts";
import { fullTest } from "../../../scale.ts";

const WEB = "web.service.consul";
const web = (at: number, more = {}) => ({ service: "web", at, ...more });

async function entryOf(edge: Edge) {
  return (await edge.services()).find(({ hosts }) => hosts.includes(WEB))!;
}

fullTest("Consul: a daemon follows the catalog", async (t) => {
  await using consul = await FakeConsul.start();
  await using edge = await startEdge({ consul: consul.url });

  await t.step("an empty first answer gets a warning that names ACLs", async () => {
    assertStringIncludes((await edge.finding("pinnace/registry-empty")).hint!, "`tokenFile`");
  });

  await t.step("case 9: a service that first registers after the start is served", async () => {
    consul.register(web(2, { port: 8080 }));
    await edge.serves(WEB, ["127.0.0.2:8080"]);
  });

  await t.step("case 5: the port stays when the instance that gave it leaves", async () => {
    consul.register(web(3, { port: 9090 }));
    consul.deregister(web(2));
    await edge.serves(WEB, ["127.0.0.3:9090"]);
    const { ports } = await entryOf(edge);
    assertEquals(ports.map(({ number, protocol }) => [number, protocol]), [[8080, "HTTP"]]);
  });

  await t.step("case 8: a change of only a weight or a label is pushed", async () => {
    const first = async () => (await entryOf(edge)).endpoints[0]!;
    const { weight } = await first();
    consul.register(web(3, { port: 9090, weight: 2 }));
    await edge.until("the weight doubles", async () => (await first()).weight === 2 * weight!);
    consul.register(web(3, { port: 9090, weight: 2, meta: { version: "v2" } }));
    await edge.until("the label arrives", async () => (await first()).labels.version === "v2");
  });

  await t.step("case 2: when all instances turn critical, none is served", async () => {
    consul.register(web(3, { port: 9090, check: { Status: "critical" } }));
    await edge.serves(WEB, []);
    consul.register(web(3, { check: { Status: "passing" }, port: 80 }));
    await edge.serves(WEB, ["127.0.0.3:80"]);
  });

  await t.step("case 6: an invalid name and label block nothing", async () => {
    consul.register({ service: "My_Svc v2", at: 4, meta: { url: "http://x", team: "a" } });
    const odd = await edge.until(
      "it is served",
      async () => (await edge.services()).find(({ hosts }) => hosts[0]!.startsWith("my-svc-v2")),
    );
    assertEquals([odd.endpoints[0]!.labels.url, odd.endpoints[0]!.labels.team], [undefined, "a"]);
  });

  await t.step("case 1: the last instance leaves, and its endpoint goes", async () => {
    consul.deregister({ service: "My_Svc v2", at: 4 });
    await edge.until(
      "it has none",
      async () => !(await edge.endpoints("my-svc-v2.service.consul"))?.length,
    );
  });

  await t.step("cases 4 and 12: an empty restart keeps endpoints, and changes flow", async () => {
    consul.restart();
    consul.dropConnections();
    consul.register({ service: "db", at: 5 });
    await edge.serves("db.service.consul", ["127.0.0.5:80"]);
    assertEquals(await edge.endpoints(WEB), ["127.0.0.3:80"]);
  });

  await t.step("a stored service that ACLs hide after our restart is kept", async () => {
    await edge.stop();
    consul.hidden.add("db");
    await edge.start();
    assertStringIncludes((await edge.finding("pinnace/registry-unreadable")).message, '"db"');
    assertEquals(await edge.endpoints("db.service.consul"), ["127.0.0.5:80"]);
  });
});

fullTest("Consul: `services` matches names in any case", async () => {
  await using consul = await FakeConsul.start();
  for (const service of ["Web", "db", "other"]) consul.register({ service, at: 2 });
  await using edge = await startEdge({ consul: consul.url, services: ["web", "D*"] });
  await edge.serves(WEB, ["127.0.0.2:80"]);
  const hosts = (await edge.services()).flatMap(({ hosts }) => hosts);
  assertEquals(hosts.sort(), ["db.service.consul", WEB]);
});
