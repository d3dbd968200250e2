import { assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { ShortSet } from "../../../lib/core/protocol/short_set.ts";

Deno.test("short set: matches the contents and order of a Set", async () => {
  const step = fc.tuple(fc.constantFrom("add", "delete"), fc.constantFrom([1], [2], [3], [4]));
  await fc.assert(fc.property(fc.array(step, { maxLength: 30, size: "max" }), (steps) => {
    const [short, set] = [new ShortSet<object>(), new Set<object>()];
    for (const [call, item] of steps) {
      for (const one of [short, set]) one[call](item);
      assertEquals(Array.from({ length: short.size }, (_, at) => short.at(at)), [...set]);
    }
  }));
});
