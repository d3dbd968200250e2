/** A single receiver's own files own a shared host, and never wait. */
import { assertEquals } from "@std/assert";
import { keyOf } from "../../../lib/base/model/blocks.ts";
import type { IstioObject } from "../../comparison/streams.ts";
import { rule, SIMPLE, watchPlaintext } from "../../comparison/tls_rules.ts";
import { blocksOf, ENTRY, entry, RULE, served } from "../../comparison/tls_service.ts";
import { World } from "../../comparison/world.ts";
import { fullTest } from "../../scale.ts";

const ADDRESS = "10.1.0.1";

function configureFiles({ receiver }: World, objects: readonly IstioObject[]): void {
  const manifests = objects.map(({ kind, name, spec }) => ({
    apiVersion: "networking.istio.io/v1",
    kind,
    metadata: { namespace: "shop", name: name.split("/")[1] },
    spec,
  }));
  receiver.process.configure({}, manifests);
}

const LOCAL = entry("10.0.0.1");

/** The receiver's own files, before they have only {@link LOCAL}. */
const OWN_FILES: Record<string, IstioObject[]> = {
  "drop TLS": [LOCAL, rule(SIMPLE)],
  "take over the host without TLS": [],
};

for (const [name, before] of Object.entries(OWN_FILES)) {
  for (const isStopped of [false, true]) {
    const when = isStopped ? "before a start" : "while it runs";
    fullTest(
      `exposed members: one with TLS leaves if the receiver's files ${name} ${when}`,
      async () => {
        await using world = new World("single", "merge");
        configureFiles(world, before);
        const plaintext = await watchPlaintext(world);
        const file = [entry(ADDRESS), rule(SIMPLE)];
        let site = await world.connect("a", file);
        await world.connect("b", [entry("10.2.0.1")]);
        assertEquals((await served(world)).includes(ADDRESS), true);

        if (isStopped) await world.receiver.process.stop();
        configureFiles(world, [LOCAL]);
        if (isStopped) {
          await world.receiver.start();
          await served(world);
          site = await world.connect("a", file);
        }
        assertEquals(await served(world), ["10.0.0.1", "10.2.0.1"]);
        assertEquals([plaintext.has(ADDRESS), blocksOf(site)[ENTRY]], [false, RULE]);
        assertEquals((await world.receiver.objects()).map(keyOf), [ENTRY]);

        configureFiles(world, [LOCAL, rule(SIMPLE)]);
        assertEquals(
          [await served(world), blocksOf(site)],
          [["10.0.0.1", ADDRESS, "10.2.0.1"], {}],
        );
      },
    );
  }
}
