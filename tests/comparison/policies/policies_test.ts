/**
 * A policy whose name two sites want never opens access, on either kind of receiver.
 *
 * `SEED=7` sets the first seed, and `CASES=50` the number of seeds in a slow or full run.
 */
import { assert, assertEquals, assertMatch, assertNotMatch, fail } from "@std/assert";
import { fullTest, scaled } from "../../scale.ts";
import { SEED } from "../../seed.ts";
import { describe } from "./checks.ts";
import { objectOf, objectsOf, randomCase } from "./events.ts";
import { compareReceivers, describeFailure, PolicyWorld, runOn, shrink } from "./run_case.ts";

const LENGTH = 14;
const QUICK_COUNT = 2;
const COUNT = Number(Deno.env.get("CASES") ?? scaled(200, 20));

const callers = (...from) => ({ "shop/callers": { from, app: "pos" } });
const barred = (...from) => ({ "shop/barred": { from, app: "pos" } });
const save = (site, ...policies) => ({
  do: "save",
  site,
  policies: Object.assign({}, ...policies),
});
const disconnect = (site) => ({ do: "disconnect", site });
const forget = (site) => ({ do: "forget", site });
const INVALID_DENIAL = { "shop/barred": { from: ["tills"], app: "pos", isInvalid: true } };
const RESTART = { do: "restart" };

/** The site `b` waits for `shop/callers` of `a`, and for `shop/barred` of `c`. */
const WITH_LOST_DENIAL = [
  save("a", callers("tills")),
  save("c", barred("tills")),
  save("b", callers("guests", "kiosks"), barred("guests")),
];

/** Each has its events, and the policies that are served after them. */
const CASES = {
  "a disconnected site's ALLOW policy takes over": [
    [save("a", callers("tills")), save("b", callers("kiosks")), disconnect("b"), save("a")],
    ["shop/callers of b for pos: kiosks"],
  ],
  "a disconnected site's DENY policy takes over": [
    [save("a", barred("tills")), save("b", barred("guests")), disconnect("b"), save("a")],
    ["shop/barred of b for pos: guests"],
  ],
  "both policies of a disconnected site take over from a retired one": [
    [
      save("a", callers("tills"), barred("kiosks")),
      save("b", callers("guests", "kiosks"), barred("guests")),
      disconnect("b"),
      RESTART,
      forget("a"),
    ],
    ["shop/barred of b for pos: guests", "shop/callers of b for pos: guests kiosks"],
  ],
  "a policy for other workloads takes over": [
    [
      save("a", callers("tills")),
      save("b", { "shop/callers": { from: ["kiosks"], app: "cam" } }),
      disconnect("b"),
      save("a"),
    ],
    ["shop/callers of b for cam: kiosks"],
  ],
  "a policy admits nobody while its site's DENY policy has lost its name": [
    [...WITH_LOST_DENIAL, save("a"), RESTART],
    ["shop/barred of c for pos: tills", "shop/callers of b for pos: closed"],
  ],
  "a closed policy gets its newest rules with its DENY policy, while its site is away": [
    [
      ...WITH_LOST_DENIAL,
      save("a"),
      save("b", callers("guests", "tills"), barred("guests")),
      disconnect("b"),
      RESTART,
      save("c"),
    ],
    ["shop/barred of b for pos: guests", "shop/callers of b for pos: guests tills"],
  ],
  "a closed policy is not removed for one that is blocked": [
    [
      ...WITH_LOST_DENIAL,
      save("a"),
      save("b", { "shop/admins": { from: ["kiosks"], app: "pos" } }, barred("guests")),
    ],
    ["shop/barred of c for pos: tills", "shop/callers of b for pos: closed"],
  ],
  "a copy takes over after its owner has edited the policy": [
    [
      save("a", callers("kiosks")),
      save("b", callers("kiosks")),
      disconnect("b"),
      save("a", callers("tills")),
      save("a"),
    ],
    ["shop/callers of b for pos: kiosks"],
  ],
  "a caller that both sites have removed is not admitted": [
    [
      save("a", callers("kiosks", "tills")),
      save("b", callers("kiosks", "tills")),
      save("b", callers("kiosks")),
      disconnect("b"),
      save("a"),
    ],
    ["shop/callers of b for pos: kiosks"],
  ],
  "the last valid version takes over": [
    [
      save("a", callers("tills")),
      save("b", callers("kiosks")),
      save("b", { "shop/callers": { from: ["guests"], app: "pos", isInvalid: true } }),
      disconnect("b"),
      save("a"),
    ],
    ["shop/callers of b for pos: kiosks"],
  ],
  "a copy admits nobody while its site's DENY policy is invalid": [
    [
      save("a", callers("guests", "tills"), barred("guests")),
      save("b", callers("guests", "tills"), {
        "shop/barred-b": { from: ["guests"], app: "pos", isInvalid: true },
      }),
      disconnect("b"),
      forget("a"),
    ],
    ["shop/callers of b for pos: closed"],
  ],
  "a policy admits nobody if the same save ends its site's copy of a DENY policy": [
    [
      save("a", callers("guests", "tills"), barred("guests", "kiosks")),
      save("b", callers("guests", "tills"), barred("guests", "kiosks")),
      disconnect("b"),
      save("a", barred("kiosks")),
    ],
    ["shop/barred of a for pos: kiosks", "shop/callers of b for pos: closed"],
  ],
  "a copy stays closed while its removal waits for an invalid DENY policy": [
    [
      save("a", callers("kiosks")),
      save("b", callers("kiosks")),
      save("b", { "shop/barred-b": { from: ["guests"], app: "pos", isInvalid: true } }),
      RESTART,
      save("a"),
    ],
    ["shop/callers of b for pos: closed"],
  ],
  "a removal that waited for a copy follows the owner's whole save": [
    [
      save("a", callers("guests", "tills"), { "shop/callers-a": { from: ["guests"], app: "pos" } }),
      save("b", callers("tills"), barred("guests")),
      save("b", callers("tills")),
      save("a", callers("tills")),
    ],
    ["shop/callers of a for pos: tills"],
  ],
  "a policy does not replace a copy whose removal is blocked": [
    [
      save("a", callers("tills"), barred("guests")),
      save("b", callers("tills"), barred("guests")),
      save("b", { "bank/callers": { from: ["kiosks"], app: "pos" } }, INVALID_DENIAL),
    ],
    ["shop/barred of a for pos: guests", "shop/callers of a for pos: tills"],
  ],
  "a removal does not wait for the invalid edit of a copy in another namespace": [
    [
      save("a", barred("guests")),
      save("b", barred("guests"), { "bank/callers": { from: ["kiosks"], app: "pos" } }),
      save("b", INVALID_DENIAL),
    ],
    ["shop/barred of a for pos: guests"],
  ],
  "the owner of identical policies stays over a restart": [
    [
      save("a", callers("tills")),
      save("b", callers("tills")),
      save("a"),
      save("a", callers("tills")),
      RESTART,
    ],
    ["shop/callers of b for pos: tills"],
  ],
};

for (const kind of ["single", "replica"]) {
  for (const [title, [events, expected]] of Object.entries(CASES)) {
    Deno.test(`policies, ${kind}: ${title}`, async () => {
      const { rests, violations } = await runOn(kind, { mode: "separate", events });
      assertEquals(violations, []);
      assertEquals(rests.at(-1).served.map(describe), expected);
    });
  }

  Deno.test(`policies, ${kind}: a caller that both sites allow is admitted throughout`, async () => {
    for (const isAway of [false, true]) {
      await using world = await PolicyWorld.after(kind, [
        save("a", callers("guests", "tills")),
        save("b", callers("kiosks", "tills")),
        ...isAway ? [disconnect("b")] : [],
        save("a"),
      ]);
      const versions = new Set(world.writes.flat().map(({ from }) => from.join(" ")));
      assertEquals([...versions], ["kiosks tills"]);
    }
  });

  Deno.test(`policies, ${kind}: the site is told why its policy admits nobody`, async () => {
    await using world = await PolicyWorld.after(kind, [...WITH_LOST_DENIAL, save("a")]);
    const block = world.streams.get("b").blocks.get("AuthorizationPolicy shop/callers");
    assertEquals(block.waitsFor, "AuthorizationPolicy shop/barred");
    assertMatch(block.reason, /served without its rules/);
    assertEquals(world.streams.get("a").blocks.size, 0);

    const renamed = { "shop/barred-b": barred("guests")["shop/barred"] };
    const { served } = await world.perform(save("b", callers("guests", "kiosks"), renamed));
    assertEquals(describe(served.at(-1)), "shop/callers of b for pos: guests kiosks");
    assertEquals(world.streams.get("b").blocks.size, 0);
  });

  Deno.test(`policies, ${kind}: status says why a disconnected site's policy admits nobody`, async () => {
    const events = [...WITH_LOST_DENIAL, disconnect("b"), save("a")];
    await using world = await PolicyWorld.after(kind, events);
    const status = () => world.receiver.process.admin("GET", "/api/v1/status");
    assertMatch(await status(), /AuthorizationPolicy shop\/barred [^"]*admits nobody/);
    await world.perform(save("c"));
    assertNotMatch(await status(), /admits nobody/);
  });

  Deno.test(`policies, ${kind}: a disconnected site that has lost its grant takes nothing over`, async () => {
    const events = [save("a", callers("tills")), save("b", callers("kiosks")), disconnect("b")];
    await using world = await PolicyWorld.after(kind, events);
    const from = [{ source: "b", kinds: ["ServiceEntry"] }, { source: "*" }];
    world.receiver.process.configure({ from });
    await world.time.until("the file is reloaded", () => world.streams.get("a").signal.aborted);
    await world.perform(disconnect("a"));
    assertEquals((await world.perform(save("a"))).served, []);
  });

  Deno.test(`policies, ${kind}: a dry run is no copy of an enforced policy`, async () => {
    await using world = await PolicyWorld.after(kind, []);
    const policy = objectOf("shop/callers", { from: ["tills"] });
    const dryRun = { ...policy, annotations: { "istio.io/dry-run": "true" } };
    await world.connect("a", [...objectsOf("a", {}), dryRun]);
    const second = await world.connect("b", [...objectsOf("b", {}), policy]);
    assert(second.blocks.get("AuthorizationPolicy shop/callers")?.code === "conflict");
  });
}

async function compareSeeds(first, end) {
  for (let seed = first; seed < end; seed++) {
    const failure = await compareReceivers(randomCase(seed, LENGTH));
    if (failure) fail(`replay with SEED=${seed}\n${describeFailure(await shrink(failure))}`);
  }
}

Deno.test("policies: receivers agree after random events", () =>
  compareSeeds(SEED, SEED + QUICK_COUNT));

fullTest(
  "policies: receivers agree after more random events",
  () => compareSeeds(SEED + QUICK_COUNT, SEED + COUNT),
);
