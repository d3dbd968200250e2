/** A new entry waits for its TLS rule, while the cluster refuses writes or has a rule of that name. */
import { assertEquals } from "@std/assert";
import { fullTest } from "../../../scale.ts";
import type { Json } from "../../../comparison/memory_api.ts";
import { type Replica } from "../../../comparison/replica.ts";
import {
  confinement,
  rule,
  SIMPLE,
  watchPlaintext,
  WITH_FILE,
} from "../../../comparison/tls_rules.ts";
import { blocksOf, ENTRY, entry, RULE, served } from "../../../comparison/tls_service.ts";
import { World } from "../../../comparison/world.ts";

const RULES_PATH = "/apis/networking.istio.io/v1/namespaces/shop/destinationrules";

for (const mode of ["separate", "merge"] as const) {
  Deno.test(`replica, ${mode}: a new entry waits while a webhook denies its rule`, async () => {
    await using world = new World("replica", mode, confinement(["*.pay.test"]));
    const replica = world.receiver as Replica;
    replica.deniedText = "SIMPLE";
    const plaintext = await watchPlaintext(world);
    const site = await world.connect("a", [entry("10.1.0.1"), rule(SIMPLE)]);
    assertEquals([await served(world), await replica.objects()], [[], []]);
    assertEquals(blocksOf(site), { [RULE]: "rejected", [ENTRY]: RULE });

    replica.deniedText = undefined;
    assertEquals([await served(world), blocksOf(site), [...plaintext]], [["10.1.0.1"], {}, []]);
  });

  fullTest(`replica, ${mode}: the retry of a failed entry does not overtake its rule`, async () => {
    await using world = new World("replica", mode, confinement(["*.pay.test"]));
    const replica = world.receiver as Replica;
    replica.refusing = "ServiceEntry";
    const plaintext = await watchPlaintext(world);
    const site = await world.connect("a", [entry("10.1.0.1"), rule(SIMPLE)]);
    assertEquals(await served(world), []);

    replica.refusing = undefined;
    assertEquals([await served(world), blocksOf(site), [...plaintext]], [["10.1.0.1"], {}, []]);
  });

  fullTest(`replica, ${mode}: a rule with TLS that Pinnace does not manage is enough`, async () => {
    await using world = new World("replica", mode);
    const put = (method: string, path: string, tls: object) => {
      const json = JSON.stringify({ metadata: { name: "pay" }, spec: rule(tls).spec });
      return world.cluster.send({ method, path, json } as Json, undefined as Json);
    };
    await put("POST", RULES_PATH, { mode: "DISABLE" });
    await world.receiver.start();
    const site = await world.connect("a", [entry("10.1.0.1"), rule(WITH_FILE)]);
    assertEquals([await served(world), blocksOf(site)], [[], {
      [RULE]: "conflict",
      [ENTRY]: RULE,
    }]);

    await put("PUT", `${RULES_PATH}/pay`, SIMPLE);
    assertEquals([await served(world), blocksOf(site)], [["10.1.0.1"], { [RULE]: "conflict" }]);
  });
}
