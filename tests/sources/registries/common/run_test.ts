import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import type { Settings } from "../../../../lib/base/model/settings.ts";
import { serviceSteps } from "../../../../lib/sources/registries/common/diagnose.ts";
import type { RegistryService } from "../../../../lib/sources/registries/common/feed.ts";
import { SLICE_SIZE } from "../../../../lib/sources/registries/common/mirror.ts";
import { settle } from "../../../base/util/fake_clock.ts";
import { Bridge, CONFIG, DEFAULTS, service, services } from "./fixture.ts";

Deno.test("registry run: addresses are tried in turn, with a backoff of at most 5 s", async () => {
  await using bridge = await Bridge.start(undefined, { addresses: ["a", "b"] });
  for (let count = 0; count < 14; count++) await bridge.disconnect();
  const attempts = bridge.events.splice(0).map((event) => event.split(" ").slice(1, 3).join(" "));
  assertEquals(
    attempts,
    [250, 500, 1000, 2000, 4000, 5000, 5000].flatMap((n) => ["a 250", `b ${n}`]),
  );
  assertEquals(bridge.set.patches, [], "the warm-up goes on");
  await bridge.disconnect();
  await bridge.sync();
  await bridge.clock.advance(10_000);
  await bridge.disconnect();
  assertEquals(bridge.events.slice(1), ["up b", "down b 250 connection reset"]);
});

Deno.test("registry run: the feed of an ended connection is ignored", async () => {
  await using bridge = await Bridge.start([service("a", 1)]);
  const { feed } = bridge;
  await bridge.disconnect();
  feed.update([service("a", 2)]);
  feed.sync([service("b", 2)]);
  await settle();
  assertEquals(bridge.served, { a: [1] });
});

Deno.test("registry run: changes during a save are merged into the next", async () => {
  await using bridge = await Bridge.start(services(0, 3, 1));
  const save = Promise.withResolvers<void>();
  bridge.set.saved = save.promise;
  for (let at = 2; at <= 9; at++) await bridge.update(service("s0", at), service("s1", at));
  await bridge.update(service("s1"));
  save.resolve();
  await settle();
  assertEquals([bridge.set.patches, bridge.served], [[3, 2, 2], { s0: [9], s1: [], s2: [1] }]);
});

Deno.test("registry run: a large sync is sliced, saved whole, and followed by later changes", async () => {
  const size = 2 * SLICE_SIZE + 1;
  await using bridge = await Bridge.start(services(0, size, 1));
  await bridge.update(service("s99", 2));
  await bridge.unlist("s98");
  assertEquals(bridge.set.patches, []);
  await bridge.disconnect();
  assertEquals(bridge.events, ["up a", "down a 250 connection reset"]);
  assertEquals([bridge.set.patches, bridge.served.s99, bridge.served.s98], [[size], [2], []]);
});

Deno.test("registry run: a large stored set is loaded in slices, before the first sync", async () => {
  const size = 2 * SLICE_SIZE + 1;
  await using bridge = await Bridge.start(services(0, size, 1));
  await bridge.clock.advance(0);
  bridge.set.reads = 0;
  await bridge.restart();
  await bridge.sync(service("s99", { port: 9090 }));
  assertEquals(bridge.set.reads, SLICE_SIZE);
  await bridge.clock.advance(0);
  assertEquals(bridge.entry("s99").ports[0]!.number, 8080);
  bridge.assertCounts(size, size);
});

Deno.test("registry run: a stop between slices saves nothing", async () => {
  const bridge = await Bridge.start(services(0, 2 * SLICE_SIZE, 1));
  await bridge[Symbol.asyncDispose]();
  await bridge.clock.advance(0);
  assertEquals(bridge.set.patches, []);
});

Deno.test("registry run: a confirmation does not cover services that joined the hold later", async () => {
  await using bridge = await Bridge.start(services(0, 30, 1));
  await bridge.update(...services(0, 20));
  const seen = (await bridge.hold())!;
  await bridge.update(...services(20, 30));
  seen.confirm();
  await settle();
  bridge.assertCounts(30, 30);
  await bridge.confirm();
  bridge.assertCounts(30, 0);
});

Deno.test("registry run: an unreadable service is not also reported as missing", async () => {
  await using bridge = await Bridge.start([service("a", 1)]);
  await bridge.disconnect();
  bridge.feed.unreadable(service("a"), "denied");
  await bridge.sync();
  assertEquals(await bridge.rules(), ["unreadable"]);
  await bridge.unlist("a");
  assertEquals(await bridge.rules(), ["empty", "missing"]);
});

Deno.test("registry run: a change touches only its service, and a repeat touches none", async () => {
  await using bridge = await Bridge.start(services(0, 100, 1, 2));
  const { reports } = bridge;
  await bridge.update(service("s7", 1));
  await bridge.update(...services(0, 7, 2, 1));
  assertEquals([bridge.set.patches, bridge.set.reads, bridge.reports], [[100, 1], 0, reports]);
  assertEquals(bridge.clock.sleeping, 0);
});

Deno.test("registry run: many problems give few findings and few reports", async () => {
  await using bridge = await Bridge.start([service("good", 1)]);
  for (const one of services(0, 100, { port: 0 })) await bridge.update(one);
  const findings = await bridge.findings();
  assertEquals([findings.length, bridge.served], [21, { good: [1] }]);
  assertEquals(findings[0]!.message, 'service "s0" has 1 invalid instance: 127.0.0.1 has port 0');
  assertMatch(findings[20]!.message, /80 more services/);
  assert(bridge.reports <= 3);
});

Deno.test("registry run: a failed patch ends the run, so that it restarts from the store", async () => {
  const bridge = await Bridge.start([service("a", 1)]);
  bridge.set.patch = () => Promise.reject(new Error("evicted"));
  await bridge.update(service("a", 2));
  await assertRejects(() => bridge.done, Error, "evicted");
});

Deno.test("registry run: a target namespace outside `namespaces` changes nothing", async () => {
  const bridge = await Bridge.start([service("a", 1)]);
  await bridge.restart({ namespace: "shop", namespaces: ["default"] });
  await assertRejects(() => bridge.done, Error, "does not allow the target namespace shop");
  assertEquals(bridge.served, { a: [1] });
});

Deno.test("registry check: the last steps describe the services", () => {
  const sinks = [];
  const context = { settings: { defaults: DEFAULTS, sinks, listen: [] } as unknown as Settings };
  const check = (all: RegistryService[], keys = {}) =>
    serviceSteps({ ...CONFIG, ...keys }, context, all, { emptyHint: "check the token" })
      .map(({ status, detail, remedy }) => `${status}: ${detail}${remedy ? `; ${remedy}` : ""}`);
  assertEquals(check([...services(0, 4, 1, 2), service("x", { healthy: false }), service("y")]), [
    "ok: found 6 services with 9 instances (8 in service): " +
    "s0.test:8080, s1.test:8080, s2.test:8080 and 2 more",
  ]);
  assertEquals(check([service("a", 1)], { services: ["b"] }), [
    "warning: found no services; check the token",
  ]);
  assertEquals(check([service("a")]), [
    "warning: found 1 service with 0 instances; check the token",
  ]);
  assertMatch(check([service("a", { weight: 0 })])[0]!, /^warning: .* none can take traffic/);
  assertMatch(check([service("A", 1), service("a", 2)])[1]!, /^warning: service "A" is not served/);
  sinks.push({ name: "hq", tunnel: { allowLocal: false } });
  const local = [service("a", { address: "127.0.0.1" })];
  assertMatch(check(local)[1]!, /^warning: the tunnel of sink hq leaves out 1 instance/);
  assertEquals(check(local, { tunnel: false }).filter((one) => one.includes("leaves out")), []);
  assertMatch(check([], { namespaces: ["shop"] })[0]!, /^failed: `namespaces`/);
});
