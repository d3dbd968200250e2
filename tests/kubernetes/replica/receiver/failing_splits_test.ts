/** Every subset that a served route uses has endpoints, while the cluster refuses writes or recovers. */
import { assertEquals } from "@std/assert";
import {
  BEFORE,
  BOTH_HOSTS,
  served,
  split,
  STAGES,
  withEntryFields,
} from "../../../comparison/split_service.ts";
import { World } from "../../../comparison/world.ts";

const REPLACED = split({ 2: "v2", 3: "v3" });

/** Each has the mode, the refused kind and text, the edit, and what is served during the refusal. */
const REFUSED_WRITES = {
  "every write of the entry": ["separate", "ServiceEntry", "", REPLACED, "1=v1 2=v2"],
  "the new version's address": ["separate", "ServiceEntry", "10.200.0.3", REPLACED, "1=v1 2=v2"],
  "the new version's WorkloadEntry": ["merge", "WorkloadEntry", "", REPLACED, "1=v1 2=v2 9=v2"],
  "a further host": [
    "separate",
    "ServiceEntry",
    "taken",
    REPLACED.map((one) => one.spec.hosts ? withEntryFields([one], BOTH_HOSTS)[0] : one),
    "1=v1 2=v2 3=v3",
  ],
};

for (const [title, [mode, kind, text, edit, endpoints]] of Object.entries(REFUSED_WRITES)) {
  Deno.test(`replica: a split keeps its versions while the cluster refuses ${title}`, async () => {
    await using world = new World("replica", mode);
    await world.receiver.start();
    const site = await world.connect("a", split(BEFORE));
    if (mode === "merge") await world.connect("b", split({ 9: "v2" }).slice(0, 1));
    world.receiver.refusing = kind;
    world.receiver.refusedText = text;
    await world.publish(site, edit);
    await world.time.sleep(30_000);
    assertEquals(await served(world), `80 v1,v2: ${endpoints}`);
    const rule = (await world.receiver.objects()).find((one) => one.kind === "DestinationRule");
    assertEquals(rule.spec.subsets.map(({ name }) => name), ["v1", "v2"]);
    world.receiver.refusing = undefined;
    await world.time.sleep(30_000);
    assertEquals(await served(world), `80 v2,v3: 2=v2 3=v3${mode === "merge" ? " 9=v2" : ""}`);
  });
}

Deno.test("replica: new labels of endpoints arrive after their writes have failed", async () => {
  await using world = new World("replica", "merge");
  await world.receiver.start();
  const site = await world.connect("a", split(BEFORE));
  world.receiver.refusing = "WorkloadEntry";
  await world.publish(site, split({ 1: "v3", 2: "v4" }));
  assertEquals(await served(world), "80 v1,v2: 1=v1 2=v2");
  world.receiver.refusing = undefined;
  await world.time.sleep(30_000);
  assertEquals(await served(world), "80 v3,v4: 1=v3 2=v4");
});

/** Each has the edit, what is served during the recovery, and what after it if that differs. */
const AFTER_OUTAGE = {
  "a further subset waits": [
    split({ ...BEFORE, 3: "v3" }),
    "80 v1,v2: 1=v1 2=v2 3=v3",
    "80 v1,v2,v3: 1=v1 2=v2 3=v3",
  ],
  "a further port waits": [
    split({ 3: "v1", 2: "v2" }, { ports: [80, 81] }),
    "80 v1,v2: 2=v2 3=v1",
    "80,81 v1,v2: 2=v2 3=v1",
  ],
  "a further port with another split does not wait": [
    split({ 1: "v1" }, { ports: [80, 81] }),
    "80,81 v1: 1=v1 2=v2",
    "80,81 v1: 1=v1",
  ],
  "a further port with another export does not wait": [
    withEntryFields(split(BEFORE, { ports: [80, 81] }), { exportTo: ["shop", "depot"] }),
    "80,81 v1,v2: 1=v1 2=v2",
  ],
  "a replaced version loses its traffic, and then its endpoints": [
    split({ 3: "v3" }),
    "80 v3: 1=v1 2=v2 3=v3",
    "80 v3: 3=v3",
  ],
  "an ended version loses its traffic, and then its endpoints": [
    split({ 1: "v1" }),
    "80 v1: 1=v1 2=v2",
    "80 v1: 1=v1",
  ],
  "a relabelled version does not wait": [split({ 1: "v3" }), "80 v3: 1=v3 2=v2", "80 v3: 1=v3"],
  "a replaced port does not wait": [split(BEFORE, { ports: [81] }), "81 v1,v2: 1=v1 2=v2"],
  "endpoints do not wait": [split({ 3: "v1", 2: "v2" }), "80 v1,v2: 2=v2 3=v1"],
  "a removal does not wait": [[], "nothing"],
};

const OTHERS = ["x", "y", "z"].flatMap((host) => split(BEFORE, { host, name: `shop/${host}` }));

async function editDuringOutage(world, before, after) {
  await world.receiver.start();
  const site = await world.connect("a", [...OTHERS, ...before]);
  site.leave();
  await world.time.sleep(1000);
  const { send } = world.cluster;
  world.cluster.send = () => Promise.reject(new Deno.errors.ConnectionRefused("refused"));
  await world.time.sleep(15_000);
  world.cluster.send = send;
  await world.time.sleep(20_000);
  await world.connect("a", [...OTHERS, ...after]);
}

for (const [title, [edit, during, after = during]] of Object.entries(AFTER_OUTAGE)) {
  Deno.test(`replica after an outage: ${title}`, async () => {
    await using world = new World("replica", "merge");
    await editDuringOutage(world, split(BEFORE), edit);
    await world.time.sleep(STAGES);
    assertEquals(await served(world), during);
    await world.time.sleep(60_000);
    assertEquals(await served(world), after);
  });
}

Deno.test("replica after an outage: a new service gets its split at once", async () => {
  await using world = new World("replica", "merge");
  await editDuringOutage(world, [], split(BEFORE));
  assertEquals(await served(world), "80 v1,v2: 1=v1 2=v2");
});

Deno.test("replica after an outage: a subset that had no traffic gets it at once", async () => {
  await using world = new World("replica", "merge");
  await editDuringOutage(world, split(BEFORE).with(2, split({ 1: "v1" })[2]), split(BEFORE));
  assertEquals(await served(world), "80 v1,v2: 1=v1 2=v2");
});

Deno.test("replica: a renamed service keeps the endpoints of a route that cannot be replaced", async () => {
  await using world = new World("replica", "merge");
  await world.receiver.start();
  const site = await world.connect("a", split(BEFORE));
  world.receiver.refusing = "VirtualService";
  await world.publish(site, split({ 3: "v1" }, { name: "shop/till" }));
  await world.time.sleep(5000);
  assertEquals(await served(world), "80 v1,v2: 2=v2 3=v1");
});
