/** `movingFrom` changes only the report: a host passes to the new site as it does without the key. */
import { assertEquals } from "@std/assert";
import { MOVING_FROM_ANNOTATION } from "../../lib/base/model/site_move.ts";
import { fullTest } from "../scale.ts";
import type { IstioObject } from "./streams.ts";
import { rule, SIMPLE } from "./tls_rules.ts";
import { addressesIn, blocksOf, entry, HOST, RULE, served } from "./tls_service.ts";
import { World } from "./world.ts";

const [A, B, C] = ["10.1.0.1", "10.2.0.1", "10.3.0.1"] as const;
const OTHER = entry("10.9.0.1", "other", ["other.pay.test"]);

const moving = (address: string): IstioObject => ({
  ...entry(address),
  annotations: { [MOVING_FROM_ANNOTATION]: "old" },
});

/** The result collects the host's states from now on, each with its addresses. */
function watch({ receiver }: World): Set<string> {
  const states = new Set<string>();
  receiver.onWrite = (objects) => {
    const hasEntry = objects.some(({ spec }) => spec.hosts?.includes(HOST));
    states.add(hasEntry ? addressesIn(objects).join() || "no endpoints" : "no entry");
  };
  return states;
}

for (const kind of ["single", "replica", "unreplicated"] as const) {
  for (const rules of [[], [rule(SIMPLE)]]) {
    const title = `${kind}, ${rules.length > 0 ? "TLS" : "plaintext"}`;

    fullTest(`${title}: an identical entry with movingFrom precedes a waiting one`, async () => {
      await using world = new World(kind);
      await world.receiver.start();
      const old = await world.connect("old", [entry(A), ...rules, OTHER]);
      await served(world);
      await world.connect("third", [entry(C), ...rules]);
      const heir = await world.connect("new", [moving(A), ...rules]);
      assertEquals([await served(world), blocksOf(heir)], [[A], {}]);
      const states = watch(world);
      await world.publish(old, [OTHER]);
      assertEquals([await served(world), [...states.add(A)]], [[A], [A]]);
    });

    fullTest(`${title}: an entry with movingFrom and other endpoints takes over`, async () => {
      await using world = new World(kind);
      await world.receiver.start();
      const old = await world.connect("old", [entry(A), ...rules, OTHER]);
      await served(world);
      await world.connect("new", [moving(B), ...rules]);
      assertEquals(await served(world), [A]);
      const states = watch(world);
      await world.publish(old, [OTHER]);
      assertEquals(await served(world), [B]);
      states.delete(A);
      // On replicas, each of the two sites makes its own write.
      assertEquals([...states], kind === "replica" ? ["no endpoints", B] : [B]);
    });
  }

  fullTest(`${kind}: the differing rule of an identical entry waits for the move`, async () => {
    await using world = new World(kind);
    await world.receiver.start();
    const old = await world.connect("old", [entry(A), rule(SIMPLE), OTHER]);
    await served(world);
    const heir = await world.connect("new", [moving(A), rule({ ...SIMPLE, sni: "pay.test" })]);
    assertEquals([await served(world), blocksOf(heir)], [[A], { [RULE]: "moving" }]);
    const states = watch(world);
    await world.publish(old, [OTHER]);
    assertEquals([await served(world), [...states.add(A)], blocksOf(heir)], [[A], [A], {}]);
  });
}
