import { assert, assertEquals } from "@std/assert";
import { isSavedChoices, nextWeight } from "../../../../lib/app/health/primary/choices.ts";

Deno.test("nextWeight: it always changes, is valid, and differs between endpoints", () => {
  const owners = new Map<number, number>();
  for (let last = 0; last < 100; last++) {
    for (let index = 0; index < 9; index++) {
      const weight = nextWeight(last, index);
      assert(weight >= 1 && weight <= 99 && weight !== last, `${last}, ${index}`);
      assertEquals(owners.get(weight) ?? index, index);
      owners.set(weight, index);
    }
  }
});

Deno.test("isSavedChoices: it refuses what would make an invalid route", () => {
  const choice = { address: "a", ports: { 1: 1 }, weight: 1, versions: [] };
  const saved = (more: object) => ({ service: "a/b", primaries: [{ ...choice, ...more }] });
  assert(isSavedChoices(saved({})));
  for (const more of [{ weight: 0 }, { weight: 100 }, { weight: 1.5 }, { ports: null }]) {
    assert(!isSavedChoices(saved(more)));
  }
});
