/** Objects of a confined source that Envoy accepts singly, but not together. */
import { assertEquals, assertMatch } from "@std/assert";
import { admit } from "../../../lib/sources/grants/admission.ts";
import { claimsOf } from "../../../lib/sources/grants/claims.ts";
import { Holders } from "../../../lib/sources/grants/holders.ts";

const DOMAIN = "svc.cluster.local";
const [TILL, CAPITAL, STOCK] = ["till", "Till", "stock"].map((name) => `${name}.shop.${DOMAIN}`);

const endpoints = [{ address: "192.0.2.1" }];
const object = (kind, name, spec) => claimsOf({ kind, name: `shop/${name}` }, spec, [], DOMAIN);
const entry = (name, spec) => object("ServiceEntry", name, { hosts: [TILL], endpoints, ...spec });
const rule = (name, spec) => object("DestinationRule", name, { host: TILL, ...spec });
const routes = (name, sniHosts, more) =>
  object("VirtualService", name, { hosts: sniHosts, tls: [{ match: [{ sniHosts }] }], ...more });
const unchanged = (one) => ({ served: one, wanted: one });

const BOTH = entry("both", { hosts: [TILL, STOCK] });
const ROUND_ROBIN = { resolution: "DNS_ROUND_ROBIN" };
const trafficPolicy = { loadBalancer: { localityLbSetting: { distribute: [{}] } } };

function judge(candidates, more = {}) {
  const holders = new Holders().queries(new Set());
  const existing = { holders, ownerOf: () => "source", domain: DOMAIN };
  return admit(candidates, { namespaces: ["shop"], confined: true, ...more }, existing);
}

function refused(candidates, grants) {
  return [...judge(candidates, grants).refused.keys()].map((key) => key.split("/").at(-1));
}

const CASES = [
  ["ServiceEntry.hosts", [BOTH], entry("new", { hosts: [CAPITAL] })],
  ["ServiceEntry.resolution", [entry("a", ROUND_ROBIN)], entry("new", { resolution: "DNS" })],
  ["VirtualService.hosts", [BOTH], routes("new", [CAPITAL, STOCK])],
  ["VirtualService.tls.match.sniHosts", [BOTH, routes("a", [TILL])], routes("new", [TILL, STOCK])],
  [
    "DestinationRule.subsets.name",
    [BOTH, rule("a", { subsets: [{ name: "v1" }] })],
    rule("new", { subsets: [{ name: "V1" }] }),
  ],
  ["DestinationRule.trafficPolicy.loadBalancer.localityLbSetting.distribute", [
    entry("a", ROUND_ROBIN),
  ], rule("new", { subsets: [{ name: "v1", trafficPolicy }] })],
];

for (const [field, served, wanted] of CASES) {
  Deno.test(`disagreements: a newcomer needs the grant ${field}`, () => {
    const candidates = [{ wanted }, ...served.map(unchanged)];
    assertEquals(refused(candidates), ["new"]);
    assertEquals(refused([...served, wanted].map((one) => ({ wanted: one }))).length, 1);
    assertEquals(refused(candidates, { fields: [field] }), []);
    assertEquals(refused(candidates, { confined: false }), []);
    const upgraded = judge([...served, wanted].map(unchanged));
    assertEquals([upgraded.refused.size, upgraded.evicted], [0, []]);
    assertMatch(upgraded.tolerated[0].reason, /another object/);
  });
}

Deno.test("disagreements: an empty entry, which others can fill, shares no port with a DNS entry", () => {
  const on = (name, number) => ({ ports: [{ name, number, protocol: "HTTP" }] });
  const empty = unchanged(entry("a", { resolution: "STATIC", endpoints: [], ...on("http", 80) }));
  const refusedOn = (...port) =>
    refused([empty, { wanted: entry("new", { resolution: "DNS", ...on(...port) }) }]);
  assertEquals(refusedOn("web", 80), ["new"]);
  assertEquals(refusedOn("http", 81), ["new"]);
  assertEquals(refusedOn("web", 81), []);
});

Deno.test("disagreements: objects may change together, but not if one of them is kept back", () => {
  const change = (more) => [
    { served: entry("a"), wanted: entry("a", { hosts: [CAPITAL] }) },
    { served: routes("b", [TILL]), wanted: routes("b", [CAPITAL], more) },
  ];
  assertEquals(refused(change()), []);
  assertEquals(refused(change({ gateways: ["bank/gateway"] })), ["a", "b"]);
});
