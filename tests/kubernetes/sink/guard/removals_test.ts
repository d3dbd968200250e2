import { assert, assertEquals } from "@std/assert";
import { OUT_OF_SERVICE_ANNOTATION } from "../../../../lib/base/model/registry_annotation.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import { LastingHold } from "../../../../lib/kubernetes/replica/lasting_hold.ts";
import { DeletionGuard } from "../../../../lib/kubernetes/sink/guard/deletion_guard.ts";
import type { LiveObject } from "../../../../lib/kubernetes/sink/live/objects.ts";
import { RecentLosses } from "../../../../lib/kubernetes/sink/guard/recent_losses.ts";
import { type RemovalInput, Removals } from "../../../../lib/kubernetes/sink/guard/removals.ts";
import { desiredOf, entries, entry, names, planOf, remote, stored } from "../objects.ts";

const ALL = entries(40);
const liveOf = (resources: readonly Resource[]) => resources.map((one) => stored(one));

function inputOf(
  wanted: readonly Resource[],
  live: readonly LiveObject[],
  more: Partial<RemovalInput> = {},
) {
  return {
    ...{ plan: planOf(wanted, live), desired: desiredOf(wanted), owned: live },
    ...{
      limit: 0.5,
      isUnproven: false,
      now: 0,
      filter: "",
      incomplete: undefined,
      passedEarlierGuard: () => false,
    },
    ...more,
  };
}

Deno.test("cluster guard: holds a mass deletion until that ID is confirmed", () => {
  const guard = new DeletionGuard("edge");
  const input = inputOf(ALL.slice(20), liveOf(ALL));
  const { id, verdict } = guard.check(input)!;
  assertEquals([verdict.removed, verdict.of], [20, 40]);
  assertEquals(new DeletionGuard("edge").check(input)!.id, id, "another replica has the same ID");
  assertEquals([guard.confirm("other"), guard.confirm(id)], [false, true]);
  assertEquals(guard.check(input), undefined);
  assertEquals(guard.check(input), undefined, "while the deletion is carried out");
});

Deno.test("cluster guard: a confirmation does not cover a larger loss", () => {
  const guard = new DeletionGuard("edge");
  guard.confirm(guard.check(inputOf(ALL.slice(20), liveOf(ALL)))!.id);
  assertEquals(guard.check(inputOf(ALL.slice(30), liveOf(ALL)))?.verdict.removed, 30);
});

Deno.test("cluster guard: a revert ends the hold", () => {
  const guard = new DeletionGuard("edge");
  const { id } = guard.check(inputOf([], liveOf(ALL)))!;
  assertEquals([guard.check(inputOf(ALL, liveOf(ALL))), guard.confirm(id)], [undefined, false]);
});

Deno.test("cluster guard: losses add up within a minute", () => {
  for (const [now, isHeld] of [[30_000, true], [90_000, false]] as const) {
    const guard = new DeletionGuard("edge");
    assertEquals(guard.check(inputOf(ALL.slice(12), liveOf(ALL))), undefined);
    const hold = guard.check(inputOf(ALL.slice(24), liveOf(ALL.slice(12)), { now }));
    assertEquals(hold !== undefined, isHeld);
  }
});

Deno.test("cluster guard: counts services that lose all endpoints", () => {
  const emptied = ALL.map(({ name }) => entry(name, { endpoints: [] }));
  assertEquals(new DeletionGuard("edge").check(inputOf(emptied, liveOf(ALL)))?.verdict.removed, 40);
});

Deno.test("cluster guard: passes services that a registry reports out of service", () => {
  const annotations = { [OUT_OF_SERVICE_ANNOTATION]: "true" };
  const out = ALL.map(({ name }) => remote(entry(name, { endpoints: [] }), name, { annotations }));
  assertEquals(new DeletionGuard("edge").check(inputOf(out, liveOf(ALL))), undefined);
});

Deno.test("removals: what this process wanted before needs no second confirmation", () => {
  const removals = new Removals("prod");
  removals.review(inputOf(ALL, liveOf(ALL)));
  for (let pass = 0; pass < 2; pass++) {
    const { hold, removable } = removals.review(inputOf([], liveOf(ALL)));
    assertEquals([hold, removable.length], [undefined, 40]);
  }
});

Deno.test("removals: holds a mass deletion after a lost store or a new filter", () => {
  assert(new Removals("prod").review(inputOf(ALL.slice(30), liveOf(ALL))).hold);
  const removals = new Removals("prod");
  removals.review(inputOf(ALL, liveOf(ALL)));
  assert(removals.review(inputOf(ALL.slice(30), liveOf(ALL), { filter: "narrower" })).hold);
});

Deno.test("removals: with a new store, holds a loss of any size if no object would remain", () => {
  const live = liveOf(ALL.slice(0, 2));
  const isHeld = (wanted: readonly Resource[], isUnproven: boolean) =>
    new Removals("prod").review(inputOf(wanted, live, { isUnproven })).hold !== undefined;
  assertEquals([isHeld([], true), isHeld(ALL.slice(2, 4), true)], [true, true]);
  assertEquals([isHeld([], false), isHeld(ALL.slice(1, 3), true)], [false, false]);
});

Deno.test("removals: older objects wait while the state may be incomplete", () => {
  const removals = new Removals("prod");
  const [live, incomplete] = [liveOf(ALL.slice(0, 2)), "a file has errors"];
  removals.review(inputOf(ALL.slice(0, 1), live, { incomplete }));
  const { removable, problems } = removals.review(inputOf([], live, { incomplete }));
  assertEquals(
    [names(removable), problems.map(({ rule }) => rule)],
    [["shop/s0"], ["kubernetes/removal-deferred"]],
  );
  assertEquals(names(removals.review(inputOf([], live)).removable), ["shop/s0", "shop/s1"]);
});

Deno.test("removals: an incomplete state does not get past the guard", () => {
  const input = inputOf([], liveOf(ALL.slice(0, 2)), { isUnproven: true, incomplete: "loading" });
  assert(new Removals("prod").review(input).hold);
});

Deno.test("removals: keeps what another process creates under the same owner", () => {
  const { removable, problems } = new Removals("prod")
    .review(inputOf([], [{ ...stored(ALL[0]!), hasAppeared: true }]));
  assertEquals([removable, problems.map(({ rule }) => rule)], [[], ["kubernetes/other-writer"]]);
});

Deno.test("cluster guard: the next streams hold added-up losses until they are below the limit", () => {
  let stored: string | undefined;
  const connect = () => {
    const [guard, lasting] = [new DeletionGuard("edge"), new LastingHold(stored)];
    return (input: ReturnType<typeof inputOf>) => {
      const hold = guard.check({ ...input, heldFrom: lasting.heldFrom(input.desired) });
      lasting.checked(hold, input.desired);
      stored = lasting.stored;
      return hold !== undefined;
    };
  };
  const losing = (total: number) => inputOf(ALL.slice(total), liveOf(ALL.slice(12)));
  const first = connect();
  assertEquals([first(inputOf(ALL.slice(12), liveOf(ALL))), first(losing(24))], [false, true]);
  assertEquals(stored, "8 ServiceEntry");
  connect()({ ...losing(12), desired: new Map() }); // ends before its services arrive
  assertEquals([24, 20, 19].map((total) => connect()(losing(total))), [true, true, false]);
  assertEquals(stored, undefined);
});

/** Checks each edit on a stream of its own. Returns the count of each hold, or 0. */
function acrossStreams(...edits: (readonly [readonly LiveObject[], readonly Resource[]])[]) {
  let text: string | undefined = "damaged";
  return edits.map(([live, wanted]) => {
    const recent: RecentLosses = new RecentLosses(text, () => Date.UTC(2030, 0));
    assertEquals(recent.wasDamaged, text === "damaged");
    const hold = new DeletionGuard("edge", recent).check(inputOf(wanted, live));
    text = recent.stored;
    assert((text?.length ?? 0) < 5000);
    return hold?.verdict.removed ?? 0;
  });
}

Deno.test("cluster guard: the next stream counts each loss once, also beyond the named ones", () => {
  for (const [all, part] of [[ALL, 12], [entries(660), 210]] as const) {
    const live = liveOf(all);
    const first = [live, all.slice(part)] as const;
    assertEquals(acrossStreams(first, [live.slice(part), all.slice(2 * part)]), [0, 2 * part]);
    assertEquals(acrossStreams(first, first), [0, 0], "the first was not carried out");
    assertEquals(acrossStreams(first, [live, all.slice(0, -part)]), [0, 0], "it was undone");
  }
});

Deno.test("cluster guard: the next stream counts emptied and replaced services, but no newer ones", () => {
  const emptied = ALL.slice(0, 12).map(({ name }) => entry(name, { endpoints: [] }));
  const added = entries(52).slice(40);
  for (const others of [emptied, added]) {
    const first = [liveOf(ALL), [...others, ...ALL.slice(12)]] as const;
    const newer = liveOf(others).map((one) => ({ ...one, createdAt: "2030-01-01T00:00:05Z" }));
    const live = [...newer, ...liveOf(ALL.slice(12))];
    assertEquals(acrossStreams(first, [live, [...others, ...ALL.slice(24)]]), [0, 24]);
    assertEquals(acrossStreams(first, [live, ALL.slice(12)]), [0, 0]);
  }
});

Deno.test("cluster guard: a confirmation clears the stored losses", () => {
  const recent = new RecentLosses(undefined, Date.now);
  const guard = new DeletionGuard("edge", recent);
  guard.check(inputOf(ALL.slice(12), liveOf(ALL)));
  const second = inputOf(ALL.slice(24), liveOf(ALL.slice(12)));
  guard.confirm(guard.check(second)!.id);
  assert(recent.stored);
  assertEquals([guard.check(second), recent.stored], [undefined, undefined]);
});
