import { assert, assertEquals } from "@std/assert";
import { TokenIndex } from "../../../lib/net/auth/token_index.ts";
import { cpuTime } from "../../cpu_time.ts";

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

Deno.test("token index: lookup stays fast with 10,000 tokens", () => {
  const index = new TokenIndex(Array.from({ length: 10_000 }, (_, i) => [`edge-${i}`, `${i}`]));
  const start = cpuTime();
  for (let i = 0; i < 1000; i++) assertEquals(index.ownerOf(`no ${i}`), undefined);
  const took = cpuTime() - start; // hashing every token per lookup would take minutes
  assert(took < 5000, `${took} ms`);
});
