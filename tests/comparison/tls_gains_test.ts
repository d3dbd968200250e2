/** While a site's TLS rule is blocked, neither kind of receiver adds a call in plaintext. */
import { assertEquals } from "@std/assert";
import { keyOf } from "../../lib/base/model/blocks.ts";
import { fullTest } from "../scale.ts";
import type { Json } from "./memory_api.ts";
import type { IstioObject } from "./streams.ts";
import { confinement, rule, SIMPLE, WITH_FILE } from "./tls_rules.ts";
import { blocksOf, ENTRY, entry, HOST, REACTION_TIME, RULE, served } from "./tls_service.ts";
import { World } from "./world.ts";

const HOSTS = ["*.pay.test"];

function pay(targetPort: number, endpoints: object[], name = "pay", more = {}): IstioObject {
  const ports = [{ number: 80, name: "http", protocol: "HTTP", targetPort }];
  return entry("", name, [HOST], { ports, endpoints, ...more });
}

const at = (address: string, http?: number) => ({ address, ...(http && { ports: { http } }) });

const FIRST = at("10.1.0.1");

/** Each leads a service from its backend's port 8000 to 443. */
const EDITS: Readonly<Record<string, IstioObject>> = {
  "a new target port": pay(443, [FIRST]),
  "a new target port under a new name": pay(443, [FIRST], "new"),
  "an endpoint's own port": pay(8000, [at("10.1.0.1", 443)]),
  "another endpoint's own port": pay(8000, [at("10.1.0.2", 443)]),
  "a further endpoint's own port": pay(8000, [FIRST, at("10.1.0.2", 443)]),
};

function dialledIn(objects: readonly IstioObject[]): number[] {
  const specsOf = (kind: string): Json[] =>
    objects.filter((one) => one.kind === kind).map(({ spec }) => spec);
  return specsOf("ServiceEntry").flatMap(({ ports, endpoints = specsOf("WorkloadEntry") }) =>
    endpoints.map((one: Json) => one.ports?.http ?? ports[0].targetPort)
  );
}

/** Starts the receiver. The result collects each port that was ever dialled without a rule. */
async function watchDialled({ receiver }: World): Promise<Set<number>> {
  const plaintext = new Set<number>();
  receiver.onWrite = (objects) => {
    if (objects.some(({ kind }) => kind === "DestinationRule")) return;
    for (const port of dialledIn(objects)) plaintext.add(port);
  };
  await receiver.start();
  return plaintext;
}

for (const kind of ["single", "replica"] as const) {
  for (const mode of ["separate", "merge"] as const) {
    const title = `tls gains, ${kind}, ${mode}`;

    for (const [name, edited] of Object.entries(EDITS)) {
      fullTest(`${title}: ${name} waits for the rule`, async () => {
        await using world = new World(kind, mode, confinement(HOSTS));
        const plaintext = await watchDialled(world);
        const site = await world.connect("a", [pay(8000, [FIRST])]);
        await served(world);
        await world.publish(site, [edited, rule(WITH_FILE)]);
        assertEquals(await served(world), ["10.1.0.1"]);
        assertEquals([blocksOf(site)[keyOf(edited)], [...plaintext]], [RULE, [8000]]);

        await world.publish(site, [edited, rule(SIMPLE)]);
        await served(world);
        assertEquals(dialledIn(await world.receiver.objects()).includes(443), true);
        assertEquals([blocksOf(site), [...plaintext]], [{}, [8000]]);
      });
    }

    Deno.test(`${title}: the old port keeps getting endpoints`, async () => {
      await using world = new World(kind, mode, confinement(HOSTS));
      const plaintext = await watchDialled(world);
      const site = await world.connect("a", [pay(8000, [FIRST, at("10.1.0.2")])]);
      const endpoints = [FIRST, at("10.1.0.3"), at("10.1.0.4", 443)];
      await world.publish(site, [pay(8000, endpoints), rule(WITH_FILE)]);
      assertEquals([await served(world), [...plaintext]], [["10.1.0.1", "10.1.0.3"], [8000]]);
    });

    fullTest(`${title}: further callers wait for the rule`, async () => {
      await using world = new World(kind, mode, confinement(HOSTS));
      await world.receiver.start();
      const site = await world.connect("a", [pay(443, [FIRST], "pay", { exportTo: ["."] })]);
      await world.publish(site, [pay(443, [FIRST]), rule(WITH_FILE)]);
      await world.time.sleep(REACTION_TIME);
      assertEquals(blocksOf(site), { [RULE]: "rejected", [ENTRY]: RULE });
    });

    fullTest(`${title}: a served rule that only some callers get is not enough`, async () => {
      await using world = new World(kind, mode, confinement(HOSTS));
      await world.receiver.start();
      const local = rule(SIMPLE, "local");
      const forOwnCallers = { ...local, spec: { ...local.spec, exportTo: ["."] } };
      const site = await world.connect("a", [pay(443, [FIRST]), forOwnCallers, rule(WITH_FILE)]);
      assertEquals([await served(world), blocksOf(site)[ENTRY]], [[], RULE]);
    });

    for (const [from, to] of [[HOST, "*.pay.test"], ["*.pay.test", HOST]]) {
      fullTest(`${title}: the rule for ${from} stays until that for ${to} is served`, async () => {
        await using world = new World(kind, mode, confinement(HOSTS));
        const plaintext = await watchDialled(world);
        const site = await world.connect("a", [pay(443, [FIRST]), rule(SIMPLE, "old", from)]);
        await served(world);
        await world.publish(site, [pay(443, [FIRST]), rule(WITH_FILE, "pay", to)]);
        await served(world);
        assertEquals(blocksOf(site), { [RULE]: "rejected", "DestinationRule shop/old": RULE });

        await world.publish(site, [pay(443, [FIRST]), rule(SIMPLE, "pay", to)]);
        await served(world);
        assertEquals([blocksOf(site), [...plaintext]], [{}, []]);
      });
    }
  }
}
