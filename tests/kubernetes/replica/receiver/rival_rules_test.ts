/** A rule that Pinnace does not manage gets a warning if it can cancel a key other than `tls`. */
import { assertEquals, assertMatch } from "@std/assert";
import { CANCELLED_KEY_RULE } from "../../../../lib/base/model/blocks.ts";
import { World } from "../../../comparison/world.ts";

const HOST = "pay.shop.svc.cluster.local";
const RULES = "/apis/networking.istio.io/v1/namespaces/shop/destinationrules";
const NAMES_RIVAL = /`trafficPolicy` may not apply: the DestinationRule shop\/limits /;

function service(address) {
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  return Object.entries({
    ServiceEntry: { hosts: [HOST], ports, resolution: "STATIC", endpoints: [{ address }] },
    DestinationRule: { host: HOST, trafficPolicy: { loadBalancer: { simple: "RANDOM" } } },
  }).map(([kind, spec]) => ({ kind, name: "shop/pay", spec }));
}

for (const [mode, names] of [["separate", ["a"]], ["merge", ["a", "b"]]]) {
  Deno.test(`replica, ${mode}: tells its sites and the fleet of a rule that cancels a key`, async () => {
    await using world = new World("replica", mode);
    const get = async (path) => JSON.parse(await world.receiver.process.admin("GET", path));
    const addRival = () => {
      const trafficPolicy = { connectionPool: { tcp: { maxConnections: 100 } } };
      const json = JSON.stringify({
        metadata: { name: "limits" },
        spec: { host: "pay", trafficPolicy },
      });
      return world.cluster.send({ method: "POST", path: RULES, json });
    };
    const warnings = async () => {
      await world.time.sleep(6000);
      const { findings } = await get("/api/v1/status");
      const fleet = await get("/api/v1/fleet");
      assertEquals(sites.map(({ blocks }) => blocks.size), names.map(() => 0));
      return [
        findings.filter(({ rule }) => rule === CANCELLED_KEY_RULE).map(({ message }) => message),
        sites.flatMap(({ blocks }) => blocks.altered).map((one) => one.hasRival && one.reason),
        fleet.sites.flatMap(({ problems }) => problems).map(({ message }) => message),
      ];
    };
    const assertWarnedOnce = async () => {
      for (const messages of await warnings()) {
        assertEquals(messages.length, names.length);
        for (const message of messages) assertMatch(message, NAMES_RIVAL);
      }
    };

    await addRival();
    await world.receiver.start();
    const sites = [];
    for (const [at, name] of names.entries()) {
      sites.push(await world.connect(name, service(`10.0.0.${at + 1}`)));
    }
    await assertWarnedOnce();

    await world.cluster.send({ method: "DELETE", path: `${RULES}/limits`, json: "{}" });
    assertEquals(await warnings(), [[], [], []]);

    await addRival();
    await assertWarnedOnce();
  });
}
