/** An entry that cannot be deleted still gets requests, which need its rule. */
import { assertEquals } from "@std/assert";
import { jsonResponse } from "../../../comparison/memory_api.ts";
import { World } from "../../../comparison/world.ts";

function service(name) {
  const host = `${name}.example.org`;
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const endpoints = [{ address: "10.0.0.1" }];
  return Object.entries({
    ServiceEntry: { hosts: [host], ports, resolution: "STATIC", endpoints },
    DestinationRule: { host, trafficPolicy: { tls: { mode: "SIMPLE" } } },
  }).map(([kind, spec]) => ({ kind, name: `shop/${name}`, spec }));
}

for (const mode of ["separate", "merge"]) {
  Deno.test(`replica, ${mode}: a rule stays until its entry has been deleted`, async () => {
    await using world = new World("replica", mode);
    const { send } = world.cluster;
    let isFailing = true;
    world.cluster.send = (request, forward) => {
      const { method, path, json = "" } = request;
      const deletesEntry = method === "DELETE" && path.includes("/serviceentries/");
      const fails = isFailing && deletesEntry && !`${path}${json}`.includes("dryRun");
      return fails ? jsonResponse(500, { message: "etcd is slow" }) : send(request, forward);
    };
    const remaining = async () => {
      await world.time.sleep(30_000);
      return (await world.receiver.objects())
        .filter(({ kind, name }) => name === "shop/pos" && kind !== "WorkloadEntry")
        .map(({ kind }) => kind);
    };
    await world.receiver.start();
    const others = ["cam", "till"].flatMap(service);
    const site = await world.connect("a", [...others, ...service("pos")]);
    assertEquals(await remaining(), ["ServiceEntry", "DestinationRule"]);

    await world.publish(site, others);
    assertEquals(await remaining(), ["ServiceEntry", "DestinationRule"]);

    isFailing = false;
    assertEquals(await remaining(), []);
  });
}
