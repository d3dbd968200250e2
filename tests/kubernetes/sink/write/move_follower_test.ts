/** The machines stand in for crashed pods also while the site is away, or its edit is blocked. */
import { assertEquals, assertMatch } from "@std/assert";
import { EDIT_TIME, file, Move } from "../../../comparison/moving_service.ts";
import { entry } from "../../../comparison/tls_service.ts";

const PORTS = "ports: ['80:8080/HTTP']";
const INLINE = `${PORTS}\nendpoints: [10.0.0.1]`;
const ONE_ADDRESS = `${PORTS}\nendpoints: ['10.0.0.1:8081', '10.0.0.1:8082']`;
const NAMED = `${PORTS}\nendpoints: [vm.example.org]`;

const isOwnEntry = ({ kind, name }) => kind === "ServiceEntry" && name === "shop/a";

const withEntry = (objects, change) =>
  objects.map((one) => isOwnEntry(one) ? { ...one, spec: { ...one.spec, ...change } } : one);

/** Each leaves the site's entry in the cluster, with no plan that could write it. */
const OBSTACLES = {
  "the site is away": async (move) => {
    move.site.leave();
    await move.time.sleep(EDIT_TIME);
  },
  "the entry needs a grant": (move, objects) =>
    move.save(withEntry(objects, { addresses: ["10.96.0.1"] })),
  "the entry is invalid": (move, objects) => move.save(withEntry(objects, { hosts: ["a b"] })),
  "the guard holds its removal": async (move, objects) => {
    const others = Array.from(
      { length: 20 },
      (_, n) => entry("10.0.0.9", `s${n}`, [`s${n}.shop.svc.cluster.local`]),
    );
    await move.save([...objects, ...others]);
    await move.save([]);
  },
};

/** Returns the machines that Istio adds to the Service's port. */
async function joined(move) {
  const objects = await move.receiver.objects();
  const { spec } = objects.find(isOwnEntry);
  if (spec.ports[0].name !== "web") return [];
  const id = spec.workloadSelector?.labels["pinnace-entry"];
  return spec.endpoints ??
    objects.map((one) => one.spec).filter(({ labels }) => labels?.["pinnace-entry"] === id);
}

const joinedPorts = async (move) =>
  (await joined(move)).map(({ ports }) => ports?.web ?? 8080).sort();

/** Counts the writes of Istio's objects while nothing happens. */
async function idleWrites(move): Promise<number> {
  const { send } = move.cluster;
  let count = 0;
  move.cluster.send = (request) => {
    if (request.method === "PATCH" && /istio\.io(?!.*dryRun)/.test(request.path)) count++;
    return send.call(move.cluster, request);
  };
  await move.time.sleep(EDIT_TIME);
  move.cluster.send = send;
  return count;
}

async function reportsStandIn(move): Promise<boolean> {
  const { findings } = JSON.parse(await move.receiver.process.admin("GET", "/api/v1/status"));
  return findings.some(({ subject, machinesStandIn }) => subject === "shop/a" && machinesStandIn);
}

async function start(move, objects): Promise<void> {
  await move.addService();
  await move.setPod(true);
  await move.save(objects);
}

for (const [obstacle, cause] of Object.entries(OBSTACLES)) {
  const forms = [
    ["separate", "inline", INLINE, [8080]],
    ["separate", "on one address", ONE_ADDRESS, [8081, 8082]],
    ["merge", "inline", INLINE, [8080]],
  ];
  for (const [mode, form, keys, machines] of forms) {
    Deno.test(`move follower, ${mode}: machines ${form} stand in while ${obstacle}`, async () => {
      await using move = new Move(mode);
      await start(move, file(50, keys));
      await cause(move, file(50, keys));
      for (const ready of [false, true, false]) {
        await move.setPod(ready);
        assertEquals(await joinedPorts(move), ready ? [] : machines);
        assertEquals(
          [(await move.served())[1], await reportsStandIn(move)],
          [ready ? 50 : 0, !ready],
        );
        assertEquals(await idleWrites(move), 0);
      }
    });
  }

  Deno.test(`move follower: the route avoids the pods of named machines while ${obstacle}`, async () => {
    await using move = new Move("separate", {
      endpointRanges: undefined,
      allowEndpoints: ["*.example.org"],
    });
    await start(move, file(50, NAMED));
    await cause(move, file(50, NAMED));
    for (const ready of [false, true]) {
      await move.setPod(ready);
      assertEquals(await move.served(), ["Outside-80", ready ? 50 : 0]);
      await move.time.sleep(EDIT_TIME);
      assertEquals(await idleWrites(move), 0);
    }
  });

  Deno.test(`move follower: at 0, the machines join a new Service while ${obstacle}`, async () => {
    await using move = new Move();
    await move.save(file(0));
    await cause(move, file(0));
    await move.setPod(true);
    await move.addService();
    assertEquals([await joinedPorts(move), await idleWrites(move)], [[8080], 0]);
  });
}

Deno.test("move follower: the pods get their share back from a site that left while it stood in", async () => {
  await using move = new Move();
  await start(move, file(50));
  await move.setPod(false);
  await OBSTACLES["the site is away"](move);
  await move.setPod(true);
  assertEquals(await move.served(), ["Outside-80", 50]);
  const { sites } = JSON.parse(await move.receiver.process.admin("GET", "/api/v1/fleet"));
  assertEquals(sites[0].problems.filter(({ machinesStandIn }) => machinesStandIn), []);

  await move.setPod(false);
  move.site = await move.connect("a", file(50));
  await move.time.sleep(EDIT_TIME);
  assertEquals([await joinedPorts(move), move.block], [[8080], ""]);
  assertMatch(move.notices, /the machines take the pods' 50% now/);
});

for (const [form, keys] of Object.entries({ INLINE, ONE_ADDRESS })) {
  Deno.test(`move follower: machines outweigh the pods, however often they join, ${form}`, async () => {
    await using move = new Move();
    await start(move, file(50, keys));
    await OBSTACLES["the site is away"](move);
    for (const ready of [false, true, false]) await move.setPod(ready);
    assertEquals(new Set((await joined(move)).map(({ weight }) => weight)), new Set([10_000]));
  });
}

Deno.test("move follower: an absent site that has lost the host's grant gets no more traffic", async () => {
  await using move = new Move();
  await start(move, file(100));
  await move[Symbol.asyncDispose]();
  await using later = new Move("separate", { hosts: [] }, move.cluster);
  await later.receiver.start();
  await later.time.sleep(EDIT_TIME);
  await later.setPod(false);
  assertEquals(await later.served(), ["Outside-80", 100]);
});

Deno.test("move follower: a replica that has never seen the site follows its pods", async () => {
  await using move = new Move();
  await start(move, file(100));
  await move[Symbol.asyncDispose]();
  await using later = new Move("separate", {}, move.cluster);
  await later.receiver.start();
  await later.time.sleep(EDIT_TIME);
  await later.setPod(false);
  assertEquals(await later.served(), ["web", 0]);
});
