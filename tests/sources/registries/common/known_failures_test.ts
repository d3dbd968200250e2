/** Failures that users have reported of other bridges between a registry and Istio. */
import { assertEquals, assertMatch } from "@std/assert";
import { LEAVE_TIME, RETURN_TIME } from "../../../../lib/sources/registries/common/retention.ts";
import { Bridge, GRACE, service, services } from "./fixture.ts";

Deno.test("registry failures: the last instance leaves, and its endpoint goes", async () => {
  await using bridge = await Bridge.start([service("a", 1), service("b", 2)]);
  await bridge.update(service("a"));
  await bridge.unlist("b");
  assertEquals(bridge.served, { a: [], b: [] });
  await bridge.clock.advance(GRACE);
  assertEquals(bridge.served, { a: [] });
  assertEquals(bridge.problems, { findings: [], holds: [] });
});

Deno.test("registry failures: all instances turn unhealthy, and none is served", async () => {
  await using bridge = await Bridge.start(services(0, 30, 1));
  await bridge.update(...services(0, 30, { healthy: false }));
  bridge.assertCounts(30, 0);
  assertEquals(await bridge.hold(), undefined);
});

Deno.test("registry failures: a failed list or instance call deletes nothing", async () => {
  await using bridge = await Bridge.start([service("a", 1), service("b", 2)]);
  await bridge.disconnect();
  await bridge.clock.advance(10 * GRACE);
  bridge.feed.unreadable(service("b"), "status 500");
  await bridge.sync(service("a", 1));
  await bridge.clock.advance(10 * GRACE);
  assertEquals(bridge.served, { a: [1], b: [2] });
  assertMatch((await bridge.findings()).at(-1)!.message, /"b" cannot be read.*status 500/);
  await bridge.update(service("b", 3));
  await bridge.clock.advance(RETURN_TIME);
  assertEquals([bridge.served, await bridge.rules()], [{ a: [1], b: [3] }, []]);
});

Deno.test("registry failures: after an empty restart, endpoints stay for a bounded time", async () => {
  await using bridge = await Bridge.start([service("a", 1, 2, 3), service("b", 4)]);
  await bridge.disconnect();
  await bridge.sync();
  await bridge.clock.advance(60_000);
  await bridge.update(service("a", 1));
  assertEquals(bridge.served, { a: [1, 2, 3], b: [4] });
  await bridge.update(service("a", 1, 2));
  await bridge.clock.advance(RETURN_TIME);
  assertEquals(bridge.served, { a: [1, 2], b: [4] });
  await bridge.clock.advance(GRACE - 60_000 - RETURN_TIME - 1);
  assertEquals(bridge.served.b, [4]);
  await bridge.clock.advance(1 + LEAVE_TIME);
  assertEquals([bridge.served, await bridge.rules()], [{ a: [1, 2] }, []]);
});

Deno.test("registry failures: the port stays when the instance that set it leaves", async () => {
  const second = { address: "127.0.0.2", port: 9090 };
  await using bridge = await Bridge.start([service("a", second, 1)]);
  const assertPorts = () => {
    const { ports, endpoints } = bridge.entry("a");
    assertEquals(ports, [{ name: "http", number: 8080, protocol: "HTTP" }]);
    assertEquals(endpoints.map(({ ports }) => ports), [{ http: 9090 }]);
  };
  await bridge.update(service("a", second));
  assertPorts();
  await bridge.update(service("a"));
  await bridge.restart();
  await bridge.sync(service("a", second));
  assertPorts();
});

Deno.test("registry failures: a Dubbo name gets a valid host, and its invalid labels go", async () => {
  const metadata = { path: "a:b", "a:b": "c", side: "provider" };
  await using bridge = await Bridge.start([
    service("providers:com.x.Hello::", { metadata, protocol: "tri" }),
    service("other", 2),
  ]);
  assertEquals(bridge.served, { "providers-com.x.hello": [1], other: [2] });
  const { ports, endpoints } = bridge.entry("providers-com.x.hello");
  assertEquals([ports[0]!.protocol, endpoints[0]!.labels], ["GRPC", { side: "provider" }]);
  assertEquals(await bridge.findings(), []);
});

Deno.test("registry failures: weights 0.5, 1 and 0 give traffic 1:2:none", async () => {
  const instances = [0.5, 1, 0].map((weight, at) => ({ address: `127.0.0.${at + 1}`, weight }));
  await using bridge = await Bridge.start([service("a", ...instances)]);
  assertEquals(bridge.served.a, [1, 2]);
  assertEquals(bridge.entry("a").endpoints.map(({ weight }) => weight), [50, 100]);
});

Deno.test("registry failures: a change of only a weight or a label is pushed", async () => {
  await using bridge = await Bridge.start([service("a", 1)]);
  await bridge.update(service("a", { weight: 1.01 }));
  assertEquals(bridge.entry("a").endpoints[0]!.weight, 101);
  await bridge.update(service("a", { weight: 1.01, metadata: { version: "v2" } }));
  assertEquals(bridge.entry("a").endpoints[0]!.labels, { version: "v2" });
});

Deno.test("registry failures: a service that registers after the start is served", async () => {
  await using bridge = await Bridge.start([]);
  assertEquals(bridge.set.patches, [0], "an empty answer ends the warm-up");
  const [finding] = await bridge.findings();
  assertEquals([finding!.rule, finding!.hint], ["pinnace/registry-empty", "check the token"]);
  await bridge.update(service("a", 1));
  assertEquals([bridge.served, await bridge.findings()], [{ a: [1] }, []]);
});
