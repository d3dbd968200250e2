/** Guarantees of docs/reference/safety.md that need a whole receiver, on a simulated clock. */
import { assertEquals } from "@std/assert";
import type { IstioObject } from "./streams.ts";
import { World } from "./world.ts";

function service(name: string, host = name): IstioObject {
  const spec = {
    hosts: [`${host}.example.org`],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
    resolution: "STATIC",
    endpoints: [{ address: "10.200.0.1" }],
  };
  return { kind: "ServiceEntry", name: `shop/${name}`, spec };
}

function many(count: number): IstioObject[] {
  return Array.from({ length: count }, (_, at) => service(`s${at}`));
}

for (const kind of ["single", "replica"] as const) {
  for (const [seconds, left] of [[30, 12], [65, 4]] as const) {
    Deno.test(`${kind} receiver: two losses around ${seconds} s without a stream leave ${left} services`, async () => {
      await using world = new World(kind);
      await world.receiver.start();
      const first = await world.connect("a", many(20));
      await world.publish(first, many(12));
      first.leave();
      await world.time.sleep(1000 * seconds);
      await world.connect("a", many(4));
      await world.time.sleep(40_000);
      assertEquals((await world.receiver.objects()).length, left);
    });
  }

  Deno.test(`${kind} receiver: the API names the source that takes over an equal object`, async () => {
    await using world = new World(kind);
    await world.receiver.start();
    const source = async () => {
      await world.time.sleep(15_000);
      const listing = await world.receiver.process.admin("GET", "/api/v1/resources");
      const lines = listing.trim().split("\n").map((line) => JSON.parse(line));
      return lines.find(({ name }) => name === "shop/pos").source;
    };
    const a = await world.connect("a", [...many(2), service("pos")]);
    await world.connect("b", [service("pos")]);
    assertEquals(await source(), "a");
    await world.publish(a, many(2));
    assertEquals(await source(), "b");
  });

  Deno.test(`${kind} receiver: two sources swap hosts only if one gives up its host first`, async () => {
    await using world = new World(kind);
    await world.receiver.start();
    const hosts = async () => {
      await world.time.sleep(15_000);
      return (await world.receiver.objects()).map(({ name, spec }) => `${name} ${spec.hosts}`)
        .sort();
    };
    const a = await world.connect("a", [service("a", "x")]);
    const b = await world.connect("b", [service("b", "y")]);
    await world.publish(a, [service("a", "y")]);
    await world.publish(b, [service("b", "x")]);
    assertEquals(await hosts(), ["shop/a x.example.org", "shop/b y.example.org"]);
    assertEquals([a, b].map(({ blocks }) => blocks.listed[0]?.code), ["conflict", "conflict"]);
    await world.publish(a, []);
    assertEquals(await hosts(), ["shop/b x.example.org"]);
    await world.publish(a, [service("a", "y")]);
    assertEquals(await hosts(), ["shop/a y.example.org", "shop/b x.example.org"]);
  });
}
