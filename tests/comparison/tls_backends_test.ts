/** An edit that changes TLS together with the backend is applied whole, or not at all. */
import { assertEquals } from "@std/assert";
import type { Json } from "./memory_api.ts";
import type { IstioObject } from "./streams.ts";
import { confinement, rule, SIMPLE } from "./tls_rules.ts";
import { blocksOf, ENTRY, entry, HOST, REACTION_TIME, RULE } from "./tls_service.ts";
import { World } from "./world.ts";

function at(address: string, targetPort: number): IstioObject {
  const ports = [{ number: 80, name: "http", protocol: "HTTP", targetPort }];
  return entry(address, "pay", [HOST], { ports });
}

function inRanges(...endpointRanges: string[]): object {
  return { from: [{ ...confinement([HOST]).from[0], endpointRanges }] };
}

/** Returns each backend that callers dial, and then "TLS" if they encrypt. */
async function calls({ receiver, time }: World): Promise<string[]> {
  await time.sleep(REACTION_TIME);
  const objects = await receiver.objects();
  const specsOf = (kind: string): Json[] =>
    objects.filter((one) => one.kind === kind).map(({ spec }) => spec);
  const backends = specsOf("ServiceEntry")
    .flatMap(({ ports, endpoints = specsOf("WorkloadEntry") }) =>
      endpoints.map((one: Json) => `${one.address}:${one.ports?.http ?? ports[0].targetPort}`)
    );
  return [...backends, ...specsOf("DestinationRule").map(() => "TLS")];
}

/** The files and the calls, before and after a move to a machine that lacks its grant. */
const MOVES: Record<string, [IstioObject[], string[], IstioObject[], string[]]> = {
  "a new rule and port": [
    [at("10.1.0.1", 8080)],
    ["10.1.0.1:8080"],
    [at("10.2.0.1", 443), rule(SIMPLE)],
    ["10.2.0.1:443", "TLS"],
  ],
  "a new rule on the same port": [
    [at("10.1.0.1", 8080)],
    ["10.1.0.1:8080"],
    [at("10.2.0.1", 8080), rule(SIMPLE)],
    ["10.2.0.1:8080", "TLS"],
  ],
  "the removal of the rule": [
    [at("10.1.0.1", 443), rule(SIMPLE)],
    ["10.1.0.1:443", "TLS"],
    [at("10.2.0.1", 8080)],
    ["10.2.0.1:8080"],
  ],
};

for (const kind of ["single", "replica"] as const) {
  for (const mode of ["separate", "merge"] as const) {
    for (const [name, [before, served, after, moved]] of Object.entries(MOVES)) {
      Deno.test(`${kind}, ${mode}: ${name} waits with a refused machine`, async () => {
        await using world = new World(kind, mode, inRanges("10.1.0.0/16"));
        await world.receiver.start();
        const site = await world.connect("a", before);
        assertEquals(await calls(world), served);
        await world.publish(site, after);
        assertEquals(await calls(world), served);
        assertEquals(blocksOf(site), { [ENTRY]: "rejected", [RULE]: ENTRY });

        world.receiver.process.configure(inRanges("10.1.0.0/16", "10.2.0.0/16"));
        await world.time.sleep(REACTION_TIME);
        const again = await world.connect("a", after);
        assertEquals([await calls(world), blocksOf(again)], [moved, {}]);
      });
    }
  }

  Deno.test(`${kind}: a machine that gains TLS gets it, although a further one is refused`, async () => {
    await using world = new World(kind, "separate", inRanges("10.1.0.0/16"));
    await world.receiver.start();
    const before = at("10.1.0.1", 8080);
    const site = await world.connect("a", [before]);
    const endpoints = [{ address: "10.1.0.1" }, { address: "10.2.0.1" }];
    await world.publish(site, [{ ...before, spec: { ...before.spec, endpoints } }, rule(SIMPLE)]);
    assertEquals(await calls(world), ["10.1.0.1:8080", "TLS"]);
  });

  Deno.test(`${kind}: a move that has begun ends without its site`, async () => {
    for (const [before, , after, moved] of [
      MOVES["a new rule and port"],
      MOVES["the removal of the rule"],
    ]) {
      await using world = new World(kind);
      await world.receiver.start();
      const site = await world.connect("a", before);
      await calls(world);
      const unedited = JSON.stringify(await world.receiver.objects());
      await world.publish(site, after);
      while (JSON.stringify(await world.receiver.objects()) === unedited) {
        await world.time.sleep(100);
      }
      site.leave();
      assertEquals(await calls(world), moved);
    }
  });
}
