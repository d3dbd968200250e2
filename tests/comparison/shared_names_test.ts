/** The fleet reads a site's report under the site's own name for a shared entry. */
import { assertEquals } from "@std/assert";
import { entry } from "./tls_service.ts";
import { World } from "./world.ts";

for (const kind of ["single", "replica"] as const) {
  Deno.test(`shared names: the fleet has a member's own name for the entry (${kind})`, async () => {
    await using world = new World(kind, "merge");
    await world.receiver.start();
    await world.connect("fra", [entry("10.1.0.1")]);
    await world.connect("lis", [entry("10.2.0.1", "till")]);
    await world.time.sleep(3000);
    const { sites } = JSON.parse(await world.receiver.process.admin("GET", "/api/v1/fleet"));
    assertEquals(Object.fromEntries(sites.map(({ name, ownNames }) => [name, ownNames])), {
      fra: undefined,
      lis: { "shop/pay": "shop/till" },
    });
  });
}
