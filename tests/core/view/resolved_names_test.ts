import { assertEquals, assertNotEquals } from "@std/assert";
import { DnsCache } from "../../../lib/core/net/dns/dns_cache.ts";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import { VIEW_BUILDERS } from "../../../lib/core/view/view_builders.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { anEntry, snapshotOf } from "./istio_objects.ts";

Deno.test("resolved names: a view reads them again only after the DNS cache changed", async () => {
  await using cache = new DnsCache({
    resolve: () => Promise.resolve(["192.0.2.1"]),
    clock: new FakeClock(),
    random: () => 0.5,
    onChange: () => {},
  });
  let reads = 0;
  const addresses = {
    get version() {
      return cache.version;
    },
    get(host: string) {
      reads++;
      return cache.get(host);
    },
  };
  const entry = { ...anEntry(["a.test"]), resolution: "DNS", endpoints: [] } as const;
  const catalogue = new CatalogueBuilder().build(snapshotOf({ ServiceEntry: { "a/a": entry } }));
  const builder = VIEW_BUILDERS.dubbo();
  const endpoints = (one = builder) =>
    one.build(catalogue, addresses).collections.get("ClusterLoadAssignment")!.version;
  const unresolved = endpoints();
  for (const names of [["a.test"], []]) {
    cache.setNames(names);
    await settle();
    const now = endpoints();
    assertEquals(now, endpoints(VIEW_BUILDERS.dubbo()));
    (names.length > 0 ? assertNotEquals : assertEquals)(now, unresolved);
    reads = 0;
    assertEquals([endpoints(), reads], [now, 0]);
  }
});
