/** Every subset that a served route uses has endpoints, while an edit is blocked or deferred. */
import { assertEquals } from "@std/assert";
import { World } from "./world.ts";

/** `versions` maps the last byte of each address to its version. The split uses them all. */
function split(
  versions,
  { host = "pos", ports: numbers = [80], name = "shop/pos", routed = undefined } = {},
) {
  const hosts = [`${host}.example.org`];
  const endpoints = Object.entries(versions)
    .map(([byte, version]) => ({ address: `10.200.0.${byte}`, labels: { version } }));
  const ports = numbers.map((number) => ({
    number,
    targetPort: 80,
    name: `http-${number}`,
    protocol: "HTTP",
  }));
  const used = routed ?? [...new Set(Object.values(versions))].sort();
  const subsets = used.map((version) => ({ name: version, labels: { version } }));
  const route = used.map((subset) => ({ destination: { host: hosts[0], subset }, weight: 50 }));
  return [
    { kind: "ServiceEntry", name, spec: { hosts, ports, resolution: "STATIC", endpoints } },
    { kind: "DestinationRule", name, spec: { host: hosts[0], subsets } },
    { kind: "VirtualService", name, spec: { hosts, http: [{ route }] } },
  ];
}

/** Returns the port, the routed subsets and the endpoints of the host `pos`. */
async function served({ receiver }) {
  const all = await receiver.objects();
  const specOf = (kind) =>
    all.find((one) => one.kind === kind && one.spec.hosts[0] === "pos.example.org")?.spec;
  const entry = specOf("ServiceEntry");
  if (entry === undefined) return "nothing";
  const id = entry.workloadSelector?.labels["pinnace-entry"];
  const selected = all.map(({ spec }) => spec).filter((one) =>
    id && one.labels?.["pinnace-entry"] === id
  );
  const endpoints = (entry.endpoints ?? selected)
    .map(({ address, labels }) => `${address.at(-1)}=${labels.version}`);
  const subsets = specOf("VirtualService")?.http[0].route.map((one) => one.destination.subset);
  return `${entry.ports.map(({ number }) => number)} ${subsets}: ${endpoints.sort().join(" ")}`;
}

function withEntryFields([entry, ...rules], fields) {
  return [{ ...entry, spec: { ...entry.spec, ...fields } }, ...rules];
}

/** The time that the stages of an edit take in a cluster, in milliseconds. */
const STAGES = 8000;

const BEFORE = { 1: "v1", 2: "v2" };
const TAKEN = { host: "taken" };

const BOTH_HOSTS = { hosts: ["pos.example.org", "taken.example.org"] };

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

Deno.test("single receiver: a blocked split stays out when the owner moves to its namespace", async () => {
  await using world = new World("single");
  await world.receiver.start();
  const plain = (name) => split({ 1: "v1" }, { name }).slice(0, 1);
  const owner = await world.connect("a", plain("depot/a"));
  await world.connect("b", split({ 2: "v2" }));
  await world.publish(owner, plain("shop/a"));
  assertEquals(await served(world), "80 undefined: 1=v1");
});
