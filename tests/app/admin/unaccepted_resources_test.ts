import { assertEquals } from "@std/assert";
import { needingUnaccepted } from "../../../lib/app/admin/unaccepted_resources.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";

const WANTED = {
  Cluster: ["outbound|80||orders.test", "outbound|80|v1|stock.test", "outbound|5432||ledger.test"],
  ClusterLoadAssignment: [],
  Listener: ["outbound|80", "outbound|5432"],
  RouteConfiguration: ["80"],
};
const PORTS = { orders: 80, stock: 80, ledger: 5432 };

/** Returns the services that are affected if an Envoy has accepted everything but one resource. */
function affectedWithout(lacking: string): string[] {
  const collectionOf = (names: string[]) =>
    Collection.of("", names.map((name) => ({ name, version: "1", bytes: new Uint8Array() })));
  const collections = new Map(
    Object.entries(WANTED).map(([type, names]) => [type, collectionOf(names)]),
  );
  const accepted = (type: string) => collectionOf(WANTED[type].filter((one) => one !== lacking));
  const work = needingUnaccepted({ accepted }, { collections });
  let step = work.next();
  while (!step.done) step = work.next();
  return Object.keys(PORTS).filter((name) =>
    step.value({ spec: { hosts: [`${name}.test`], ports: [{ number: PORTS[name] }] } })
  );
}

Deno.test("a resource that Envoy rejects affects only the services of its port or host", () => {
  assertEquals(affectedWithout("outbound|5432"), ["ledger"]);
  assertEquals(affectedWithout("80"), ["orders", "stock"]);
  assertEquals(affectedWithout("outbound|80|v1|stock.test"), ["stock"]);
  assertEquals(affectedWithout("nothing"), []);
});
