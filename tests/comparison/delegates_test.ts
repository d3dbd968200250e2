/** A delegate has no hosts, so no conflict about a host may take it away. */
import { assertEquals } from "@std/assert";
import { World } from "./world.ts";

function delegate(weight) {
  const route = [{ destination: { host: "pos.example.org" }, weight }];
  return { kind: "VirtualService", name: "shop/pos", spec: { http: [{ route }] } };
}

for (const route of ["single", "replica"]) {
  Deno.test(`${route}: a delegate keeps its served version while its edit is invalid`, async () => {
    await using world = new World(route, "separate");
    const served = async () => {
      await world.time.sleep(30_000);
      return (await world.receiver.objects()).map(({ spec }) => spec.http[0].route[0].weight);
    };
    await world.receiver.start();
    const site = await world.connect("a", [delegate(100)]);
    assertEquals(await served(), [100]);

    await world.publish(site, [delegate(-1)]);
    assertEquals(await served(), [100]);
  });
}
