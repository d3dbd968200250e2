/** The guard holds a rename with its old half, and another source may take the new name meanwhile. */
import { assertEquals } from "@std/assert";
import { World } from "./world.ts";

function entry(name, host = name) {
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const endpoints = [{ address: "10.0.0.1" }];
  const spec = { hosts: [`${host}.test`], ports, resolution: "STATIC", endpoints };
  return { kind: "ServiceEntry", name: `shop/${name}`, spec };
}

const FILLERS = Array.from({ length: 20 }, (_, at) => entry(`filler-${at}`));

for (const kind of ["single", "replica"] as const) {
  Deno.test(`${kind}: a site of several members keeps a service whose held rename has lost its name`, async () => {
    const from = [{ source: "a*", site: "pair" }, { source: "*" }];
    await using world = new World(kind, "separate", { from });
    await world.receiver.start();
    const member = await world.connect("a1", [entry("pos"), ...FILLERS]);
    await world.publish(member, [entry("till", "pos")]);
    await world.connect("b", [entry("till")]);

    await world.publish(member, [entry("till", "pos"), ...FILLERS]);
    await world.time.sleep(30_000);
    const served = (await world.receiver.objects())
      .filter(({ name }) => !name.includes("filler"))
      .map(({ name, spec }) => `${name} ${spec.hosts}`);
    assertEquals(served.sort(), ["shop/pos pos.test", "shop/till till.test"]);
  });
}
