import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { LEAVE_TIME, RETURN_TIME } from "../../../../lib/sources/registries/common/retention.ts";
import { LOSS_WINDOW } from "../../../../lib/core/safety/loss.ts";
import { Bridge, GRACE, service, services } from "./fixture.ts";

Deno.test("registry retention: the grace period counts only connected time", async () => {
  await using bridge = await Bridge.start([service("a", 1), service("b", 2)]);
  await bridge.sync(service("a", 1), service("b"));
  assertEquals(await bridge.rules(), ["missing"]);
  await bridge.clock.advance(GRACE / 2);
  await bridge.disconnect();
  await bridge.clock.advance(10 * GRACE);
  await bridge.sync(service("a", 1), service("b"));
  assertEquals(bridge.served, { a: [1], b: [2] });
  await bridge.clock.advance(GRACE / 2);
  assertEquals(bridge.served, { a: [1], b: [] });
});

Deno.test("registry retention: an instance that has been seen again follows the registry", async () => {
  await using bridge = await Bridge.start([
    service("a", 1, 2, 3, { address: "127.0.0.4", weight: 2.5 }),
  ]);
  const kept = bridge.entry("a").endpoints[3];
  await bridge.restart();
  await bridge.sync(service("a", { healthy: false }, 2, 3));
  assertEquals(bridge.served.a, [2, 3, 4]);
  await bridge.update(service("a", 3, 5));
  assertEquals([bridge.served.a, bridge.entry("a").endpoints[1]], [[3, 4, 5], kept]);
  await bridge.clock.advance(RETURN_TIME);
  assertEquals(bridge.served.a, [3, 5]);
});

Deno.test("registry retention: frequent reconnects do not keep a dead instance", async () => {
  await using bridge = await Bridge.start([service("a", 1, 2)]);
  for (let count = 0; count < 3; count++) {
    await bridge.disconnect();
    await bridge.sync(service("a", 1));
    await bridge.clock.advance(RETURN_TIME * 0.4);
  }
  assertEquals(bridge.served, { a: [1] });
});

Deno.test("registry retention: if nothing returns, a removal of any size needs confirmation", async () => {
  await using bridge = await Bridge.start([service("a", 1), service("b", 2)]);
  const restartEmpty = async () => {
    await bridge.restart();
    await bridge.sync(service("b"));
    await bridge.clock.advance(10 * GRACE);
    return (await bridge.hold())!;
  };
  const { id, message } = await restartEmpty();
  assertMatch(message, /remove 2 of 2 .* none of them has registered again/);
  assertEquals((await restartEmpty()).id, id);
  await bridge.update(service("new", 3));
  assertEquals([bridge.served, (await bridge.hold())!.id], [{ a: [1], b: [2], new: [3] }, id]);
  await bridge.confirm();
  assertEquals(bridge.problems.holds, []);
  await bridge.clock.advance(LEAVE_TIME);
  assertEquals(bridge.served, { b: [], new: [3] });
});

Deno.test("registry retention: a hold does not keep an instance beside its successor", async () => {
  const names = Array.from({ length: 20 }, (_, at) => `db${at}`);
  await using bridge = await Bridge.start(names.map((name) => service(name, 1)));
  for (const name of names.slice(0, 12)) await bridge.update(service(name));
  assertEquals(bridge.served.db0, [1]);
  // The hold ends after the third, and the others then return within the grace period.
  for (const name of names.slice(0, 12)) {
    await bridge.update(service(name, 2));
    assertEquals(bridge.served[name], [2]);
  }
});

Deno.test("registry retention: a mass loss is held, however it is batched", async () => {
  const ids = new Set<string>();
  for (const size of [1, 4, 12]) {
    await using bridge = await Bridge.start(services(0, 20, 1));
    for (let at = 0; at < 12; at += size) {
      await bridge.unlist(...services(at, at + size).map(({ id }) => id));
      await bridge.clock.advance(400);
    }
    await bridge.clock.advance(10 * GRACE);
    bridge.assertCounts(20, 20);
    const { id, verdict } = (await bridge.hold())!;
    assertEquals([verdict.removed, verdict.of, verdict.lost!.length], [12, 20, 12]);
    ids.add(id);
  }
  assertEquals(ids.size, 1);
});

Deno.test("registry retention: losses that are small or far apart flow", async () => {
  await using bridge = await Bridge.start(services(0, 20, 1));
  await bridge.update(...services(0, 9));
  await bridge.clock.advance(LOSS_WINDOW);
  await bridge.update(...services(9, 18));
  await bridge.update(...services(9, 18, 1));
  await bridge.update(...services(18, 20));
  bridge.assertCounts(20, 9);
  await using small = await Bridge.start(services(0, 19, 1));
  await small.update(...services(0, 19));
  small.assertCounts(19, 0);
});

Deno.test("registry retention: other changes flow during a hold, and keep its ID", async () => {
  await using bridge = await Bridge.start(services(0, 20, 1));
  await bridge.update(...services(0, 10));
  const { id } = (await bridge.hold())!;
  await bridge.update(service("s10", 2), ...services(20, 40, 1));
  await bridge.clock.advance(LOSS_WINDOW);
  await bridge.unlist("s0");
  await bridge.update(service("s11"));
  const { s0, s10, s11, s20 } = bridge.served;
  assertEquals([s0, s10, s11, s20, (await bridge.hold())!.id], [[1], [2], [], [1], id]);
  await bridge.update(...services(20, 40));
  assertNotEquals((await bridge.hold())!.id, id);
  await bridge.confirm();
  await bridge.clock.advance(LEAVE_TIME);
  bridge.assertCounts(39, 9);
});

Deno.test("registry retention: a hold ends as services return, and the rest get the grace", async () => {
  await using bridge = await Bridge.start(services(0, 20, 1));
  await bridge.update(...services(0, 20));
  const { id } = (await bridge.hold())!;
  await bridge.update(...services(0, 10, 1));
  assertEquals((await bridge.hold())!.id, id);
  await bridge.update(service("s10", 1));
  assertEquals(await bridge.hold(), undefined);
  bridge.assertCounts(20, 20);
  await bridge.clock.advance(GRACE);
  bridge.assertCounts(20, 11);
});

Deno.test("registry retention: a held loss survives a restart", async () => {
  await using bridge = await Bridge.start(services(0, 20, 1));
  await bridge.update(...services(0, 10));
  const { id } = (await bridge.hold())!;
  await bridge.restart();
  await bridge.sync(...services(10, 20, 1));
  await bridge.clock.advance(10 * GRACE);
  bridge.assertCounts(20, 20);
  assertEquals((await bridge.hold())!.id, id);
  await bridge.disconnect();
  await bridge.confirm();
  bridge.assertCounts(10, 10);
});

Deno.test("registry retention: a change of push.guard applies to a hold", async () => {
  await using bridge = await Bridge.start(services(0, 20, 1));
  await bridge.update(...services(0, 10));
  await bridge.setGuardLimit(0.6);
  bridge.assertCounts(20, 10);
  await bridge.setGuardLimit(1);
  await bridge.sync();
  await bridge.clock.advance(GRACE + LEAVE_TIME);
  bridge.assertCounts(0, 0);
});

Deno.test("registry retention: a narrower selection removes at once, subject to the guard", async () => {
  await using bridge = await Bridge.start(services(0, 30, 1));
  await bridge.restart({ selects: ({ service }) => service !== "s0" });
  bridge.assertCounts(29, 29);
  await bridge.restart({ services: ["s1*"] });
  await bridge.sync(...services(0, 30, 2));
  assertEquals([bridge.served.s1, bridge.served.s2], [[1, 2], [1]]);
  await bridge.confirm();
  bridge.assertCounts(11, 11);
});

Deno.test("registry retention: a new filter applies at once, unless nothing matches it", async () => {
  await using bridge = await Bridge.start([service("a", 1, 2), service("b", 3)]);
  await bridge.restart({ filter: "typo" });
  await bridge.sync();
  assertEquals(bridge.served, { a: [1, 2], b: [3] });
  await bridge.restart({ filter: "v1" });
  await bridge.sync(service("a", 1));
  assertEquals(bridge.served, { a: [1] });
});

Deno.test("registry retention: a new template moves each service once it is seen, with its port", async () => {
  await using bridge = await Bridge.start([service("a", 1), service("b", 2)]);
  await bridge.restart({ host: "new-{service}.test" });
  assertEquals(bridge.served, { a: [1], b: [2] });
  await bridge.sync(service("a", { port: 9090 }));
  assertEquals(bridge.served, { "new-a": [1], b: [2] });
  assertEquals(bridge.entry("new-a").ports[0]!.number, 8080);
  await bridge.update(service("b", 2));
  assertEquals([bridge.served, await bridge.rules()], [{ "new-a": [1], "new-b": [2] }, []]);
});

Deno.test("registry retention: renaming many services keeps the old hosts until confirmed", async () => {
  await using bridge = await Bridge.start(services(0, 20, 1));
  await bridge.restart({ host: "new-{service}.test" });
  await bridge.sync(...services(0, 20, 1));
  bridge.assertCounts(40, 40);
  await bridge.confirm();
  assert(Object.keys(bridge.served).every((name) => name.startsWith("new-")));
});
