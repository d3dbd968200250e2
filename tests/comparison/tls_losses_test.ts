/** An entry is not served without its TLS rule, whichever setting takes that rule away. */
import { assertEquals, assertMatch } from "@std/assert";
import { keyOf } from "../../lib/base/model/blocks.ts";
import { kindByName } from "../../lib/base/model/kind.ts";
import { fullTest } from "../scale.ts";
import type { IstioObject } from "./streams.ts";
import { confinement, rule, SIMPLE, watchPlaintext, WITH_FILE } from "./tls_rules.ts";
import { blocksOf, ENTRY, entry, HOST, REACTION_TIME, RULE, served } from "./tls_service.ts";
import { World } from "./world.ts";

const ADDRESS = "10.1.0.1";
const PLAIN = entry("10.9.0.1", "plain", ["plain.pay.test"]);
const FILE = [entry(ADDRESS), rule(SIMPLE), PLAIN];
const WAITING = { [RULE]: "rejected", [ENTRY]: RULE };

const collectionsOf = (...kinds: string[]) => kinds.map((kind) => kindByName(kind)!.collection);

function withKinds(...kinds: string[]): { from: object[] } {
  return { from: [{ ...confinement(["*.pay.test"]).from[0], kinds }] };
}

function selecting(app = "pay"): IstioObject {
  const { endpoints: _, ...spec } = entry("").spec;
  return { ...entry(""), spec: { ...spec, workloadSelector: { labels: { app } } } };
}

function workload(name: string, address: string, http: number, app = "pay"): IstioObject {
  const spec = { address, ports: { http }, labels: { app } };
  return { kind: "WorkloadEntry", name: `shop/${name}`, spec };
}

for (const kind of ["single", "replica"] as const) {
  for (const mode of ["separate", "merge"] as const) {
    const title = `tls losses, ${kind}, ${mode}`;

    fullTest(
      `${title}: a receiver that takes no rules serves no entry that needs one`,
      async () => {
        await using world = new World(kind, mode, {
          collections: collectionsOf("ServiceEntry", "WorkloadEntry"),
        });
        const plaintext = await watchPlaintext(world);
        const site = await world.connect("a", FILE);
        assertEquals(await served(world, "plain.pay.test"), ["10.9.0.1"]);
        assertEquals([blocksOf(site), [...plaintext]], [WAITING, []]);
        assertMatch(site.blocks.get(RULE)!.remedy, /destinationrules to `receive.collections`/);

        const collections = collectionsOf("ServiceEntry", "WorkloadEntry", "DestinationRule");
        await world.receiver.process.stop();
        site.leave();
        world.receiver.process.configure({ collections });
        await world.receiver.start();
        const again = await world.connect("a", FILE);
        assertEquals([await served(world), blocksOf(again)], [[ADDRESS], {}]);
      },
    );

    Deno.test(`${title}: an entry has no endpoints while its rule lacks the grant`, async () => {
      const granted = withKinds("ServiceEntry", "DestinationRule");
      await using world = new World(kind, mode, granted);
      const plaintext = await watchPlaintext(world);
      const reconnect = async (grants: object) => {
        world.receiver.process.configure(grants);
        await world.time.sleep(REACTION_TIME);
        return await world.connect("a", FILE);
      };
      await world.connect("a", FILE);
      assertEquals(await served(world), [ADDRESS]);

      const site = await reconnect(withKinds("ServiceEntry"));
      assertEquals([await served(world), blocksOf(site), [...plaintext]], [[], WAITING, []]);
      assertEquals(await served(world, "plain.pay.test"), ["10.9.0.1"]);
      const keys = (await world.receiver.objects()).map(keyOf);
      assertEquals([keys.includes(ENTRY), keys.includes(RULE)], [true, false]);

      const again = await reconnect(granted);
      assertEquals([await served(world), blocksOf(again), [...plaintext]], [[ADDRESS], {}, []]);
    });
  }

  const OLD = workload("old", ADDRESS, 8000);
  /** Each leads the service from its backend's port 8000 to 443, by the object that must wait. */
  const EDITS: Record<string, [string, IstioObject[]]> = {
    "a new WorkloadEntry": ["WorkloadEntry shop/new", [
      selecting(),
      OLD,
      workload("new", "10.1.0.2", 443),
    ]],
    "an edited WorkloadEntry": ["WorkloadEntry shop/old", [
      selecting(),
      workload("old", ADDRESS, 443),
    ]],
    "another selector": [ENTRY, [selecting("new"), OLD, workload("new", "10.1.0.2", 443, "new")]],
  };
  const startSelecting = async () => {
    const kinds = ["ServiceEntry", "WorkloadEntry", "DestinationRule"];
    const world = new World(kind, "separate", {
      ...withKinds(...kinds),
      collections: collectionsOf(...kinds),
    });
    await world.receiver.start();
    return { world, site: await world.connect("a", [selecting(), OLD]) };
  };
  const dialled = async ({ receiver, time }: World): Promise<number[]> => {
    await time.sleep(REACTION_TIME);
    const specs = (await receiver.objects()).map(({ spec }) => spec);
    const { app } = specs.find((one) => one.workloadSelector).workloadSelector.labels;
    return specs.filter(({ labels }) => labels?.app === app).map(({ ports }) => ports.http);
  };

  for (const [name, [waiting, objects]] of Object.entries(EDITS)) {
    fullTest(`tls losses, ${kind}: ${name} on a new port waits for the rule`, async () => {
      const { world, site } = await startSelecting();
      await using _ = world;
      await world.publish(site, [...objects, rule(WITH_FILE)]);
      assertEquals([await dialled(world), blocksOf(site)[waiting]], [[8000], RULE]);
      await world.publish(site, [...objects, rule(SIMPLE)]);
      assertEquals([(await dialled(world)).includes(443), blocksOf(site)], [true, {}]);
    });
  }

  fullTest(`tls losses, ${kind}: a WorkloadEntry on the old port waits for no rule`, async () => {
    const { world, site } = await startSelecting();
    await using _ = world;
    await world.publish(site, [
      selecting(),
      OLD,
      workload("new", "10.1.0.2", 8000),
      rule(WITH_FILE),
    ]);
    assertEquals([await dialled(world), blocksOf(site)], [[8000, 8000], { [RULE]: "rejected" }]);
  });
}

/** The rules of the site that inherits a host, and of a further member. */
const HEIRS: Record<string, [IstioObject[], IstioObject[], string]> = {
  "has no TLS": [[], [rule(SIMPLE)], "10.3.0.1"],
  "lacks the grant for its rule": [[rule(WITH_FILE)], [], "10.2.0.1"],
};

for (const kind of ["single", "replica"] as const) {
  for (const [name, [ofHeir, ofMember, withTls]] of Object.entries(HEIRS)) {
    fullTest(`tls losses, ${kind}: no member loses TLS to a new owner that ${name}`, async () => {
      await using world = new World(kind, "merge", confinement(["*.pay.test", HOST]));
      const plaintext = await watchPlaintext(world);
      const owner = await world.connect("a", FILE);
      await served(world);
      await world.connect("b", [entry("10.2.0.1"), ...ofHeir]);
      await world.connect("c", [entry("10.3.0.1"), ...ofMember]);
      assertEquals(await served(world), [ADDRESS, "10.2.0.1", "10.3.0.1"]);
      await world.publish(owner, [PLAIN]);
      assertEquals([(await served(world)).length > 0, plaintext.has(withTls)], [true, false]);
    });
  }

  fullTest(`tls losses, ${kind}: an heir whose names are taken gets no plaintext`, async () => {
    await using world = new World(kind, "merge", {});
    const plaintext = await watchPlaintext(world);
    await world.connect("a", [entry("10.1.0.1", "pay", ["a.test"]), rule(SIMPLE, "pay", "a.test")]);
    await world.connect("b", [entry("10.2.0.1"), rule(SIMPLE)]);
    const owner = await world.connect("c", [
      entry("10.3.0.1", "till"),
      rule(SIMPLE, "till"),
      PLAIN,
    ]);
    assertEquals(await served(world), ["10.2.0.1", "10.3.0.1"]);
    await world.publish(owner, [PLAIN]);
    assertEquals([(await served(world)).includes("10.3.0.1"), [...plaintext]], [false, []]);
  });
}
