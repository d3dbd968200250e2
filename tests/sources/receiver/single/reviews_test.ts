/** A single receiver judges again only the sources that a change concerns, and misses none. */
import { assertEquals } from "@std/assert";
import { hostsOfEntry } from "../../../../lib/core/snapshot/entry_hosts.ts";
import fc from "../../../fast_check.ts";
import { Sources } from "../../../../lib/sources/ingest/sources.ts";
import { MergeController } from "../../../../lib/sources/merge/merge_controller.ts";
import { LOCAL_PART } from "../../../../lib/core/publish/source_states.ts";
import { UnionConflicts } from "../../../../lib/sources/receiver/single/union_conflicts.ts";
import { addressesOf } from "../../../../lib/sites/tunnel/marks.ts";
import { FakeClock, settle } from "../../../base/util/fake_clock.ts";
import { Disk, NO_MERGE, RECEIVE, SIGNAL } from "../../ingest/sources_bench.ts";
import { runs } from "../../../scale.ts";
import { SETTINGS } from "../../../core/snapshot/snapshots.ts";
import { anEntry, snapshotOf } from "../../../core/view/istio_objects.ts";

const KINDS = ["ServiceEntry", "DestinationRule"];
const SHARED = "pos.example.org";
const CONFINED = {
  namespaces: ["shop"],
  confined: true,
  hosts: [SHARED],
  addresses: ["10.8.0.0/16"],
};
const SILENT = { logger: () => ({}) };

function hostOf(name) {
  return `${name}.shop.svc.cluster.local`;
}

class Receiver implements AsyncDisposable {
  readonly clock = new FakeClock();
  /** The sources whose objects have been compared with their grants. */
  readonly judged = new Set<string>();
  readonly streams = new Map();
  sinkBlocks = [];
  readonly #merge = new MergeController(SILENT);
  readonly #merger = this.#merge.createMerger(undefined);
  readonly sources: Sources;

  constructor(from, merge = "refuse") {
    this.sources = new Sources({
      store: new Disk(),
      clock: this.clock,
      onEvent: () => {},
      onHold: () => {},
      publisher: {
        guardLimit: 0.5,
        pause: () => new DisposableStack(),
        offer: (name, collections) => this.#merger.set(name, collections),
      },
      merge: {
        ...NO_MERGE,
        allow: (...limits) => this.#merge.allow(...limits),
        conflictsOf: (name) => {
          const all = conflicts.of(name);
          const existingHosts = (domain, reads) => {
            this.judged.add(name);
            return all.existingHosts(domain, reads);
          };
          return { ...all, existingHosts };
        },
        takeChanges: () => conflicts.takeChanges(),
      },
    });
    const conflicts = new UnionConflicts({
      merge: this.#merge,
      publisher: { newest: this.#merger },
      sources: this.sources,
      sinks: { blockedObjects: () => this.sinkBlocks },
      delayers: [{ blocksOf: (source) => this.sources.heldObjects(source) }],
    });
    this.configure(from, merge);
  }

  configure(from, merge = "refuse") {
    const receive = { ...RECEIVE, from, merge, mergeSameName: true };
    this.#merge.configure({ ...SETTINGS, receive });
    this.sources.configure({ receive, pull: [] });
  }

  async send(name, objects) {
    if (!this.streams.has(name)) {
      this.streams.set(name, this.sources.connect({ name, address: "127.0.0.1", end: () => {} }));
      this.streams.get(name).requested(KINDS);
    }
    const { collections } = snapshotOf(objects);
    const pushes = KINDS.map((kindName) => ({
      head: { type: kindName, nonce: "n", version: "v", incremental: false },
      kindName,
      resources: Array.from(collections.get(kindName), (resource) => ({
        resource,
        upstreamVersion: resource.version,
      })),
      removed: [],
      findings: [],
    }));
    assertEquals(await this.streams.get(name).take(pushes, SIGNAL), { ok: true });
  }

  setLocal(objects) {
    this.#merger.set(LOCAL_PART, snapshotOf(objects).collections);
    this.sources.review();
  }

  disconnect(name) {
    this.streams.get(name)?.[Symbol.dispose]();
    this.streams.delete(name);
  }

  confirmAll() {
    for (const hold of this.sources.holds()) hold.confirm();
  }

  /** One review can cause the next. */
  async finishReviews() {
    await settle();
    for (let round = 0; round < 20 && this.clock.sleeping > 0; round++) {
      await this.clock.advance(200);
    }
    assertEquals(this.clock.sleeping, 0, "the reviews end");
  }

  /** Returns the sources that are judged because of a change. */
  async judgedBy(change) {
    await this.finishReviews();
    this.judged.clear();
    await change();
    await this.finishReviews();
    return [...this.judged].sort();
  }

  endpointsOf(name) {
    return addressesOf("ServiceEntry", this.#merger.collections.get("ServiceEntry").get(name));
  }

  hostsOf(name) {
    return hostsOfEntry(this.#merger.collections.get("ServiceEntry").get(name));
  }

  blocksOf(source) {
    return this.streams.get(source).blocks.listed.map(({ name, code }) => `${name} ${code}`);
  }

  outcome() {
    const describe = (blocks) =>
      blocks?.listed.map(({ kind, name, code, reason }) => `${kind} ${name} ${code} ${reason}`)
        .sort();
    return {
      served: KINDS.map((kind) =>
        Array.from(this.#merger.collections.get(kind), ({ name, version }) => [name, version])
      ),
      sources: this.sources.status().map(({ name, held, blocks, tolerated }) => (
        { name, held, blocks: describe(blocks), tolerated: describe(tolerated) }
      )),
    };
  }

  async [Symbol.asyncDispose]() {
    await this.sources[Symbol.asyncDispose]();
  }
}

function shop(n, network = "10.0.0") {
  const own = { ...anEntry([hostOf(`s${n}`)], undefined, network), addresses: [`10.8.0.${n}`] };
  return {
    ServiceEntry: { [`shop/s${n}`]: own, "shop/pos": anEntry([SHARED], undefined, `10.1.${n}`) },
    DestinationRule: { [`shop/s${n}`]: { host: hostOf(`s${n}`) }, "shop/pos": { host: SHARED } },
  };
}

async function fleet() {
  const receiver = new Receiver([{ source: "*", ...CONFINED }], "endpoints");
  for (let n = 1; n <= 8; n++) await receiver.send(`s${n}`, shop(n));
  return receiver;
}

Deno.test("reviews: an edit, a new site or a reload judges no other site", async () => {
  await using receiver = await fleet();
  const refused = shop(5);
  refused.ServiceEntry["shop/bank"] = anEntry(["bank.example.org"]);
  await receiver.send("s5", refused);
  assertEquals(receiver.blocksOf("s5").length, 1);
  assertEquals(receiver.sources.statusWithVerdicts().map(({ name }) => name), ["s5"]);
  assertEquals(await receiver.judgedBy(() => receiver.send("s3", shop(3, "10.0.9"))), ["s3"]);
  assertEquals(await receiver.judgedBy(() => receiver.send("s9", shop(9))), ["s9"]);
  const local = { ServiceEntry: { "hq/web": anEntry(["web.example.org"]) } };
  assertEquals(await receiver.judgedBy(() => receiver.setLocal(local)), []);
  const receive = { ...RECEIVE, from: [{ source: "*", ...CONFINED }] };
  const reload = () => receiver.sources.configure({ receive, pull: [] });
  assertEquals(await receiver.judgedBy(reload), []);
});

Deno.test("reviews: a site that waits for an address is judged when that is free", async () => {
  await using receiver = await fleet();
  const rival = shop(9);
  rival.ServiceEntry["shop/s9"].addresses = ["10.8.0.2"];
  await receiver.send("s9", rival);
  assertEquals(receiver.blocksOf("s9").length, 2);
  const moved = shop(2);
  moved.ServiceEntry["shop/s2"].addresses = ["10.8.1.2"];
  assertEquals(await receiver.judgedBy(() => receiver.send("s2", moved)), ["s2", "s9"]);
  assertEquals(receiver.blocksOf("s9"), []);
});

Deno.test("reviews: a site is judged when its entry passes unchanged to another owner", async () => {
  await using receiver = new Receiver([{ source: "*", ...CONFINED }]);
  const objects = {
    ServiceEntry: { "shop/a": anEntry([hostOf("a")]) },
    DestinationRule: { "shop/a": { host: hostOf("a") } },
  };
  await receiver.send("a", objects);
  const takeOver = () => receiver.setLocal({ ServiceEntry: objects.ServiceEntry });
  assertEquals(await receiver.judgedBy(takeOver), ["a"]);
  assertEquals(receiver.outcome().served[1], [], "its rule for the host is gone");
  assertEquals(await receiver.judgedBy(() => receiver.setLocal({})), ["a"]);
  assertEquals(receiver.blocksOf("a"), []);
});

const RULES = [
  { source: "a", ...CONFINED },
  { source: "b", ...CONFINED },
  { source: "c", namespaces: ["shop"] },
  { source: "d", namespaces: [] },
  { source: "m*", ...CONFINED, site: "pair" },
];
const source = fc.constantFrom("a", "b", "c", "d", "m1", "m2");
const name = fc.constantFrom("shop/x", "shop/y", "shop/z", "bank/x");
const host = fc.constantFrom(hostOf("x"), hostOf("y"), SHARED, SHARED, "*.example.org");
const entry = fc.tuple(
  host,
  fc.constantFrom(80, 80, 81),
  fc.constantFrom("10.0.1", "10.0.2"),
  fc.constantFrom([], [], ["10.8.0.1"], ["10.8.0.0/24"]),
).map(([host, port, network, addresses]) => (
  { ...anEntry([host], { [port]: "HTTP" }, network), addresses }
));
const objects = fc.record({
  ServiceEntry: fc.dictionary(name, entry, { maxKeys: 3 }),
  DestinationRule: fc.dictionary(name, fc.record({ host }), { maxKeys: 2 }),
});
const event = fc.oneof(
  { weight: 8, arbitrary: fc.record({ send: source, objects }) },
  fc.record({ local: objects }),
  fc.record({ disconnect: source }),
  fc.record({ forget: source }),
  fc.record({ confirm: fc.constant(true) }),
  fc.record({ unwritten: fc.subarray(["shop/x", "shop/y"]) }),
);

async function apply(receiver, { send, objects, local, disconnect, forget, confirm, unwritten }) {
  if (send) await receiver.send(send, objects);
  if (local) receiver.setLocal(local);
  if (disconnect ?? forget) receiver.disconnect(disconnect ?? forget);
  if (forget) await receiver.sources.forget(forget);
  if (confirm) receiver.confirmAll();
  if (unwritten) {
    const cause = { kind: "ServiceEntry", code: "unwritable", reason: "a webhook", remedy: "" };
    receiver.sinkBlocks = unwritten.map((name) => ({ ...cause, name }));
    receiver.sources.review();
  }
}

Deno.test("reviews: judging all sources changes nothing that the selective review has left", async () => {
  const bursts = fc.array(fc.array(event, { minLength: 1, maxLength: 2 }), { minLength: 8 });
  await fc.assert(
    fc.property(fc.constantFrom("refuse", "endpoints"), bursts, async (merge, bursts) => {
      await using receiver = new Receiver(RULES, merge);
      for (const burst of bursts) {
        for (const one of burst) await apply(receiver, one);
        await receiver.finishReviews();
        const selective = receiver.outcome();
        receiver.sources.review(selective.sources.map(({ name }) => name));
        await receiver.finishReviews();
        assertEquals(selective, receiver.outcome());
      }
    }),
    runs(200),
  );
});

Deno.test("a withdrawn host goes even while the guard holds the change that gives it up", async () => {
  const others = Object.fromEntries(
    Array.from({ length: 20 }, (_, n) => [`shop/s${n}`, anEntry([hostOf(`s${n}`)])]),
  );
  const endpoints = [{ address: "10.0.0.1" }, { address: "10.6.6.6" }];
  const moved = { ...anEntry([hostOf("pos")]), endpoints };
  for (const [host, site] of [[SHARED], [SHARED, "pair"], [hostOf("ledger.bank")]]) {
    for (const isWithdrawn of [true, false]) {
      const rule = { ...CONFINED, source: "fra", site, hosts: [host] };
      await using receiver = new Receiver([rule]);
      await receiver.send("fra", { ServiceEntry: { ...others, "shop/pos": anEntry([host]) } });
      receiver.disconnect("fra");
      if (isWithdrawn) receiver.configure([{ ...rule, hosts: undefined }]);
      await receiver.send("fra", { ServiceEntry: { "shop/pos": moved } });
      await receiver.finishReviews();
      assertEquals(receiver.sources.holds().length, 1);
      const all = endpoints.map(({ address }) => address);
      assertEquals(receiver.hostsOf("shop/pos"), isWithdrawn ? [hostOf("pos")] : [host]);
      receiver.confirmAll();
      assertEquals(receiver.endpointsOf("shop/pos"), all);
    }
  }
});

for (const from of [{ source: "b" }, { source: "b", site: "pair" }]) {
  const who = from.site ? "a site's member" : "a source";
  Deno.test(`reviews: the blocked rename of ${who} passes whole, and only while it is connected`, async () => {
    const entries = (name, host) => ({ ServiceEntry: { [name]: anEntry([hostOf(host)]) } });
    await using receiver = new Receiver([{ source: "a" }, from].map((one) => {
      return { ...one, namespaces: [] };
    }));
    const servedNames = () => receiver.outcome().served[0].map(([name]) => name);
    await receiver.send("a", entries("shop/new", "a"));
    await receiver.send("b", entries("shop/old", "b"));
    await receiver.send("b", entries("shop/new", "b"));
    receiver.disconnect("b");
    await receiver.send("a", entries("shop/other", "a"));
    assertEquals(servedNames().sort(), ["shop/old", "shop/other"]);

    await receiver.send("a", entries("shop/new", "a"));
    await receiver.send("b", entries("shop/new", "b"));
    await receiver.finishReviews();
    await receiver.send("a", entries("shop/other", "a"));
    receiver.sources.reviewWinners();
    assertEquals(servedNames().sort(), ["shop/new", "shop/other"]);
  });
}
