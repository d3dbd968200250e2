/** An owner needs no majority for a move, if another of its entries continues the shared host. */
import { assertEquals } from "@std/assert";
import { addressesIn } from "./tls_service.ts";
import { World } from "./world.ts";

function entry(name, host, address) {
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const spec = { hosts: [`${host}.test`], ports, resolution: "STATIC", endpoints: [{ address }] };
  return { kind: "ServiceEntry", name: `shop/${name}`, spec };
}

for (const kind of ["single", "replica"] as const) {
  Deno.test(`${kind}: an owner's second entry takes over the host that its first leaves`, async () => {
    await using world = new World(kind, "merge");
    await world.receiver.start();
    const owner = await world.connect("a", [
      entry("first", "pos", "10.0.0.1"),
      entry("second", "till", "10.0.0.2"),
    ]);
    await world.connect("b", [entry("pos", "pos", "10.0.0.3")]);

    await world.publish(owner, [
      entry("first", "cam", "10.0.0.1"),
      entry("second", "pos", "10.0.0.2"),
    ]);
    await world.time.sleep(30_000);
    const objects = await world.receiver.objects();
    const served = objects.flatMap(({ spec }) => spec.hosts ?? [])
      .map((host) => [host, addressesIn(objects, host)]);
    assertEquals(Object.fromEntries(served), {
      "cam.test": ["10.0.0.1"],
      "pos.test": ["10.0.0.2", "10.0.0.3"],
    });
    assertEquals(owner.blocks.size, 0);
  });
}
