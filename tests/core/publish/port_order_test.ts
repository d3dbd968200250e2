/** Checks who gets a shared TCP port, in the listeners for Envoy and the entries for istiod. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { allocateAddress, AUTO_RANGE } from "../../../lib/base/model/auto_address.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { PortOrders } from "../../../lib/core/publish/ports/port_orders.ts";
import { Publisher } from "../../../lib/core/publish/publisher.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { Difference } from "../../../lib/core/snapshot/difference.ts";
import { emptySnapshot, makeSnapshot, type Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { decodeSnapshot } from "../../../lib/core/store/snapshot_file.ts";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import { envoyTranslator } from "../../../lib/core/view/envoy/translator.ts";
import { forIstiod } from "../../../lib/core/view/istiod_entries.ts";
import { NO_ADDRESSES } from "../../../lib/core/view/translator.ts";
import { createViewBuilder } from "../../../lib/core/view/view_builder.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { serviceEntryCodec } from "../../../lib/base/wire/messages.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";
import { fileOf } from "../store/snapshot_files.ts";
import { resourcesOf } from "../view/envoy/envoy_world.ts";
import { ScriptedStore } from "./loads.ts";

interface Database {
  readonly name: string;
  readonly host?: string;
  readonly ports?: readonly number[];
  readonly protocol?: string;
  readonly addresses?: readonly string[];
  readonly endpoint?: string;
  /** Its `creationTimestamp`, in seconds. */
  readonly created?: number;
  /** The remote source that sent it. */
  readonly source?: string;
}

const PORT = 5432;

const hostOf = ({ name, host = `${name}.test` }: Database) => host;

function entryOf(database: Database) {
  const { name, ports = [PORT], protocol = "TCP", addresses, created } = database;
  const body = serviceEntryCodec.pack({
    hosts: [hostOf(database)],
    addresses,
    ports: ports.map((number) => ({ name: `p${number}`, number, protocol })),
    resolution: "DNS",
    endpoints: [{ address: database.endpoint ?? `${name}.example` }],
  });
  const metadata = { namespace: "shop", name, labels: {}, annotations: {} };
  const time = created === undefined ? undefined : { seconds: created, nanos: 0 };
  return encodeResource(metadata, body, time, { timeCounts: true });
}

function withAuto(database: Database): Database {
  return { ...database, addresses: [allocateAddress(AUTO_RANGE, "shop", hostOf(database))] };
}

/** Publishes successive sets of services, and builds Envoy's view incrementally. */
class Site {
  snapshot: Snapshot;
  #orders = new PortOrders();
  readonly #catalogues = new CatalogueBuilder();
  readonly #views = createViewBuilder(envoyTranslator);

  constructor(...databases: Database[]) {
    this.publish(...databases);
  }

  publish(...databases: Database[]): this {
    const empty = emptySnapshot(SETTINGS);
    const entries = Collection.of(MCP_RESOURCE_TYPE_URL, databases.map(entryOf));
    const collections = new Map(empty.collections).set("ServiceEntry", entries);
    const sources = databases.filter(({ source }) => source).map(({ name, source }) => ({
      name: `shop/${name}`,
      version: source,
      bytes: new Uint8Array(0),
    }));
    const origins = new Map([["ServiceEntry", Collection.of(MCP_RESOURCE_TYPE_URL, sources)]]);
    const parts = { ...empty, collections, ...(sources.length > 0 && { origins }) };
    this.snapshot = makeSnapshot({ ...parts, portOrder: this.#orders.next(this.snapshot, parts) });
    return this;
  }

  restart(): this {
    this.snapshot = decodeSnapshot(fileOf(this.snapshot)).snapshot;
    this.#orders = new PortOrders();
    return this;
  }

  get view() {
    return this.#views.build(this.#catalogues.build(this.snapshot), NO_ADDRESSES);
  }

  listener(port = PORT) {
    return Object.values(resourcesOf(this.view)).flatMap((all) => all[`outbound|${port}`] ?? [])[0];
  }

  /** Returns the host that gets Envoy's connections to an address, or else to any. */
  envoy(port = PORT, address?: string): string | undefined {
    const chain = this.listener(port)?.filterChains.find(({ name, filterChainMatch }) =>
      name.startsWith("tcp") && filterChainMatch?.prefixRanges?.[0].addressPrefix === address
    );
    return chain?.filters[0].typedConfig.cluster.split("|").at(-1);
  }

  /** Returns the first host on the port in istiod's order: by creation time, then by host. */
  istiod(port = PORT): string | undefined {
    const { collections, portOrder } = this.snapshot;
    const sent = forIstiod("ServiceEntry", collections.get("ServiceEntry"), { portOrder });
    const entries = Array.from(sent, (one) => decodeEntry(one))
      .filter(({ entry }) => entry.ports.some(({ number }) => number === port));
    entries.sort((a, b) =>
      a.createTime.seconds - b.createTime.seconds || a.createTime.nanos - b.createTime.nanos ||
      (a.entry.hosts[0] < b.entry.hosts[0] ? -1 : 1)
    );
    return entries[0]?.entry.hosts[0];
  }

  assertHolder(database: Database, port = PORT): this {
    assertEquals([this.envoy(port), this.istiod(port)], [hostOf(database), hostOf(database)]);
    return this;
  }
}

const [ANALYTICS, BILLING, ORDERS] = ["analytics", "billing", "orders"].map((name) => ({ name }));

Deno.test("port order: the port passes to the services in their order of arrival", () => {
  const site = new Site(ORDERS).publish(ORDERS, BILLING).assertHolder(ORDERS);
  site.restart().publish(ORDERS, BILLING, ANALYTICS).assertHolder(ORDERS);
  site.restart().publish(BILLING, ANALYTICS).assertHolder(BILLING);
  site.publish(ORDERS, BILLING, ANALYTICS).assertHolder(BILLING);
  site.publish(ORDERS, ANALYTICS).assertHolder(ANALYTICS);
  assertEquals(site.publish().snapshot.portOrder, undefined);
});

Deno.test("port order: nothing is stored for services that clients can tell apart", () => {
  const others = [
    { name: "a", ports: [3306] },
    { name: "b", addresses: ["240.0.0.1"] },
    { name: "c", protocol: "HTTP" },
  ];
  assertEquals(new Site(ORDERS).publish(ORDERS, ...others).snapshot.portOrder, undefined);
});

Deno.test("port order: a store without one keeps each client's order by name", () => {
  const [first, second] = [{ name: "a", host: "z.test" }, { name: "b", host: "y.test" }];
  const site = new Site(first, second).restart().publish(first, second, { name: "0" });
  assertEquals([site.envoy(), site.istiod()], ["z.test", "y.test"]);
  site.publish({ ...first, name: "c" }, { ...second, host: "zz.test" });
  assertEquals([site.envoy(), site.istiod()], ["z.test", "zz.test"]);
});

Deno.test("port order: services that are renamed together keep their order", () => {
  const site = new Site(ANALYTICS, BILLING, ORDERS);
  const holder = { name: "x", endpoint: "analytics.example" };
  site.publish(holder, { name: "y", endpoint: "billing.example" }, ORDERS).assertHolder(holder);
  site.publish({ name: "y", endpoint: "billing.example" }, ORDERS).assertHolder({ name: "y" });
});

Deno.test("port order: an older service that gains the port does not take it", () => {
  const site = new Site({ ...ANALYTICS, ports: [3306] }, ORDERS);
  const mysql = { name: "a", ports: [3306] };
  site.publish({ ...ANALYTICS, ports: [3306] }, ORDERS, mysql);
  site.publish({ ...ANALYTICS, ports: [3306, PORT] }, ORDERS, mysql);
  site.assertHolder(ORDERS).assertHolder(ANALYTICS, 3306);

  const addressed = new Site({ ...ANALYTICS, addresses: ["240.0.0.1"] }, ORDERS);
  addressed.publish(ANALYTICS, ORDERS).assertHolder(ORDERS);
});

Deno.test("port order: an unrelated service that replaces the holder is a newcomer", () => {
  const site = new Site(ORDERS).publish(ORDERS, BILLING);
  site.publish(ANALYTICS, BILLING).assertHolder(BILLING);
});

Deno.test("port order: the older service keeps a shared address", () => {
  const [orders, analytics] = [ORDERS, ANALYTICS].map((one) => ({
    ...one,
    addresses: ["240.0.0.1"],
  }));
  const site = new Site(orders).publish(orders, analytics);
  assertEquals([site.envoy(PORT, "240.0.0.1"), site.istiod()], ["orders.test", "orders.test"]);
});

Deno.test("port order: the older service keeps Envoy's own address under `addresses: auto`", () => {
  const site = new Site(ORDERS).publish(ORDERS, BILLING);
  site.publish(...[ORDERS, BILLING].map(withAuto));
  site.publish(...[ORDERS, BILLING, ANALYTICS].map(withAuto));
  assertEquals(site.envoy(), "orders.test");
  assertEquals(site.envoy(PORT, withAuto(ANALYTICS).addresses[0]), "analytics.test");
  assertEquals(site.view.findings.map(({ key }) => key), ["shop/billing", "shop/analytics"]);
  assertMatch(site.view.findings[0].message, /at Envoy's own address go to shop\/orders;/);
});

Deno.test("port order: on a port without a protocol, unknown HTTP hosts stay with the older", () => {
  const [orders, analytics] = [ORDERS, ANALYTICS].map((one) => ({ ...one, protocol: "" }));
  const site = new Site(orders).publish(orders, analytics).assertHolder(orders);
  const [{ virtualHosts }] = Object.values(resourcesOf(site.view)).flatMap((all) =>
    all[PORT] ?? []
  );
  const fallback = virtualHosts.find(({ domains }) => domains.includes("*"));
  assertEquals(fallback.name, "other hosts as orders.test:5432");
});

Deno.test("port order: a newcomer follows a `creationTimestamp`, and istiod gets its own", () => {
  const orders = { ...ORDERS, created: 1_700_000_000 };
  const site = new Site(orders).publish(orders, ANALYTICS).assertHolder(orders);
  site.publish(orders, ANALYTICS, { ...BILLING, created: 1_600_000_000 });
  assertEquals([site.envoy(), site.istiod()], ["orders.test", "billing.test"]);
});

Deno.test("port order: a remote source gains nothing by backdating its entry", () => {
  const backdated = { ...BILLING, source: "fra", created: 1000 };
  const site = new Site(ORDERS).publish(ORDERS, backdated).assertHolder(ORDERS);
  site.restart().publish(ORDERS, { ...backdated, created: 10 }).assertHolder(ORDERS);
  site.publish(backdated, ANALYTICS).assertHolder(BILLING);

  const dated = { ...BILLING, source: "fra", created: 1_700_000_000 };
  const upgraded = new Site(ORDERS, dated).publish(ORDERS, backdated);
  assertEquals(upgraded.istiod(), "orders.test");
});

Deno.test("port order: a rollback restores the place of a removed service", () => {
  const site = new Site(ORDERS).publish(ORDERS, ANALYTICS);
  const before = site.snapshot;
  const removal = new Difference(before, site.publish(ORDERS).snapshot);
  site.snapshot = removal.revertIn(site.snapshot);
  site.assertHolder(ORDERS);
});

Deno.test("port order: services that come and go leave the others' filters and chains", () => {
  const addressed = { ...BILLING, addresses: ["240.0.0.1"] };
  const edits = [
    [[ORDERS], [ORDERS, addressed]],
    [[withAuto(ORDERS)], [ORDERS, ANALYTICS].map(withAuto)],
    [[BILLING, ORDERS].map(withAuto), [withAuto(ORDERS)]],
  ];
  for (const [before, after] of edits) {
    const site = new Site(...before);
    const old = site.listener();
    const { listenerFilters, filterChains } = site.publish(...after).listener();
    assertEquals(listenerFilters, old.listenerFilters);
    const own = old.filterChains.filter(({ name }) => name.includes("orders"));
    assert(own.length > 0);
    for (const chain of own) {
      assertEquals(filterChains.find(({ name }) => name === chain.name), chain);
    }
  }
});

Deno.test("port order: the order in which sources arrive during a warm-up does not count", async () => {
  for (const isWarmingUp of [true, false]) {
    const cache = new SnapshotCache();
    const options = { cache, store: new ScriptedStore(), clock: new FakeClock() };
    await using publisher = new Publisher({ ...options, isWarmingUp: () => isWarmingUp });
    for (const { name, version, bytes } of [ORDERS, ANALYTICS].map(entryOf)) {
      const change = { names: [name], versions: [version], lengths: [bytes.length], bytes };
      const changes = [{ kind: "ServiceEntry", ...change, removed: [] }];
      publisher.take(
        { usable: true, settings: SETTINGS, changes },
        { full: false, changedAt: 0, causes: [] },
      );
      await publisher.idle();
    }
    const site = Object.assign(new Site(), { snapshot: cache.current.snapshot });
    site.assertHolder(isWarmingUp ? ANALYTICS : ORDERS);
  }
});

Deno.test("port order: no sequence of edits takes the port from a service that stays", async () => {
  const name = fc.stringMatching(/^[a-z]{2}$/);
  const edit = fc.record({
    kind: fc.constantFrom("add", "remove", "rename", "rehost", "both", "endpoint", "restart"),
    name,
    index: fc.nat(),
  });
  const batches = fc.array(fc.array(edit, { minLength: 1, maxLength: 3 }), { maxLength: 12 });
  const property = fc.property(fc.array(name, { maxLength: 4 }), batches, (names, batches) => {
    let count = 0;
    const create = (prefix: string) => {
      const name = `${prefix}${count++}`;
      return { name, host: `${name}.test`, endpoint: `${name}.example` };
    };
    const databases = names.map(create);
    const site = new Site(...databases);
    const holders = () => [site.envoy(), site.istiod()];
    for (const batch of batches) {
      const before = holders().map((host) => databases.find((one) => one.host === host));
      const edited = new Set();
      for (const { kind, name, index } of batch) {
        const [fresh, target] = [create(name), databases[index % databases.length]];
        if (kind === "restart") site.restart();
        else if (kind === "add") databases.push(fresh);
        else if (target === undefined || edited.has(target)) continue;
        else if (kind === "remove") databases.splice(databases.indexOf(target), 1);
        else if (kind === "endpoint") target.endpoint = fresh.endpoint;
        if (kind === "rename" || kind === "both") target.name = fresh.name;
        if (kind === "rehost" || kind === "both") target.host = fresh.host;
        edited.add(target);
      }
      site.publish(...databases);
      holders().forEach((host, client) => {
        if (databases.includes(before[client])) assertEquals(host, before[client].host);
      });
    }
  });
  await fc.assert(property, runs(600));
});
