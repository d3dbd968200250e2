/** Every subset that a served route uses has endpoints, while an edit is blocked or deferred. */
import { assertEquals } from "@std/assert";
import { memoryCluster } from "./replica.ts";
import { BEFORE, BOTH_HOSTS, served, split, STAGES, withEntryFields } from "./split_service.ts";
import { World } from "./world.ts";

const TAKEN = { host: "taken" };

const BLOCKED_EDITS = {
  "ends a version": [split({ 3: "v1" }, TAKEN), "2=v2 3=v1"],
  "relabels one endpoint and removes the other": [split({ 1: "v2" }, TAKEN), "1=v1 2=v2"],
  "relabels one endpoint and replaces it": [split({ 1: "v2", 3: "v1" }, TAKEN), "1=v2 3=v1"],
  "has no endpoints": [split({}, { ...TAKEN, routed: ["v1"] }), "1=v1 2=v2"],
};

for (
  const [kind, mode] of [["single", "separate"], ["replica", "separate"], ["replica", "merge"]]
) {
  for (const [title, [edit, endpoints]] of Object.entries(BLOCKED_EDITS)) {
    Deno.test(`${kind} receiver, ${mode}: a split keeps working if a blocked edit ${title}`, async () => {
      await using world = new World(kind, mode);
      await world.receiver.start();
      await world.connect("b", split({ 9: "v1" }, { ...TAKEN, name: "shop/b", ports: [81] }));
      const site = await world.connect("a", split(BEFORE));
      await world.publish(site, edit);
      assertEquals(await served(world), `80 v1,v2: ${endpoints}`);
      const { staleEndpoints = false } = site.blocks.get("ServiceEntry shop/pos");
      if (edit[0].spec.endpoints.length > 0) assertEquals(staleEndpoints, endpoints.includes("2="));
      await world.publish(site, split({ 4: "v3" }));
      await world.time.sleep(STAGES);
      assertEquals(await served(world), "80 v3: 4=v3");
    });
  }

  Deno.test(`${kind} receiver, ${mode}: a kept entry gets no endpoint of the service that takes its name`, async () => {
    await using world = new World(kind, mode);
    await world.receiver.start();
    await world.connect("b", split({ 9: "v1" }, { ...TAKEN, name: "shop/b", ports: [81] }));
    // A replica generates WorkloadEntries for two instances on one address.
    const withInstances = (versions, name, fields) => {
      const [entry, ...rules] = split(versions, { name });
      const [first] = entry.spec.endpoints;
      const endpoints = [...entry.spec.endpoints, { ...first, ports: { "http-80": 9001 } }];
      const annotations = { "pinnace-shared-address": "true" };
      return withEntryFields([{ ...entry, annotations }, ...rules], { ...fields, endpoints });
    };
    const till = (name) => split({ 8: "v1" }, { host: "till", name });
    const site = await world.connect("a", [
      ...withInstances({ 1: "v1" }, "shop/pos"),
      ...till("shop/till"),
    ]);
    await world.publish(site, [
      ...withInstances({ 1: "v1", 3: "v1" }, "shop/new", BOTH_HOSTS),
      ...till("shop/pos"),
    ]);
    assertEquals(site.blocks.get("ServiceEntry shop/new").code, "conflict");
    assertEquals(await served(world), "80 v1: 1=v1 1=v1 3=v1");
  });

  Deno.test(`${kind} receiver, ${mode}: an endpoint that stays for another site's route goes with it`, async () => {
    await using world = new World(kind, mode);
    await world.receiver.start();
    const taken = split({ 9: "v1" }, { ...TAKEN, name: "shop/b", ports: [81] });
    const [entry, ...rules] = split(BEFORE);
    const site = await world.connect("a", [entry]);
    const other = await world.connect("b", [...taken, ...rules]);
    await world.time.sleep(STAGES);
    await world.publish(site, split({ 1: "v1" }, TAKEN).slice(0, 1));
    assertEquals(await served(world), "80 v1,v2: 1=v1 2=v2");
    await world.publish(other, taken);
    await world.time.sleep(30_000);
    assertEquals((await served(world)).match(/\d(?==)/g), ["1"]);
    assertEquals(site.blocks.get("ServiceEntry shop/pos").staleEndpoints, undefined);
  });

  Deno.test(`${kind} receiver, ${mode}: an emptied service gets endpoints while its edit is blocked`, async () => {
    await using world = new World(kind, mode);
    await world.receiver.start();
    await world.connect("b", split({ 9: "v1" }, { ...TAKEN, name: "shop/b", ports: [81] }));
    const other = split({ 8: "v1" }, { host: "other", name: "shop/other" });
    const site = await world.connect("a", [...other, ...split({ 1: "v1" })]);
    await world.publish(site, [...other, ...split({}, { routed: ["v1"] })]);
    assertEquals(await served(world), "80 v1: ");
    await world.publish(site, [...other, ...split({ 2: "v1" }, TAKEN)]);
    assertEquals(await served(world), "80 v1: ", "these endpoints are for another host");
    await world.publish(site, [...other, ...withEntryFields(split({ 3: "v1" }), BOTH_HOSTS)]);
    assertEquals(site.blocks.get("ServiceEntry shop/pos").code, "conflict");
    assertEquals(await served(world), "80 v1: 3=v1");
    await world.publish(site, [...other, ...split({}, { routed: ["v1"] })]);
    await world.time.sleep(65_000);
    assertEquals(await served(world), "80 v1: ");
    const renamed = split({ 4: "v1" }, { name: "shop/till" });
    await world.publish(site, [...other, ...withEntryFields(renamed, BOTH_HOSTS)]);
    assertEquals(await served(world), "80 v1: 4=v1");
  });

  Deno.test(`${kind} receiver, ${mode}: a new subset waits only while a blocked service lacks its endpoints`, async () => {
    await using world = new World(kind, mode);
    await world.receiver.start();
    await world.connect("b", split({ 9: "v1" }, { ...TAKEN, name: "shop/b", ports: [81] }));
    const site = await world.connect("a", split(BEFORE));
    // An endpoint of a blocked service keeps its labels.
    await world.publish(site, withEntryFields(split({ 1: "v3", 2: "v2" }), BOTH_HOSTS));
    assertEquals(await served(world), "80 v1,v2: 1=v1 2=v2");
    await world.publish(site, withEntryFields(split({ 3: "v3", 2: "v2" }), BOTH_HOSTS));
    await world.time.sleep(STAGES);
    assertEquals(await served(world), "80 v2,v3: 2=v2 3=v3");
  });
}

/** Each has an edit whose address 200 is refused, and the subsets that are then routed. */
const REFUSED_ADDRESSES = {
  "waits for the refused version": [split({ 1: "v1", 200: "v3" }), "v1"],
  "moves to another site's version": [split({ 1: "v1", 200: "v1" }, { routed: ["v9"] }), "v9"],
  "does not wait for a subset without traffic": [
    split({ 2: "v2", 200: "v3" }).with(2, split({ 2: "v2" })[2]),
    "v2",
  ],
};

for (const kind of ["single", "replica"]) {
  const from = [{ source: "*", endpointRanges: ["10.200.0.0/25"] }];
  for (const mode of ["separate", "merge"]) {
    Deno.test(`${kind} receiver, ${mode}: a split keeps working if a rename has a refused address`, async () => {
      await using world = new World(kind, mode, { from });
      await world.receiver.start();
      const site = await world.connect("a", split(BEFORE));
      await world.publish(site, split({ 2: "v2", 200: "v3" }, { name: "shop/till" }));
      assertEquals(await served(world), "80 v1,v2: 1=v1 2=v2");
    });
  }
  for (const [title, [edit, subsets]] of Object.entries(REFUSED_ADDRESSES)) {
    Deno.test(`${kind} receiver: the route of a service with a refused address ${title}`, async () => {
      await using world = new World(kind, "merge", { from });
      await world.receiver.start();
      const site = await world.connect("a", split({ 1: "v1" }));
      await world.connect("b", split({ 9: "v9" }).slice(0, 1));
      await world.publish(site, edit);
      await world.time.sleep(STAGES);
      assertEquals(site.blocks.get("ServiceEntry shop/pos").code, "rejected");
      assertEquals((await served(world)).split(":")[0], `80 ${subsets}`);
    });
  }
}

const FURTHER_HOST = (objects) => withEntryFields(objects, BOTH_HOSTS);
const RENAMED = { name: "shop/till" };

/** Each has the versions before an edit that is blocked, that edit, and what is served after it. */
const CHECKED_RESULTS = {
  "an unchanged route keeps the endpoint that a refused one replaces": [
    { 1: "v1", 2: "v1", 3: "v3", 4: "v1" },
    split({ 2: "v1", 200: "v3" }),
    "v1,v3: 2=v1 3=v3",
  ],
  "an endpoint gets the label that the route needs": [
    { 1: "v1", 2: "v3" },
    FURTHER_HOST(split({ 2: "v1" })),
    "v1: 2=v1",
  ],
  "a refused rename gets its allowed endpoints": [
    { 1: "v3", 2: "v2", 3: "v1" },
    split({ 4: "v2", 200: "v3" }, RENAMED),
    "v1,v2,v3: 1=v3 3=v1 4=v2",
  ],
};

for (
  const [kind, mode] of [["single", "separate"], ["replica", "separate"], ["replica", "merge"]]
) {
  for (const [title, [before, edit, expected]] of Object.entries(CHECKED_RESULTS)) {
    Deno.test(`${kind} receiver, ${mode}: ${title}`, async () => {
      const from = [{ source: "*", endpointRanges: ["10.200.0.0/25"] }];
      await using world = new World(kind, mode, { from });
      await world.receiver.start();
      await world.connect("b", split({ 9: "v1" }, { ...TAKEN, name: "shop/b", ports: [81] }));
      const site = await world.connect("a", split(before));
      await world.publish(site, edit);
      await world.time.sleep(20_000);
      assertEquals(await served(world), `80 ${expected}`);
      const { staleEndpoints = false } = site.blocks.get("ServiceEntry shop/pos");
      assertEquals(staleEndpoints, expected.includes("v3"));
    });
  }
}

for (const kind of ["single", "replica"]) {
  Deno.test(`${kind} receiver: a renamed member's blocked split keeps no removed endpoint`, async () => {
    await using world = new World(kind, "merge", { mergeSameName: true });
    await world.receiver.start();
    await world.connect("owner", split(BEFORE));
    const member = await world.connect("member", split({ 3: "v1", 4: "v2" }));
    await world.publish(member, split({ 3: "v1", 4: "v2" }, { ...RENAMED, routed: ["v2"] }));
    await world.publish(member, split({ 3: "v1", 5: "v2" }, { ...RENAMED, routed: ["v1"] }));
    await world.time.sleep(20_000);
    assertEquals(await served(world), "80 v1,v2: 1=v1 2=v2 3=v1 5=v2");
  });
}

for (const kind of ["single", "replica"] as const) {
  Deno.test(`${kind} receiver: a blocked split stays out when the owner moves to its namespace`, async () => {
    await using world = new World(kind, "separate", {}, memoryCluster(["depot"]));
    await world.receiver.start();
    const plain = (name) => split({ 1: "v1" }, { name }).slice(0, 1);
    const owner = await world.connect("a", plain("depot/a"));
    await world.connect("b", split({ 2: "v2" }));
    await world.publish(owner, plain("shop/a"));
    assertEquals(await served(world), "80 undefined: 1=v1");
  });
}
