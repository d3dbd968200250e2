/** A replica that may not read Services warns of that, and still answers its sites. */
import { assertEquals, assertMatch } from "@std/assert";
import { SERVICE_HOST_RULE } from "../../../../lib/base/model/service_clash.ts";
import { jsonResponse } from "../../../comparison/memory_api.ts";
import { memoryCluster } from "../../../comparison/replica.ts";
import { World } from "../../../comparison/world.ts";

const ENTRY = {
  kind: "ServiceEntry",
  name: "shop/pos",
  spec: {
    hosts: ["pos.shop.svc.cluster.local"],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
    resolution: "STATIC",
    endpoints: [{ address: "10.200.0.1" }],
  },
};

for (const mode of ["separate", "merge"]) {
  Deno.test(`replica, ${mode}: serves a confined site without the right to read Services`, async () => {
    const memory = memoryCluster();
    const send = (request, forward) =>
      /\/services\b/.test(request.path)
        ? Promise.resolve(jsonResponse(403, { reason: "Forbidden", message: "it is forbidden" }))
        : memory.send(request, forward);
    const from = [{
      source: "*",
      confined: true,
      namespaces: ["shop"],
      endpointRanges: ["10.200.0.0/24"],
    }];
    await using world = new World("replica", mode, { from }, { ...memory, send });
    await world.receiver.start();
    const site = await world.connect("a", [ENTRY]);
    await world.time.sleep(6000);

    const { findings } = JSON.parse(await world.receiver.process.admin("GET", "/api/v1/status"));
    const warning = findings.find(({ rule }) => rule === SERVICE_HOST_RULE);
    assertMatch(warning.message, /cannot read the Services in shop/);
    const entries = (await world.receiver.objects()).filter(({ kind }) => kind === ENTRY.kind);
    assertEquals(entries.map(({ name }) => name), [ENTRY.name]);
    assertEquals([site.blocks.listed, site.blocks.altered], [[], []]);
  });
}
