import { assertEquals } from "@std/assert";
import { Analysis } from "../../../../lib/core/convert/analysis/analyse.ts";
import { CONTEXT, objectOf, type TestObject } from "./findings.ts";

const SUPPLIED = ["*.default-group.public.nacos", "*.legacy.svc.cluster.local"]
  .map((pattern) => ({ source: "nacos://a:8848", pattern }));

const ORDERS = "orders.default-group.public.nacos";

function findingsOf(...objects: readonly TestObject[]): string[] {
  return new Analysis().run(objects.map(objectOf), { ...CONTEXT, supplied: SUPPLIED })
    .map(({ finding: { rule, hint } }) => `${rule}: ${hint}`);
}

function route(destination: object): TestObject {
  const spec = { hosts: [ORDERS], http: [{ route: [{ destination }] }] };
  return { kind: "VirtualService", name: "v", spec };
}

function policy(host: string): TestObject {
  const spec = { host, subsets: [{ name: "v1", labels: { version: "v1" } }] };
  return { kind: "DestinationRule", name: "d", spec };
}

Deno.test("supplied hosts: a registry's host, port and subset labels are not reported", () => {
  const destination = { host: ORDERS, subset: "v1", port: { number: 8080 } };
  assertEquals(findingsOf(route(destination), policy(ORDERS)), []);
});

Deno.test("supplied hosts: an undefined subset is reported, with or without a DestinationRule", () => {
  const wrong = route({ host: ORDERS, subset: "v3" });
  assertEquals(findingsOf(wrong, policy(ORDERS)), ["pinnace/unknown-subset: its subsets are v1"]);
  assertEquals(findingsOf(wrong), [
    "pinnace/unknown-subset: define the subset in a DestinationRule",
  ]);
});

Deno.test("supplied hosts: the registry's own spelling gets the served one as a hint", () => {
  const hint = `pinnace/unknown-host: did you mean ${ORDERS}? ` +
    "The hosts from nacos://a:8848 are lower-case DNS names";
  for (const host of ["orders.DEFAULT_GROUP.public.nacos", "orders.DEFAULT-GROUP.public.nacos"]) {
    assertEquals(findingsOf(route({ host }), policy(host)), [hint, hint]);
  }
});

Deno.test("supplied hosts: a typo outside the service's name gets the template as a hint", () => {
  for (const host of ["orders.public.nacos", "orders.default-group.public.nacso"]) {
    assertEquals(findingsOf(route({ host })), [
      "pinnace/unknown-host: correct the host; the registries in `include` supply only " +
      "*.default-group.public.nacos",
    ]);
  }
});

Deno.test("supplied hosts: a host in the cluster domain is not taken for a local service's typo", () => {
  const spec = { hosts: ["orders.shop.svc.cluster.local"], ports: [{ number: 80, name: "http" }] };
  const local: TestObject = { kind: "ServiceEntry", name: "orders", spec };
  assertEquals(findingsOf(local, policy("orders.legacy.svc.cluster.local")), []);
  assertEquals(findingsOf(local, policy("orders.legazy.svc.cluster.local")).length, 1);
});
