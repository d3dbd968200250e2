import { assertEquals, assertMatch } from "@std/assert";
import { primaryRouteFindings } from "../../../lib/core/plugin/primary_route_findings.ts";
import { emptySnapshot } from "../../../lib/core/snapshot/snapshot.ts";
import type { IstioObject } from "../../comparison/streams.ts";
import { HOST, plainEntry, primaryEntry, resourceOf, switchRoute } from "../../primary_objects.ts";

const ENTRY = primaryEntry("10.0.0.1");
const TO_HOST = [{ destination: { host: HOST } }];

function rival(spec: object): IstioObject {
  return { kind: "VirtualService", name: "web/other", spec: { hosts: [HOST], ...spec } };
}

/** Returns the messages for two istiods that get these objects. */
function messagesFor(objects: readonly IstioObject[], more: object = {}): string[] {
  const collections = new Map(emptySnapshot({}).collections);
  for (const one of objects) {
    collections.set(one.kind, collections.get(one.kind)!.patch([resourceOf(one)], []));
  }
  const istiod = {
    kind: "istio",
    key: 1,
    desired: { view: { collections } },
    accepted: (kind: string) => collections.get(kind),
    requests: () => true,
    ...more,
  };
  return primaryRouteFindings([istiod, istiod], []).map(({ message }) => message);
}

Deno.test("primary route findings: a view with the entry but not its route is named once", () => {
  assertEquals(messagesFor([ENTRY]), [
    "connections may stay on a former primary: a peer gets no route that follows its primary",
  ]);
  assertMatch(messagesFor([ENTRY, rival({ tcp: [{ route: TO_HOST }] })]).join(), /gets no route/);
  assertMatch(messagesFor([ENTRY], { requests: () => false }).join(), /does not request/);
});

Deno.test("primary route findings: none if the route arrives, or is not needed", () => {
  const ports = [{ number: 80, name: "http", protocol: "HTTP" }];
  assertEquals(messagesFor([ENTRY, switchRoute(7)]), []);
  assertEquals(messagesFor([plainEntry("10.0.0.1")]), []);
  assertEquals(messagesFor([{ ...ENTRY, spec: { ...ENTRY.spec, ports } }]), []);
  assertEquals(messagesFor([ENTRY], { accepted: () => undefined, requests: () => false }), []);
});

Deno.test("primary route findings: a rival counts if it routes the same callers and port", () => {
  const hasRival = (spec: object, own = switchRoute(7)): boolean =>
    /web\/other for ledger\.test/.test(messagesFor([ENTRY, own, rival(spec)]).join());
  const tcp = [{ route: TO_HOST }];
  const local = { ...switchRoute(7), spec: { ...switchRoute(7).spec, exportTo: ["."] } };
  assertEquals(hasRival({ tcp }), true);
  assertEquals(hasRival({ tcp: [{ match: [{ port: 5432 }], route: TO_HOST }] }), true);
  assertEquals(hasRival({ tcp, exportTo: ["."] }), true);
  assertEquals(hasRival({ tcp, exportTo: ["."] }, local), false);
  assertEquals(hasRival({ tcp: [{ match: [{ port: 6432 }], route: TO_HOST }] }), false);
  assertEquals(hasRival({ tcp, gateways: ["ingress"] }), false);
  assertEquals(hasRival({ http: tcp }), false);
});
