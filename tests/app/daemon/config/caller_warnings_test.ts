import { assert, assertEquals } from "@std/assert";
import { CALLER_RULES } from "../../../../lib/base/model/caller.ts";
import { discoveryRequestCodec } from "../../../../lib/base/wire/messages.ts";
import { CALL_HAZARD_RULES } from "../../../../lib/core/convert/analysis/call_hazards.ts";
import { openStream, Peer, PEER_PROTOCOLS, send } from "../peer.ts";
import { quickLaunch, Running } from "../running.ts";

const SERVICES = `services:
  - { name: pay, hosts: [pay.test], ports: ["80:443/HTTP"], tls: { caCertificates: /own.crt } }
  - { name: db, hosts: [db.test], ports: [6379/TCP], addresses: auto, tls: true }
  - name: orders
    ports: [80/HTTP]
    endpoints: [192.0.2.1, 192.0.2.2]
    timeout: 2s
    trafficPolicy:
      portLevelSettings:
        - { port: { number: 80 }, loadBalancer: { consistentHash: { useSourceIp: true } } }
`;

const ISTIOD_REQUEST = discoveryRequestCodec.encode({
  node: { id: "istiod", metadata: { fields: { GENERATOR: { stringValue: "api" } } } },
  typeUrl: "networking.istio.io/v1/ServiceEntry",
});

async function rulesInStatus(edge: Running): Promise<string[]> {
  const { findings } = await edge.status();
  return findings.map(({ rule }: { rule: string }) => rule).sort();
}

Deno.test("caller warnings: an instance without sinks reports them once istiod connects", async () => {
  assertEquals(CALLER_RULES, CALL_HAZARD_RULES.map(({ id }) => id));
  await using edge = await Running.start(quickLaunch(), SERVICES);
  using other = await Peer.open(edge.address, PEER_PROTOCOLS.sotw);
  await other.holds({
    "default/db": [],
    "default/pay": [],
    "default/orders": ["192.0.2.1", "192.0.2.2"],
  });
  assertEquals(await rulesInStatus(edge), []);
  assert(!edge.process.text.some((line) => CALLER_RULES.some((rule) => line.includes(rule))));

  const istiod = await openStream(edge.address, PEER_PROTOCOLS.sotw.path);
  send(istiod, ISTIOD_REQUEST);
  for (const rule of CALLER_RULES) await edge.logged(new RegExp(`pinnace.yaml:\\d+:\\d+.*${rule}`));
  const warnings = CALL_HAZARD_RULES.filter(({ severity }) => severity !== "note");
  assertEquals(await rulesInStatus(edge), warnings.map(({ id }) => id).sort());
  istiod.end();
});
