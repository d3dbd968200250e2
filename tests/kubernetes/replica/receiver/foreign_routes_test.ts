/** A route that Pinnace does not manage delays no edit, but gets a warning once it is broken. */
import { assertEquals, assertMatch } from "@std/assert";
import { World } from "../../../comparison/world.ts";

const HOST = "pos.shop.svc.cluster.local";
const ROUTES = "/apis/networking.istio.io/v1/namespaces/shop/virtualservices";

function routeTo(hosts, host, subset) {
  return { hosts, http: [{ route: [{ destination: { host, subset } }] }] };
}

function service(versions) {
  const endpoints = versions.map((version) => {
    return { address: `10.0.0.${version.length}`, labels: { version } };
  });
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  const subsets = versions.map((version) => ({ name: version, labels: { version } }));
  return Object.entries({
    ServiceEntry: { hosts: [HOST], ports, resolution: "STATIC", endpoints },
    DestinationRule: { host: HOST, subsets },
    VirtualService: routeTo([HOST], HOST, versions[0]),
  }).map(([kind, spec]) => ({ kind, name: "shop/pos", spec }));
}

for (const [mode, host] of [["separate", HOST], ["merge", HOST], ["separate", "pos"]]) {
  Deno.test(`replica, ${mode}: warns while an unmanaged route to ${host} lacks its subset`, async () => {
    await using world = new World("replica", mode);
    const putRoute = (method, path, subset) => {
      const spec = routeTo(["alias.example.org"], host, subset);
      const json = JSON.stringify({ metadata: { name: "theirs" }, spec });
      return world.cluster.send({ method, path, json });
    };
    const warnings = async () => {
      await world.time.sleep(20_000);
      const { findings } = JSON.parse(await world.receiver.process.admin("GET", "/api/v1/status"));
      return findings.filter(({ rule }) => rule === "pinnace/unknown-subset");
    };
    await world.receiver.start();
    const site = await world.connect("a", service(["green", "blue"]));
    await putRoute("POST", ROUTES, "blue");
    assertEquals(await warnings(), []);

    await world.publish(site, service(["green"]));
    const [warning, ...others] = await warnings();
    assertMatch(warning.message, /shop\/theirs that Pinnace does not manage .* subset blue of pos/);
    assertEquals([warning.severity, others, site.blocks.size], ["warning", [], 0]);

    await putRoute("PUT", `${ROUTES}/theirs`, "green");
    assertEquals(await warnings(), []);
    if (host !== HOST) return;
    await putRoute("PUT", `${ROUTES}/theirs`, "red");
    assertEquals((await warnings()).length, 1);
  });
}
