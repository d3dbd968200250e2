/** The stages of an edit whose entry is bound to a waypoint, in a cluster in memory. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type { IstioObject, ServedObject } from "../../comparison/streams.ts";
import type { World } from "../../comparison/world.ts";
import {
  BLUE,
  CANARY,
  codesOf,
  GREEN,
  MODES,
  observe,
  service,
  serving,
  trafficOf,
} from "./staged_service.ts";

/** Istio's drain time, and the default timeout of `status --wait`. In milliseconds. */
const DRAIN_TIME = 45_000;
const WAIT_TIMEOUT = 120_000;

const BOTH = { 1: "blue", 2: "green" };
const TENTH = service(BOTH, { blue: 90, green: 10 });

/** Writes istiod's condition into every entry. */
async function reportBinding({ cluster, time }: World, status: "True" | "False"): Promise<void> {
  const conditions = [{ type: "istio.io/WaypointBound", status }];
  for (const { metadata } of await cluster.list("serviceentries")) {
    const request = {
      method: "PATCH",
      path: `/apis/networking.istio.io/v1/namespaces/shop/serviceentries/${metadata.name}`,
      headers: { "content-type": "application/merge-patch+json" },
      json: JSON.stringify({ status: { conditions } }),
      signal: new AbortController().signal,
    };
    using response = await cluster.send(request, () => Promise.reject(new Error("not sent")));
    assert(response.ok);
  }
  await time.sleep(100);
}

async function bound(mode: typeof MODES[number], objects: IstioObject[]) {
  const rig = await serving(mode, objects);
  await reportBinding(rig.world, "True");
  return rig;
}

/** Lists the traffic that would fail on a connection with any route of the last 45 s. */
async function observeFailures({ receiver }: World): Promise<string[]> {
  const isRoute = ({ kind }: ServedObject) => kind === "VirtualService";
  const failures: string[] = [];
  const earlier: { route: ServedObject[]; until: number }[] = [];
  let route = (await receiver.objects()).filter(isRoute);
  receiver.onWrite = (objects) => {
    const now = performance.now();
    earlier.push({ route, until: now + DRAIN_TIME });
    route = objects.filter(isRoute);
    const others = objects.filter((one) => !isRoute(one));
    const traffic = earlier.filter(({ until }) => until > now)
      .map((one) => trafficOf([...others, ...one.route]));
    failures.push(...traffic.filter((one) => one.includes("failed")));
  };
  return failures;
}

/** Each version is published 10 s after the one before. */
const EDITS: Record<string, IstioObject[][]> = {
  "a first split": [service({ 1: "" }), CANARY],
  "a canary": [BLUE, TENTH],
  "a release": [TENTH, GREEN],
  "a rollback": [TENTH, BLUE],
  "a rollback during a release": [TENTH, GREEN, BLUE],
  "a release after a change of weights": [TENTH, service(BOTH, { blue: 0, green: 100 }), GREEN],
  "the removal of a split": [CANARY, service({ 1: "v1" })],
  "a version that is relabelled in place": [BLUE, service({ 1: "green" }, { green: 100 })],
  "a canary that takes the old version's name": [TENTH, service({ 2: "blue" }, { blue: 100 })],
};

for (const mode of MODES) {
  for (const [title, [first, ...versions]] of Object.entries(EDITS)) {
    Deno.test(`waypoint stages, ${mode}: ${title} fails no open connection`, async () => {
      await using rig = await bound(mode, first!);
      const { world, site } = rig;
      const failures = await observeFailures(world);
      for (const version of versions) {
        await world.time.sleep(10_000);
        await world.publish(site, version);
      }
      await world.time.sleep(WAIT_TIMEOUT - 10_000);
      assertEquals(failures, []);
      assertEquals(codesOf(site), []);
      const wanted = versions.at(-1) as ServedObject[];
      assertEquals(trafficOf(await world.receiver.objects()), trafficOf(wanted));
    });
  }

  Deno.test(`waypoint stages, ${mode}: only the last pause is longer, and the site learns why`, async () => {
    await using rig = await bound(mode, BLUE);
    const seen = observe(rig.world);
    await rig.world.publish(rig.site, GREEN);
    await rig.world.time.sleep(30_000);
    assertEquals(codesOf(rig.site), ["staged"]);
    assertStringIncludes(rig.site.blocks.describe(), "45 s longer, because a waypoint");
    await rig.world.time.sleep(30_000);
    assertEquals(seen, ["0: 1,2 -> 1=100", "2: 1,2 -> 2=100", "52: 2 -> 2=100"]);
  });

  Deno.test(`waypoint stages, ${mode}: a refused binding lengthens no pause`, async () => {
    await using rig = await serving(mode, BLUE);
    await reportBinding(rig.world, "False");
    const seen = observe(rig.world);
    await rig.world.publish(rig.site, GREEN);
    await rig.world.time.sleep(10_000);
    assertEquals(seen.at(-1), "7: 2 -> 2=100");
  });

  Deno.test(`waypoint stages, ${mode}: a new stream starts the pause again`, async () => {
    await using rig = await bound(mode, BLUE);
    await rig.world.publish(rig.site, GREEN);
    await rig.world.time.sleep(30_000);
    rig.site.leave();
    await rig.world.time.sleep(100);
    const seen = observe(rig.world);
    await rig.world.connect("fra", GREEN);
    await rig.world.time.sleep(60_000);
    assertEquals(parseInt(seen[0]!), 50, "the time of the first write");
    assertEquals(seen.at(-1), "50: 2 -> 2=100");
  });

  Deno.test(`waypoint stages, ${mode}: a withdrawn endpoint or service does not wait`, async () => {
    await using rig = await bound(mode, BLUE);
    const { world, site } = rig;
    await world.publish(site, service({ 2: "green", 3: "green" }, { green: 100 }));
    await world.time.sleep(10_000);
    await world.publish(site, GREEN);
    assertEquals(trafficOf(await world.receiver.objects()), "1,2 -> 2=100");
    await world.publish(site, []);
    assertEquals(await world.receiver.objects(), []);
  });

  Deno.test(`waypoint stages, ${mode}: a change of weights is still one write`, async () => {
    await using rig = await bound(mode, TENTH);
    const before = rig.world.receiver.activity;
    await rig.world.publish(rig.site, service(BOTH, { blue: 0, green: 100 }));
    assertEquals([rig.world.receiver.activity - before, codesOf(rig.site)], [1, []]);
  });
}

Deno.test("waypoint stages: a site that shares a bound host leaves no old route without endpoints", async () => {
  await using rig = await bound("merge", TENTH);
  const { world, site } = rig;
  const member = await world.connect(
    "muc",
    service({ 3: "blue", 4: "green" }, { blue: 90, green: 10 }),
  );
  const failures = await observeFailures(world);
  await world.publish(site, GREEN);
  await world.publish(member, service({ 4: "green" }, { green: 100 }));
  await world.time.sleep(WAIT_TIMEOUT - 10_000);
  assertEquals(failures, []);
  assertEquals(trafficOf(await world.receiver.objects()), "2,4 -> 2=50,4=50");
});
