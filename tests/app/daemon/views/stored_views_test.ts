import {
  assert,
  assertAlmostEquals,
  assertEquals,
  assertNotEquals,
  assertStrictEquals,
} from "@std/assert";
import {
  BYTES_PER_MS,
  READ_TIMEOUT,
  SAVE_AFTER,
} from "../../../../lib/app/daemon/views/stored_views.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { NO_PORT_ORDER, placeRecord } from "../../../../lib/core/snapshot/port_order.ts";
import { makeSnapshot, NO_MANIFESTS, NO_ORIGINS } from "../../../../lib/core/snapshot/snapshot.ts";
import { decodeSnapshot, encodeSnapshot } from "../../../../lib/core/store/snapshot_file.ts";
import { CatalogueBuilder } from "../../../../lib/core/view/catalogue.ts";
import { SnapshotViews } from "../../../../lib/core/view/select.ts";
import { viewKey } from "../../../../lib/core/view/view_cache.ts";
import { VIEW_BUILDERS } from "../../../../lib/core/view/view_builders.ts";
import { encodeResource } from "../../../../lib/base/wire/encode_resource.ts";
import { specCodec } from "../../../../lib/base/wire/istio.ts";
import { Buffer } from "node:buffer";
import { settle } from "../../../base/util/fake_clock.ts";
import { pinnace } from "../../cli/command.ts";
import fc from "../../../fast_check.ts";
import { fullTest, runs } from "../../../scale.ts";
import { resource } from "../../../core/snapshot/snapshots.ts";
import { SimulatedDisk } from "../../../core/store/simulated_disk.ts";
import { anEntry, scopeOf, snapshotOf, to } from "../../../core/view/istio_objects.ts";
import { clients, histories } from "../../../core/view/random_objects.ts";
import { quickLaunch, Running } from "../running.ts";
import { assertSameView, contentOf, ENVOY, ViewRun } from "./view_run.ts";

/** Has two hosts that share a cluster, a finding, and an object that only one namespace sees. */
function world(network = "10.0.0", more = {}) {
  const many = Array.from({ length: 45 }, (_, at) => [`a/s${at}`, anEntry([`s${at}.test`])]);
  return snapshotOf({
    ServiceEntry: {
      ...Object.fromEntries(many),
      "a/web": anEntry(["one.test", "two.test"], { 80: "HTTP", 53: "UDP" }, network),
      "b/own": { ...anEntry(["own.test"]), exportTo: ["."] },
      ...more,
    },
  });
}

const WORLD = world();
const IN_B = { ...ENVOY, place: { namespace: "b", labels: {} } };

function fresh(snapshot, { kind, select, place, endpointsOnly } = ENVOY, addresses = new Map()) {
  const selected = new SnapshotViews().of(select, snapshot);
  const catalogue = new CatalogueBuilder(scopeOf(snapshot, place)).build(selected);
  return VIEW_BUILDERS[kind](endpointsOnly).build(catalogue, addresses);
}

async function diskWith(snapshot, client = ENVOY, options = {}) {
  const disk = new SimulatedDisk();
  await using run = await ViewRun.start(disk, snapshot, options);
  await run.viewOf(client);
  return disk;
}

const pathsOf = (disk, suffix = "") =>
  disk.names("/views").filter((name) => name.endsWith(suffix)).map((name) => `/views/${name}`);
const writesOf = (disk) => disk.log.filter((line) => line.startsWith("create")).length;

function throughStore(snapshot) {
  const pieces = encodeSnapshot(snapshot, { sequence: 1, savedAt: 0 });
  return decodeSnapshot(new Uint8Array(Buffer.concat([...pieces]))).snapshot;
}

Deno.test("stored views: equal fresh ones after random edits, settings and restarts", async () => {
  const client = fc.record({
    kind: fc.constantFrom("envoy", "grpc", "dubbo"),
    select: fc.constantFrom([], ["a"]).map((namespaces) => ({ namespaces, labels: {} })),
    place: fc.option(clients, { nil: undefined }),
    endpointsOnly: fc.boolean(),
  });
  const event = fc.record({
    edits: fc.constantFrom(0, 0, 1, 9),
    defaults: fc.constantFrom({}, {}, {}, { namespace: "b" }, { domain: "other.test" }),
    then: fc.constantFrom("stop", "stop", "crash", "idle", "warm a little"),
  });
  const events = fc.array(event, { minLength: 8, maxLength: 8 });
  let served = 0;
  const property = fc.property(histories, client, client, events, async (...inputs) => {
    const [history, one, other, events] = inputs;
    // A stream that wants only endpoints would share the larger view of the other.
    const both = [one, { ...other, endpointsOnly: one.endpointsOnly }];
    const disk = new SimulatedDisk();
    let [at, run, saved] = [history.length >> 1, undefined, undefined];
    for (const { edits, defaults, then } of events) {
      at = Math.min(at + edits, history.length - 1);
      const { settings } = history[at];
      const snapshot = makeSnapshot({
        ...history[at],
        settings: { ...settings, defaults: { ...settings.defaults, ...defaults } },
      });
      const isUnchanged = run === undefined && saved === snapshot.id;
      if (run === undefined) run = await ViewRun.start(disk, throughStore(snapshot));
      else run.publish(snapshot);
      for (const client of both) assertSameView(await run.viewOf(client), fresh(snapshot, client));
      if (isUnchanged) assertEquals([run.builds, ++served > 0], [0, true]);
      if (then === "idle") await run.idle(2 * SAVE_AFTER);
      if (then === "warm a little" && run.views.warm()) run.step(1);
      if (then === "stop") await run[Symbol.asyncDispose]();
      saved = then === "stop" ? snapshot.id : undefined;
      if (then === "stop" || then === "crash") run = undefined;
    }
  });
  await fc.assert(property, runs(400));
  assert(served > 0);
});

Deno.test("stored views: the key covers every input, also those outside a snapshot's ID", () => {
  const inputs = { kind: "envoy", endpointsOnly: false, snapshot: WORLD, scope: undefined };
  const changed = (parts) => ({ snapshot: { ...WORLD, ...parts } });
  const one = Collection.of("test", [resource("a/web", "text")]);
  const withRuleOf = (seconds) => {
    const body = specCodec("VirtualService").pack({ http: [{ route: to("one.test") }] });
    const metadata = { namespace: "a", name: "rule", labels: {}, annotations: {} };
    const rules = Collection.of("test", [encodeResource(metadata, body, { seconds, nanos: 0 })]);
    return changed({ collections: new Map(WORLD.collections).set("VirtualService", rules) });
  };
  const places = Collection.of("test", [placeRecord("a/web", 1)]);
  const keys = [
    {},
    { kind: "grpc" },
    { endpointsOnly: true },
    { scope: scopeOf(WORLD, IN_B.place) },
    { scope: scopeOf(WORLD, { namespace: "c", labels: {} }) },
    changed({ collections: world("10.0.1").collections }),
    changed({ services: one }),
    changed({ manifests: one }),
    changed({ settings: { ...WORLD.settings, envoy: {} } }),
    changed({ origins: new Map([["ServiceEntry", one]]) }),
    changed({ portOrder: { ...NO_PORT_ORDER, envoy: places } }),
    withRuleOf(1),
    withRuleOf(2),
  ].map((change) => viewKey({ ...inputs, ...change }));
  assertEquals(new Set(keys).size, keys.length);

  const empty = { manifests: NO_MANIFESTS, origins: new Map([["Sidecar", NO_ORIGINS]]) };
  assertEquals(viewKey({ ...inputs, ...changed(empty) }), keys[0]);
});

Deno.test("stored views: a restart translates and indexes only once it is idle", async () => {
  const disk = await diskWith(WORLD, IN_B);
  const writes = writesOf(disk);
  await using run = await ViewRun.start(disk, throughStore(WORLD));
  run.isBusy = true;
  const view = await run.viewOf(IN_B);
  const expected = fresh(WORLD, IN_B);
  assertSameView(view, expected);
  assert(contentOf(view)[0].some(({ hostCount }) => hostCount === 2));
  assertNotEquals(expected.findings, []);
  assertEquals(run.views.findings().get("envoy"), expected.findings);

  run.publish(throughStore(WORLD));
  assert(run.current(IN_B), "an equal snapshot keeps the view");
  await run.idle(5000);
  assertEquals([run.builds, run.views.restrictions.isCold], [0, true]);

  run.isBusy = false;
  await run.idle(5000);
  assertEquals([run.builds, run.views.restrictions.isCold], [1, false]);
  assertEquals([run.views.warm(), writesOf(disk)], [false, writes]);
  const warm = await run.viewOf(IN_B);
  assertStrictEquals(warm.collections.get("Cluster"), view.collections.get("Cluster"));

  run.publish(world("10.0.1"));
  assert(run.current(IN_B), "an edit takes one step");
  assertSameView(run.current(IN_B), fresh(world("10.0.1"), IN_B));
});

Deno.test("stored views: an edit arrives at any step of the reading or the warming", async () => {
  const edited = world("10.0.1", { "b/own": anEntry(["own.test"]) });
  const expected = fresh(edited, IN_B);
  for (const steps of ["reading", 0, 1, 3, 5, 7]) {
    await using run = await ViewRun.start(await diskWith(WORLD, IN_B), WORLD);
    assertEquals(run.current(IN_B), undefined);
    if (steps !== "reading") await run.viewOf(IN_B);
    for (let step = 0; step < steps; step++) {
      run.views.warm();
      run.step(1);
      run.assignments.refresh();
      assert(run.current(IN_B), "the view stays current");
    }
    run.publish(edited);
    assertSameView(await run.viewOf(IN_B), expected);
    await run.idle(2000);
    assertSameView(await run.viewOf(IN_B), expected);
  }
});

Deno.test("stored views: one with DNS names needs the same addresses again", async () => {
  const endpoints = [{ address: "db.test" }, { address: "192.0.2.9" }];
  const snapshot = world("10.0.0", {
    "a/db": { ...anEntry(["x.test"]), resolution: "DNS", endpoints },
  });
  const grpc = { ...ENVOY, kind: "grpc" };
  const resolving = (address) => new Map([["db.test", [address]]]);
  const disk = await diskWith(snapshot, grpc, { addresses: resolving("192.0.2.1") });
  for (
    const [address, isStored] of [["192.0.2.1", true], ["192.0.2.2", false], ["192.0.2.2", true]]
  ) {
    const addresses = Object.assign(new Map(), { pending: (name) => !addresses.has(name) });
    await using run = await ViewRun.start(disk, snapshot, { addresses });
    while (!run.views.lookUps().has("db.test")) {
      assertEquals(run.current(grpc), undefined);
      await settle();
    }
    assertEquals(run.assignments.snapshotOf(grpc), undefined, "it waits for the lookup");
    addresses.set("db.test", [address]);
    assertSameView(await run.viewOf(grpc), fresh(snapshot, grpc, addresses));
    assertEquals(run.builds === 0, isStored);
  }

  const addresses = resolving("192.0.2.2");
  await using run = await ViewRun.start(disk, snapshot, { addresses });
  await run.viewOf(grpc);
  addresses.set("db.test", ["192.0.2.3"]);
  run.assignments.refresh();
  assertSameView(await run.viewOf(grpc), fresh(snapshot, grpc, addresses));
});

Deno.test("stored views: a damaged or foreign file is never served, and is replaced", async () => {
  const other = await diskWith(world("10.0.1", { "b/own": anEntry(["own.test"]) }), IN_B);
  const expected = fresh(WORLD, IN_B);
  for (const suffix of [".view", ".classes"]) {
    const foreign = await other.read(pathsOf(other, suffix)[0]);
    const flip = (share) => (bytes) => {
      bytes[Math.floor((bytes.length - 1) * share)] ^= 1;
      return bytes;
    };
    const cut = (length) => (bytes) => bytes.slice(0, length);
    for (const damage of [flip(0), flip(0.5), flip(1), cut(0), cut(70), cut(-1), () => foreign]) {
      const disk = await diskWith(WORLD, IN_B);
      const [path] = pathsOf(disk, suffix);
      const intact = await disk.read(path);
      disk.corrupt(path, damage);
      {
        await using run = await ViewRun.start(disk, WORLD);
        assertSameView(await run.viewOf(IN_B), expected);
        assertEquals(run.logged[0], "cannot use a stored view");
      }
      assertEquals(await disk.read(path), intact);
    }
  }
});

Deno.test("stored views: another build, or an unknown one, uses none", async () => {
  const unknown = () => {
    throw new Error("unreadable");
  };
  for (const [programId, files] of [[() => "another", "replaced"], [unknown, "kept"]]) {
    const disk = await diskWith(WORLD, IN_B);
    const before = pathsOf(disk);
    {
      await using run = await ViewRun.start(disk, WORLD, { programId });
      await run.viewOf(IN_B);
      assertEquals(
        [run.logged.includes("serving a stored view"), run.views.restrictions.isCold],
        [false, false],
      );
    }
    const kept = pathsOf(disk).filter((path) => before.includes(path));
    assertEquals([pathsOf(disk).length, kept], [2, files === "kept" ? before : []]);
  }
});

Deno.test("stored views: a disk that hangs or is read-only costs only the translation", async () => {
  const disk = await diskWith(WORLD);
  await using run = await ViewRun.start(disk, WORLD);
  disk.fault = (operation) => operation === "read" ? new Promise(() => {}) : undefined;
  assertEquals(run.current(), undefined);
  await run.clock.advance(READ_TIMEOUT);
  assertSameView(await run.viewOf(), fresh(WORLD));

  disk.fault = (operation) => {
    if (["create", "remove"].includes(operation)) throw new Error("read-only file system");
  };
  for (const network of ["10.0.1", "10.0.2"]) {
    run.publish(world(network));
    await run.viewOf();
    await run.idle(2 * SAVE_AFTER);
  }
  assertEquals(run.logged, ["cannot store the views, so the next start translates them"]);
});

Deno.test("stored views: are saved between changes, and at a limited rate", async () => {
  const disk = new SimulatedDisk();
  await using run = await ViewRun.start(disk, WORLD);
  const change = async (network, pause) => {
    run.publish(world(network));
    await run.viewOf();
    await run.clock.advance(pause);
  };
  for (const last of [1, 2, 3, 4]) await change(`10.0.${last}`, SAVE_AFTER - 1);
  assertEquals(writesOf(disk), 0);
  run.isBusy = true;
  await run.clock.advance(2 * SAVE_AFTER + 4);
  assertEquals(writesOf(disk), 0);
  run.isBusy = false;
  await run.clock.advance(SAVE_AFTER);
  const [first] = pathsOf(disk);
  const rest = await disk.size(first) / BYTES_PER_MS;

  const savedAt = [];
  disk.fault = (operation) => void (operation === "create" && savedAt.push(run.clock.now()));
  await change("10.0.5", 0);
  while (savedAt.length < 1) await run.clock.advance(100);
  await change("10.0.6", rest + 2 * SAVE_AFTER);
  // The pause is a fraction that follows from the size of the file, so the sum may be rounded.
  assertAlmostEquals(savedAt[1] - savedAt[0], rest + SAVE_AFTER, 1e-6);
  assertEquals(pathsOf(disk).length, 1);

  await using afterCrash = await ViewRun.start(disk, world("10.0.6"));
  await afterCrash.viewOf();
  assertEquals(afterCrash.builds, 0);
});

fullTest("stored views: a daemon reads its view again, and reports the findings", async () => {
  const config = "services: [{ name: dns, ports: [53/UDP, 80/HTTP], endpoints: [127.0.0.1] }]\n";
  await using edge = await Running.start(quickLaunch(), config);
  assertEquals((await pinnace("probe", edge.address, "--as", "envoy")).code, 0);
  const folder = `${edge.store}/views`;
  const file = await edge.process.expect("the view is stored", () => {
    const path = `${folder}/${[...Deno.readDirSync(folder)][0].name}`;
    return Deno.statSync(path).size > 0 && path;
  });
  assertEquals([folder, file].map((path) => Deno.statSync(path).mode & 0o777), [0o700, 0o600]);
  await edge.end("SIGTERM");
  await edge.run();
  await edge.logged(/serving a stored view/);
  await edge.logged(/for Envoys: UDP port 53/);
  const { alerts, findings } = await edge.status();
  assertEquals([alerts, /for Envoys: UDP/.test(JSON.stringify(findings))], [[], true]);
});
