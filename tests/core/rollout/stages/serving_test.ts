/** A running Pinnace stages a route's change for istiod. A stage lasts while its ACK is kept back. */
import { assert, assertEquals, assertFalse, assertMatch, assertNotEquals } from "@std/assert";
import type { Sync } from "../../../../lib/app/admin/sync_schema.ts";
import { pinnace } from "../../../app/cli/command.ts";
import { quickLaunch, Running } from "../../../app/daemon/running.ts";
import { pause } from "../../../interop/lib/wait.ts";
import { eventually, greeting, Mesh, shows } from "../../../sources/receiver/single/tunnel/mesh.ts";
import { fullTest } from "../../../scale.ts";
import { crashPoints, restartAt } from "./crash_points.ts";
import { FakeIstiod } from "./fake_istiod.ts";

const PUSH = { stagePause: "40ms" };
/** In milliseconds. Longer than all stages together. */
const ALL_PAUSES = 400;
/** The milliseconds that proxies get after an outage of istiod: 15 pauses. */
const RECONNECT = 600;

const BLUE = "route blue:100 | subsets blue | endpoints blue";
const PREPARED = "route blue:100 | subsets blue,green | endpoints blue,green";
const SWITCHED = "route green:100 | subsets blue,green | endpoints blue,green";
const GREEN = "route green:100 | subsets green | endpoints green";

const ADDRESSES: Readonly<Record<string, string>> = { blue: "127.0.0.2", green: "127.0.0.3" };

function configOf(split: Record<string, number>, more: object = {}): string {
  const endpoints = Object.keys(split)
    .map((version) => ({ address: ADDRESSES[version] ?? "127.0.0.4", labels: { version } }));
  const services = [{ name: "web", ports: ["80/HTTP"], endpoints, split }];
  return Object.entries({ services, push: PUSH, ...more })
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`).join("");
}

async function syncOf(running: Running): Promise<Sync> {
  return JSON.parse((await running.get("/api/v1/sync")).text);
}

function synced(running: Running): Promise<void> {
  return eventually(async () => assertEquals((await syncOf(running)).waitingFor, []));
}

/** Leaves the change from blue to green in its first stage. */
async function startSwitch(edge: Running, istiod: FakeIstiod): Promise<void> {
  await istiod.connect(edge.address);
  await istiod.reaches(BLUE);
  await synced(edge);
  istiod.holdAcks();
  await edge.write(configOf({ green: 100 }));
  await istiod.reaches(PREPARED);
}

async function assertFinishes(istiod: FakeIstiod): Promise<void> {
  await istiod.reaches(GREEN);
  assert(istiod.history.includes(SWITCHED), istiod.history.join("\n"));
  assertFalse(istiod.wasBroken, istiod.history.join("\n"));
}

Deno.test("stages: only istiod gets them, and status waits for the last", async () => {
  await using edge = await Running.start(quickLaunch(), configOf({ blue: 100 }));
  using istiod = new FakeIstiod();
  using other = new FakeIstiod("pinnace");
  await other.connect(edge.address);
  await startSwitch(edge, istiod);
  await other.reaches(GREEN);

  await pause(ALL_PAUSES);
  assertEquals(istiod.state, PREPARED);
  assertMatch((await syncOf(edge)).waitingFor[0]!.message, /istiod-1.* staged.* in stages/);
  const { blocked, alerts } = await edge.status();
  assertEquals([blocked.objects[0].destination, blocked.objects[0].code], ["istiod", "staged"]);
  assertEquals(alerts, []);

  istiod.releaseAcks();
  await synced(edge);
  assertEquals(istiod.state, GREEN);
  await assertFinishes(istiod);
});

Deno.test("stages: weights do not wait, and nothing does without a pause", async () => {
  const slow = { push: { stagePause: "1m" } };
  await using edge = await Running.start(quickLaunch(), configOf({ blue: 100, green: 0 }, slow));
  using istiod = new FakeIstiod();
  await istiod.connect(edge.address);
  await istiod.reaches("route blue:100 | subsets blue,green | endpoints blue,green");
  await edge.write(configOf({ blue: 0, green: 100 }, slow));
  await istiod.reaches("route green:100 | subsets blue,green | endpoints blue,green");
  await synced(edge);

  await edge.write(configOf({ red: 100 }, slow));
  await shows(edge, "blocked", "staged");
  await edge.write(configOf({ red: 100 }, { push: { stagePause: 0 } }));
  await istiod.reaches("route red:100 | subsets red | endpoints red");
  await synced(edge);
});

Deno.test("stages: wait for an istiod that reconnects, and then for its proxies", async () => {
  await using edge = await Running.start(quickLaunch(), configOf({ blue: 100 }));
  using istiod = new FakeIstiod();
  await startSwitch(edge, istiod);
  istiod[Symbol.dispose]();
  await shows(edge, "sync", "wait for istiod to reconnect");
  await pause(ALL_PAUSES);
  const returnedAt = Date.now();
  await istiod.connect(edge.address);
  await istiod.passes(SWITCHED);
  const waited = Date.now() - returnedAt;
  assert(waited >= RECONNECT, `the route switched ${waited} ms after istiod returned`);
  await assertFinishes(istiod);
});

Deno.test("stages: an edit without any waits for an istiod that has disconnected", async () => {
  await using edge = await Running.start(quickLaunch(), configOf({ blue: 100 }));
  using istiod = new FakeIstiod();
  await istiod.connect(edge.address);
  await istiod.reaches(BLUE);
  await synced(edge);
  istiod[Symbol.dispose]();
  await eventually(async () => assertEquals((await syncOf(edge)).peers, 0));
  await synced(edge);

  await edge.write(configOf({ blue: 100 }).replace(ADDRESSES.blue, ADDRESSES.green));
  await shows(edge, "sync", "wait for istiod to reconnect");
  await istiod.connect(edge.address);
  await synced(edge);
  assertEquals(istiod.endpoints.map(({ address }) => address), [ADDRESSES.green]);
});

fullTest("stages: a second edit continues from the stage that istiod has", async () => {
  await using edge = await Running.start(quickLaunch(), configOf({ blue: 100 }));
  using istiod = new FakeIstiod();
  await startSwitch(edge, istiod);
  const { snapshot } = await syncOf(edge);
  await edge.write(configOf({ red: 100 }));
  await eventually(async () => assertNotEquals((await syncOf(edge)).snapshot, snapshot));
  istiod.releaseAcks();
  await istiod.reaches("route red:100 | subsets red | endpoints red");
  assertFalse(istiod.wasBroken, istiod.history.join("\n"));
});

fullTest(
  "stages: continue after a restart, and cover an edit that was made meanwhile",
  async () => {
    await using edge = await Running.start(quickLaunch(), configOf({ blue: 100 }));
    using istiod = new FakeIstiod();
    await startSwitch(edge, istiod);
    await edge.end("SIGTERM");
    istiod[Symbol.dispose]();
    await edge.run();
    await pause(ALL_PAUSES);
    await istiod.connect(edge.address);
    await assertFinishes(istiod);

    await edge.end("SIGTERM");
    await edge.write(configOf({ blue: 100 }));
    await edge.run();
    await shows(edge, "sync", "wait for istiod to reconnect");
    await istiod.connect(edge.address);
    await istiod.reaches(BLUE);
    assertFalse(istiod.wasBroken, istiod.history.join("\n"));
  },
);

for (const isPinned of [false, true]) {
  const change = isPinned ? "the end of a pin" : "an edit";
  fullTest(`stages: a crash between any two writes of ${change} skips none`, async () => {
    await using edge = await Running.start("in-process", configOf({ blue: 100 }));
    const snapshots = async (...args: string[]) => {
      const place = ["--config", edge.config, "--store", edge.store];
      const { code, stderr } = await pinnace("snapshots", ...args, ...place);
      assertEquals(code, 0, stderr);
    };
    using first = new FakeIstiod();
    await first.connect(edge.address);
    await first.reaches(BLUE);
    await synced(edge);
    if (isPinned) {
      await snapshots("pin", (await syncOf(edge)).snapshot!);
      await edge.write(configOf({ green: 100 }));
      await shows(edge, "sync", "to serve the current configuration");
    }
    await pause(ALL_PAUSES);
    first.holdAcks();
    const points = await crashPoints(edge, async () => {
      await (isPinned ? snapshots("unpin") : edge.write(configOf({ green: 100 })));
      await first.reaches(PREPARED);
      await pause(ALL_PAUSES);
    });
    assert(points.length > 3, `only ${points.length} points`);
    first[Symbol.dispose]();

    for (const [at, files] of points.entries()) {
      await restartAt(edge, files);
      if (isPinned && (await edge.get("/api/v1/sync")).text.includes("is pinned")) {
        await snapshots("unpin");
      }
      using istiod = new FakeIstiod();
      await istiod.connect(edge.address);
      await istiod.reaches(GREEN);
      assertEquals(istiod.history, [PREPARED, SWITCHED, ...istiod.history.slice(2)], `point ${at}`);
      assertFalse(istiod.wasBroken);
    }
  });
}

fullTest("stages: the next wave gets a change after the last stage", async () => {
  const waves = {
    push: { ...PUSH, waves: { hold: 0 } },
    peers: [{ match: { id: "later" }, wave: 2 }],
  };
  await using edge = await Running.start(quickLaunch(), configOf({ blue: 100 }, waves));
  using istiod = new FakeIstiod();
  using later = new FakeIstiod("pinnace", "later");
  await Promise.all([istiod.connect(edge.address), later.connect(edge.address)]);
  await synced(edge);
  await later.reaches(BLUE);
  await edge.write(
    configOf({ green: 100 }, { ...waves, push: { ...waves.push, stagePause: "1m" } }),
  );
  await istiod.reaches(PREPARED);
  await pause(3 * ALL_PAUSES);
  assertEquals(later.state, BLUE);
  await edge.write(configOf({ green: 100 }, { ...waves, push: { ...waves.push, stagePause: 0 } }));
  await later.reaches(GREEN);
});

/** Starts a single receiver, and an edge with a tunnel whose service is on blue. */
async function startSite(mesh: Mesh, istiod: FakeIstiod, push: object) {
  await mesh.start({}, { push });
  const deploy = (version: string, backends: readonly string[] = [version]) => {
    const { endpoints, ...service } = mesh.service("web", backends);
    const labelled = (endpoints as object[]).map((one) => ({ ...one, labels: { version } }));
    return mesh.edge("fra", [{ ...service, endpoints: labelled, split: { [version]: 100 } }]);
  };
  const edge = await deploy("blue");
  await synced(edge);
  await istiod.connect(mesh.receiver.address);
  await istiod.reaches(BLUE);
  await synced(mesh.receiver);
  return { edge, deploy };
}

async function backendsOf({ endpoints }: FakeIstiod): Promise<string[]> {
  const greetings = endpoints.map(({ address, ports }) => greeting(address, ports["http"]!));
  return (await Promise.all(greetings)).sort();
}

fullTest(
  "stages: an edge waits for its receiver's, and its tunnel carries both sides across restarts",
  async () => {
    await using mesh = new Mesh();
    using istiod = new FakeIstiod();
    const { edge, deploy } = await startSite(mesh, istiod, PUSH);
    istiod.holdAcks();
    await deploy("green");
    while (istiod.state !== PREPARED) assertFalse((await syncOf(edge)).synced);
    await shows(edge, "blocked", "ServiceEntry");
    assertFalse((await syncOf(edge)).synced);
    assertEquals(await backendsOf(istiod), ["blue", "green"]);
    assertEquals([(await edge.status()).alerts, (await mesh.receiver.status()).alerts], [[], []]);

    await edge.end("SIGTERM");
    await edge.run();
    await mesh.reaches("web", ["green"]);
    await eventually(async () => assertEquals(await backendsOf(istiod), ["blue", "green"]));

    await mesh.stop();
    istiod[Symbol.dispose]();
    await mesh.start({}, { push: PUSH });
    await mesh.reaches("web", ["green"]);
    assertEquals(await backendsOf(istiod), ["blue", "green"]);
    await shows(edge, "blocked", "staged");

    await istiod.connect(mesh.receiver.address);
    await synced(edge);
    assertEquals(istiod.state, GREEN);
    await assertFinishes(istiod);
  },
);

fullTest("stages: a tunnel carries both sides after a crash at any point of the edit", async () => {
  await using mesh = new Mesh();
  using istiod = new FakeIstiod();
  const { edge, deploy } = await startSite(mesh, istiod, { stagePause: "1m" });
  await edge.end("SIGTERM");
  edge.launcher = "in-process";
  await edge.run();
  await synced(edge);
  const points = await crashPoints(edge, async () => {
    await deploy("green");
    await istiod.reaches(PREPARED);
    await pause(ALL_PAUSES);
  });
  assert(points.length > 2, `only ${points.length} points`);

  for (const files of points) {
    await restartAt(edge, files);
    await eventually(async () => assertEquals(await backendsOf(istiod), ["blue", "green"]));
  }
});

fullTest(
  "stages: an edge's new endpoint waits for istiod after its receiver's restart",
  async () => {
    await using mesh = new Mesh();
    using istiod = new FakeIstiod();
    const { edge, deploy } = await startSite(mesh, istiod, PUSH);
    await mesh.stop();
    istiod[Symbol.dispose]();
    await deploy("blue", ["other"]);
    await mesh.start({}, { push: PUSH });
    await mesh.reaches("web", ["other"]);
    await pause(3 * ALL_PAUSES);
    await shows(edge, "sync", "istiod was not connected");
    assertEquals((await edge.status()).alerts, []);

    await istiod.connect(mesh.receiver.address);
    await synced(edge);
    assertEquals(await backendsOf(istiod), ["other"]);
  },
);

fullTest("stages: a removed endpoint and a withdrawn grant do not wait", async () => {
  await using mesh = new Mesh();
  using istiod = new FakeIstiod();
  const push = { stagePause: "1m", guard: 1 };
  const { deploy } = await startSite(mesh, istiod, push);
  await deploy("green", ["green", "failing"]);
  await istiod.reaches(`${PREPARED},green`);
  await deploy("green");
  await istiod.reaches(PREPARED);

  await mesh.configure({ from: [{ source: "*", kinds: ["ServiceEntry"] }] }, { push });
  await istiod.reaches("route  | subsets  | endpoints green");
});

Deno.test("stages: a canary without a share is added only after its first split", async () => {
  const split = configOf({ blue: 100, green: 0 });
  const plain = configOf({ blue: 100 }).replace(',"split":{"blue":100}', "");
  await using edge = await Running.start(quickLaunch(), plain);
  using istiod = new FakeIstiod();
  await istiod.connect(edge.address);
  await istiod.reaches("route  | subsets  | endpoints blue");
  await edge.write(split);
  await istiod.reaches(PREPARED);
  assertEquals(istiod.history.at(-2), "route blue:100 | subsets blue,green | endpoints blue");
});
