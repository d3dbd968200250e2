import { assertEquals } from "@std/assert";
import { memoize } from "../../lib/convert/memoize.ts";

Deno.test("remembering: a check runs again when an outline, the order or the number changes, and only then", () => {
  let runs = 0;
  const check = memoize((_: readonly string[]) => ++runs, (item) => item[0]);
  const lists = [["a1", "b1"], ["a2", "b1"], ["c2", "b1"], ["b1", "c2"], ["b1"], ["b2"]];
  assertEquals(lists.map((list) => check(list)), [1, 1, 2, 3, 4, 4]);
});
