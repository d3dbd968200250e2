/** No port of a service with `tls` is served in plaintext, while the cluster refuses a write. */
import { assertEquals } from "@std/assert";
import { fullTest } from "../../../scale.ts";
import type { Replica } from "../../../comparison/replica.ts";
import { CONFINED, served, service, watchPlaintext } from "../../../comparison/tls_ports.ts";
import { blocksOf } from "../../../comparison/tls_service.ts";
import { World } from "../../../comparison/world.ts";

for (const mode of ["separate", "merge"] as const) {
  for (const edited of [[80], [80, 82]]) {
    fullTest(
      `replica, ${mode}: a renamed rule waits while the edit to ${edited} is denied`,
      async () => {
        await using world = new World("replica", mode, CONFINED);
        const replica = world.receiver as Replica;
        const plaintext = await watchPlaintext(world);
        const site = await world.connect("a", service([80, 81]));
        await served(world);
        replica.deniedText = "p80";
        const [entry, rule] = service(edited);
        await world.publish(site, [entry!, { ...rule!, name: "shop/renamed" }]);
        assertEquals([await served(world), [...plaintext]], [[[80, 81], [80, 81]], []]);

        replica.deniedText = undefined;
        assertEquals([await served(world), blocksOf(site)], [[edited, edited], {}]);
      },
    );
  }

  for (const refused of ["ServiceEntry", "DestinationRule"] as const) {
    for (const edited of [[80], [80, 82], [80, 81, 82]]) {
      const title = `replica, ${mode}: the edit to ${edited} survives a failing ${refused} webhook`;
      fullTest(title, async () => {
        await using world = new World("replica", mode, CONFINED);
        const replica = world.receiver as Replica;
        const plaintext = await watchPlaintext(world);
        const site = await world.connect("a", service([80, 81]));
        await served(world);
        replica.refusing = refused;
        await world.publish(site, service(edited));
        await served(world);

        replica.refusing = undefined;
        assertEquals(await served(world), [edited, edited]);
        assertEquals([blocksOf(site), [...plaintext]], [{}, []]);
      });
    }
  }
}
