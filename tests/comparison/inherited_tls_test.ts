/** Two sites have the same service and rule. Its entry never passes on without that rule's TLS. */
import { assertEquals, assertMatch } from "@std/assert";
import { makesCallersEncrypt } from "../../lib/base/model/rule_tls.ts";
import { fullTest } from "../scale.ts";
import type { IstioObject } from "./streams.ts";
import { addressesIn, blocksOf, entry, HOST, LIMIT, rule, served, TLS } from "./tls_service.ts";
import { World } from "./world.ts";

const BANK = "api.bank.test";
const SHARED = "DestinationRule shop/encrypt";
const PAY = [entry("10.1.0.1"), rule(TLS, "encrypt")];
const bank = (ruleName: string) => [entry("10.1.0.2", "bank", [BANK]), rule(TLS, ruleName, BANK)];
const baseOf = (site: string) => entry("10.9.0.1", site, [`${site}.test`]);

function isPlaintext(objects: readonly IstioObject[]): boolean {
  return addressesIn(objects).length > 0 &&
    !objects.some(({ spec }) => spec.host === HOST && makesCallersEncrypt(spec));
}

async function twoSites(world: World) {
  const exposing: string[] = [];
  await world.receiver.start();
  const fra = await world.connect("fra", [baseOf("fra"), ...PAY]);
  const ams = await world.connect("ams", [baseOf("ams"), ...PAY]);
  await served(world);
  world.receiver.onWrite = (objects, write) => void (isPlaintext(objects) && exposing.push(write));
  const publish = async (objects: readonly IstioObject[]) => {
    await world.publish(fra, [baseOf("fra"), ...objects]);
    await served(world);
  };
  return { fra, ams, exposing, publish };
}

/** The files of the first site, one after another. */
const EDITS: Readonly<Record<string, IstioObject[][]>> = {
  "gives the rule another host": [bank("encrypt")],
  "gives the rule another host later": [[rule(TLS, "encrypt")], bank("encrypt")],
  "takes the TLS from the rule": [[rule(LIMIT, "encrypt")]],
};

for (const kind of ["single", "replica"] as const) {
  for (const mode of ["separate", "merge"] as const) {
    const title = `inherited tls, ${kind}, ${mode}`;

    for (const [name, files] of Object.entries(EDITS)) {
      for (const isOffline of [true, false]) {
        const other = isOffline ? "offline" : "connected";
        fullTest(
          `${title}: the owner drops the entry and ${name}, with the other site ${other}`,
          async () => {
            await using world = new World(kind, mode);
            const { fra, ams, exposing, publish } = await twoSites(world);
            if (isOffline) ams.leave();
            for (const file of files) await publish(file);
            assertEquals([...new Set(await served(world))], ["10.1.0.1"]);
            assertEquals(blocksOf(fra)[SHARED], "conflict");
            assertMatch(fra.blocks.get(SHARED)!.remedy, /another name|rename|same rules/);

            await publish(bank("other"));
            assertEquals([await served(world, BANK), blocksOf(fra)], [["10.1.0.2"], {}]);
            assertEquals([await served(world), exposing], [["10.1.0.1"], []]);
          },
        );
      }
    }

    fullTest(`${title}: the edit passes once the other site has made it too`, async () => {
      await using world = new World(kind, mode);
      const { fra, ams, publish } = await twoSites(world);
      await publish(bank("encrypt"));
      await world.publish(ams, [baseOf("ams"), ...bank("encrypt")]);
      assertEquals(
        [await served(world), [...new Set(await served(world, BANK))]],
        [[], ["10.1.0.2"]],
      );
      assertEquals([blocksOf(fra), blocksOf(ams)], [{}, {}]);
    });

    fullTest(
      `${title}: an owner that keeps its entry decides on its TLS, unless it shares it`,
      async () => {
        await using world = new World(kind, mode);
        const { fra, exposing, publish } = await twoSites(world);
        await publish([entry("10.1.0.1"), rule(LIMIT, "encrypt")]);
        const expected = mode === "merge" ? [{ [SHARED]: "conflict" }, false] : [{}, true];
        assertEquals([blocksOf(fra), exposing.length > 0], expected);
      },
    );
  }
}
