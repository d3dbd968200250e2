import { assertEquals } from "@std/assert";
import { TokenIndex } from "../../../../lib/core/net/auth/token_index.ts";
import { assertLinearCost } from "../../../cpu_time.ts";

Deno.test("token index: prefers the first owner, ignores empty tokens and knows every name", () => {
  const index = new TokenIndex([["a", "one"], ["b", "one"], ["c", ""]], ["d"]);
  assertEquals(["one", "", "on", "one "].map((token) => index.ownerOf(token)), [
    "a",
    undefined,
    undefined,
    undefined,
  ]);
  assertEquals(["a", "b", "c", "d", "e"].map((name) => index.has(name)), [
    true,
    true,
    true,
    true,
    false,
  ]);
  assertEquals([index.isEmpty, new TokenIndex([]).isEmpty], [false, true]);
});

Deno.test("token index: the cost of a lookup does not grow with the number of tokens", () => {
  assertLinearCost(10_000, (length) => {
    const index = new TokenIndex(Array.from({ length }, (_, i) => [`edge-${i}`, `${i}`]));
    return () => {
      for (let i = 0; i < length; i++) assertEquals(index.ownerOf(`no ${i}`), undefined);
    };
  });
});
