import { assertEquals } from "@std/assert";
import { memoize } from "../../../lib/core/convert/memoize.ts";

Deno.test("memoize: reruns only when an item's key, the order or the count changes", () => {
  let runs = 0;
  const check = memoize((_: readonly string[]) => ++runs, (item) => item[0]);
  const lists = [["a1", "b1"], ["a2", "b1"], ["c2", "b1"], ["b1", "c2"], ["b1"], ["b2"]];
  assertEquals(lists.map((list) => check(list)), [1, 1, 2, 3, 4, 4]);
});
