/** The stages of an edit, as a replica writes them to a cluster in memory. */
import { assert, assertEquals } from "@std/assert";
import type { Replica } from "../../comparison/replica.ts";
import type { IstioObject } from "../../comparison/streams.ts";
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

/** Gives the only subset one name, whatever its labels. */
function stable(objects: IstioObject[]): IstioObject[] {
  return JSON.parse(
    JSON.stringify(objects).replace(/"(name|subset)":"(blue|green)"/g, '"$1":"stable"'),
  );
}

const EDITS: Record<string, [IstioObject[], IstioObject[], string[]]> = {
  "a release": [BLUE, GREEN, ["0: 1,2 -> 1=100", "2: 1,2 -> 2=100", "7: 2 -> 2=100"]],
  "a subset that gets other labels": [stable(BLUE), stable(GREEN), [
    "0: 1,2 -> 1=100",
    "2: 1,2 -> 2=100",
    "7: 2 -> 2=100",
  ]],
  "a first split": [service({ 1: "" }), CANARY, [
    "0: 1 -> 1=100",
    "2: 1,2 -> 1=100",
    "3: 1,2 -> 1=90,2=10",
  ]],
  "the removal of a canary": [CANARY, service({ 1: "v1" }), [
    "0: 1,2 -> 1=90,2=10",
    "1: 1,2 -> 1=100",
    "6: 1 -> 1=100",
  ]],
  "a version that is relabelled in place": [BLUE, service({ 1: "green" }, { green: 100 }), [
    "0: 1 -> 1=100",
  ]],
};

for (const mode of MODES) {
  for (const [title, [before, after, expected]] of Object.entries(EDITS)) {
    Deno.test(`cluster stages, ${mode}: ${title} fails no request`, async () => {
      await using rig = await serving(mode, before);
      const seen = observe(rig.world);
      await rig.world.publish(rig.site, after);
      assertEquals(codesOf(rig.site), ["staged"]);
      await rig.world.time.sleep(15_000);
      assertEquals(seen, expected);
      assertEquals(codesOf(rig.site), []);
      assert(!/pinnace-(old|new)/.test(JSON.stringify(await rig.world.receiver.objects())));
    });
  }

  Deno.test(`cluster stages, ${mode}: a repair has no pause, and breaks nothing more`, async () => {
    const broken = service({ 1: "blue", 2: "green" }, { blue: 50, red: 50 });
    await using rig = await serving(mode, broken);
    const seen = observe(rig.world);
    await rig.world.publish(rig.site, GREEN);
    assertEquals(seen, ["0: 1,2 -> 1=50,failed=50", "0: 1,2 -> 2=100", "0: 2 -> 2=100"]);
  });

  Deno.test(`cluster stages, ${mode}: a change of weights is one write`, async () => {
    const both = { 1: "blue", 2: "green" };
    await using rig = await serving(mode, service(both, { blue: 100, green: 0 }));
    const before = rig.world.receiver.activity;
    await rig.world.publish(rig.site, service(both, { blue: 0, green: 100 }));
    assertEquals(trafficOf(await rig.world.receiver.objects()), "1,2 -> 2=100");
    assertEquals([rig.world.receiver.activity - before, codesOf(rig.site)], [1, []]);
  });

  Deno.test(`cluster stages, ${mode}: the site waits until the old endpoints are gone`, async () => {
    await using rig = await serving(mode, BLUE);
    await rig.world.publish(rig.site, GREEN);
    while ((await rig.world.receiver.objects().then(trafficOf)).startsWith("1,2")) {
      assertEquals(codesOf(rig.site), ["staged"]);
      await rig.world.time.sleep(250);
    }
    assertEquals(trafficOf(await rig.world.receiver.objects()), "2 -> 2=100");
  });

  for (const delay of [1000, 2500]) {
    Deno.test(`cluster stages, ${mode}: a new stream after ${delay} ms repeats the pause`, async () => {
      await using rig = await serving(mode, BLUE);
      await rig.world.publish(rig.site, GREEN);
      await rig.world.time.sleep(delay);
      rig.site.leave();
      await rig.world.time.sleep(100);
      const seen = observe(rig.world);
      await rig.world.connect("fra", GREEN);
      await rig.world.time.sleep(10_000);
      const expected = delay < 2000 ? ["2: 1,2 -> 2=100", "7: 2 -> 2=100"] : ["5: 2 -> 2=100"];
      assertEquals(seen.slice(-expected.length), expected);
      assertEquals(parseInt(seen[0]!), parseInt(expected[0]!), "the time of the first write");
    });
  }

  for (const delay of [1000, 4000]) {
    Deno.test(`cluster stages, ${mode}: old parts outlast an outage after ${delay} ms`, async () => {
      await using rig = await serving(mode, BLUE);
      const { world } = rig;
      await world.publish(rig.site, GREEN);
      await world.time.sleep(delay);
      rig.site.leave();
      const { send } = world.cluster;
      world.cluster.send = () => Promise.reject(new Deno.errors.ConnectionRefused("refused"));
      await world.time.sleep(15_000);
      world.cluster.send = send;
      await world.time.sleep(20_000);
      const site = await world.connect("fra", GREEN);
      const stateOf = async () => [trafficOf(await world.receiver.objects()), codesOf(site)];
      await world.time.sleep(4000);
      assertEquals(await stateOf(), ["1,2 -> 2=100", ["staged"]]);
      await world.time.sleep(30_000);
      assertEquals(await stateOf(), ["1,2 -> 2=100", ["staged"]]);
      await world.time.sleep(35_000);
      assertEquals(await stateOf(), ["2 -> 2=100", []]);
    });
  }

  Deno.test(`cluster stages, ${mode}: an endpoint is withdrawn during a pause`, async () => {
    const all = { 1: "blue", 2: "green", 3: "blue" };
    await using rig = await serving(mode, service(all, { blue: 100 }));
    await rig.world.publish(rig.site, service(all, { green: 100 }));
    await rig.world.publish(rig.site, service({ 1: "blue", 2: "green" }, { green: 100 }));
    assertEquals(trafficOf(await rig.world.receiver.objects()), "1,2 -> 1=100");
  });

  Deno.test(`cluster stages, ${mode}: a route that was refused still gets its last stage`, async () => {
    await using rig = await serving(mode, BLUE);
    const replica = rig.world.receiver as Replica;
    const seen = observe(rig.world);
    replica.refusing = "VirtualService";
    await rig.world.publish(rig.site, GREEN);
    await rig.world.time.sleep(30_000);
    assertEquals(codesOf(rig.site), ["unwritable"]);
    replica.refusing = undefined;
    await rig.world.time.sleep(30_000);
    const [switched, dropped] = seen.slice(-2).map((one) => parseInt(one));
    const states = seen.map((one) => one.replace(/^\d+: /, ""));
    assertEquals(states, ["1,2 -> 1=100", "1,2 -> 2=100", "2 -> 2=100"]);
    assertEquals(dropped! - switched!, 5);
  });
}

Deno.test("cluster stages: a first split keeps the other sites of a shared host in service", async () => {
  await using rig = await serving("merge", service({ 1: "v1" }));
  await rig.world.connect("muc", service({ 3: "v1" }));
  const seen = observe(rig.world);
  await rig.world.publish(rig.site, CANARY);
  await rig.world.time.sleep(15_000);
  assertEquals(seen.map((one) => one.split(" -> ")[1]), [
    "1=50,3=50",
    "1=50,3=50",
    "1=45,2=10,3=45",
  ]);
});

Deno.test("cluster stages, merge: a canary goes before its route, also after a failed write", async () => {
  await using rig = await serving("merge", CANARY);
  const replica = rig.world.receiver as Replica;
  const traffic = new Set<string>();
  replica.onWrite = (objects) => {
    if (traffic.size === 0) replica.refusing = "WorkloadEntry";
    traffic.add(trafficOf(objects));
  };
  await rig.world.publish(rig.site, service({ 1: "v1" }));
  assertEquals(traffic.size, 1);
  replica.onWrite = (objects) => traffic.add(trafficOf(objects));
  replica.refusing = undefined;
  await rig.world.time.sleep(30_000);
  assertEquals([...traffic], ["1,2 -> 1=90,2=10", "1,2 -> 1=100", "1 -> 1=100"]);
});

Deno.test("cluster stages, merge: a retained endpoint keeps its weight beside a heavier one", async () => {
  const weighted = ([entry, ...rules]: IstioObject[]): IstioObject[] => {
    const [first, ...others] = entry!.spec.endpoints;
    const endpoints = [{ ...first, weight: 99 }, ...others];
    return [{ ...entry!, spec: { ...entry!.spec, endpoints } }, ...rules];
  };
  await using rig = await serving("merge", weighted(CANARY));
  const weights = new Set<number>();
  rig.world.receiver.onWrite = (objects) => {
    const retained = objects.find(({ spec }) => spec.address === "10.200.0.2");
    if (retained !== undefined) weights.add(retained.spec.weight);
  };
  await rig.world.publish(rig.site, weighted(service({ 1: "v1" }, { v1: 100 })));
  await rig.world.time.sleep(20_000);
  assertEquals([...weights], [20]);
  assertEquals(trafficOf(await rig.world.receiver.objects()), "1 -> 1=100");
});

Deno.test("cluster stages, merge: weights settle while a heavy instance of an address waits", async () => {
  const [entry, ...rules] = service({ 2: "v2" }, { v1: 50, v2: 50 });
  const heavy = { address: "10.200.0.2", ports: { http: 9001 }, labels: { version: "v1" } };
  const endpoints = [{ ...heavy, weight: 3_000_000_000 }, ...entry!.spec.endpoints];
  await using rig = await serving("merge", service({ 1: "v1" }, { v1: 100 }));
  let writes = 0;
  rig.world.receiver.onWrite = () => writes++;
  const edited = [{ ...entry!, spec: { ...entry!.spec, endpoints } }, ...rules];
  await rig.world.publish(rig.site, edited.map((one) => ({ ...one, name: "shop/till" })));
  await rig.world.time.sleep(20_000);
  assert(writes < 20, `the edit took ${writes} writes`);
});

for (const mode of MODES) {
  for (const kind of ["VirtualService", "DestinationRule"] as const) {
    Deno.test(`cluster stages, ${mode}: a canary gets no traffic while its first ${kind} is refused`, async () => {
      await using rig = await serving(mode, service({ 1: "" }));
      const { world, site } = rig;
      const replica = world.receiver as Replica;
      const seen = observe(world);
      replica.refusing = kind;
      await world.publish(site, service({ 1: "v1", 2: "v2", 3: "v1" }, { v1: 100, v2: 0 }));
      await world.time.sleep(30_000);
      assertEquals(trafficOf(await replica.objects()), "1,3 -> 1=50,3=50");
      assertEquals(site.blocks.get("ServiceEntry shop/pos")?.waitsFor, `${kind} shop/pos`);
      replica.refusing = undefined;
      await world.time.sleep(30_000);
      assertEquals(trafficOf(await replica.objects()), "1,2,3 -> 1=50,3=50");
      assertEquals(seen.filter((traffic) => /2=|failed/.test(traffic)), []);
    });
  }
}

for (const canary of [0, 10]) {
  Deno.test(`cluster stages: a canary at ${canary} % keeps its route until its removal is stored`, async () => {
    const before = service({ 1: "v1", 2: "v2" }, { v1: 100 - canary, v2: canary });
    await using rig = await serving("separate", before);
    const { world, site } = rig;
    const replica = world.receiver as Replica;
    const seen = observe(world);
    // A canary with traffic goes behind a temporary route, whose first stage is written at once.
    if (canary === 0) replica.refusing = "ServiceEntry";
    await world.publish(site, service({ 1: "v1" }));
    replica.refusing = "ServiceEntry";
    await world.time.sleep(30_000);
    assertEquals(site.blocks.get("VirtualService shop/pos")?.waitsFor, "ServiceEntry shop/pos");
    replica.refusing = undefined;
    await world.time.sleep(40_000);
    assertEquals(trafficOf(await replica.objects()), "1 -> 1=100");
    assertEquals(codesOf(site), []);
    assertEquals(seen.filter((traffic) => /2=50|failed/.test(traffic)), []);
  });
}

Deno.test("cluster stages, merge: a stage and its goal that both fail are retried with delays", async () => {
  await using rig = await serving("merge", CANARY);
  const { world, site } = rig;
  const replica = world.receiver as Replica;
  await world.publish(site, service({ 1: "v1" }));
  const { activity } = replica;
  // The refusals end after 100 requests, because a loop would stop the simulated clock.
  const refusedKind = () => replica.activity > activity + 100 ? undefined : "WorkloadEntry";
  Object.defineProperty(replica, "refusing", { get: refusedKind });
  await world.time.sleep(20_000);
  assert(replica.activity < activity + 30, `${replica.activity - activity} requests were made`);
});

/** The site `fra` has the entry and the rule of {@link CANARY}, and `muc` has only its route. */
async function routedByOther() {
  const rig = await serving("separate", CANARY.slice(0, 2));
  return { ...rig, router: await rig.world.connect("muc", CANARY.slice(2)) };
}

async function hasRule({ receiver }: World): Promise<boolean> {
  return (await receiver.objects()).some(({ kind }) => kind === "DestinationRule");
}

Deno.test("cluster stages: a removed rule stays until another site's route has gone", async () => {
  await using rig = await routedByOther();
  await rig.world.publish(rig.site, []);
  assertEquals([await hasRule(rig.world), codesOf(rig.site)], [true, ["staged"]]);
  await rig.world.publish(rig.router, []);
  assertEquals([await hasRule(rig.world), codesOf(rig.site)], [false, []]);
});

Deno.test("cluster stages: another site's route cannot keep a removed rule for long", async () => {
  await using rig = await routedByOther();
  await rig.world.publish(rig.site, []);
  await rig.world.time.sleep(12_000);
  assertEquals([await hasRule(rig.world), codesOf(rig.site)], [false, []]);
});
