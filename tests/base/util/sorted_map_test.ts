import { assertEquals, assertStrictEquals } from "@std/assert";
import { differingKeys, sortedMapOf, withValues } from "../../../lib/base/util/sorted_map.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";

Deno.test("sorted map: equals a plain map after any edits, and leaves earlier copies alone", async () => {
  // Runs of neighbouring keys fill, split and empty whole nodes.
  const run = fc.tuple(fc.nat(600), fc.oneof(fc.nat(2), fc.nat(300)), fc.boolean());
  const property = fc.property(fc.array(fc.array(run, { maxLength: 3 })), (steps) => {
    let [map, model] = [sortedMapOf<object>(), new Map<string, object>()];
    const sorted = (one: typeof model) => [...one].sort(([a], [b]) => (a < b ? -1 : 1));
    steps.forEach((runs, step) => {
      const edits = new Map(
        runs.flatMap(([from, length, keeps]) =>
          Array.from({ length }, (_, at) => [`${1000 + from + at}`, keeps ? { step } : undefined])
        ),
      );
      const [next, wanted] = [withValues(map, edits), new Map(model)];
      for (const [key, value] of edits) value ? wanted.set(key, value) : wanted.delete(key);
      assertEquals([[...next], next.size, [...map]], [sorted(wanted), wanted.size, sorted(model)]);
      for (const key of edits.keys()) assertStrictEquals(next.get(key), wanted.get(key));
      const changed = [...edits.keys()].filter((key) => model.get(key) !== wanted.get(key)).sort();
      assertEquals(differingKeys(map, next).sort(), changed);
      assertStrictEquals(withValues(next, edits), next);
      [map, model] = [next, wanted];
    });
  });
  await fc.assert(property, runs(200));
});
