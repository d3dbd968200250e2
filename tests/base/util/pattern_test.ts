import { assertEquals } from "@std/assert";
import { matchesAny, matchesPattern } from "../../../lib/base/util/pattern.ts";

Deno.test("pattern: matches literally if it has no wildcard", () => {
  assertEquals(matchesPattern("edge-a", "edge-a"), true);
  assertEquals(matchesPattern("edge-a", "edge-ab"), false);
  assertEquals(matchesPattern("edge.a", "edge-a"), false);
  assertEquals(matchesPattern("", ""), true);
});

Deno.test("pattern: a wildcard matches any string, including the empty one", () => {
  assertEquals(matchesPattern("*", ""), true);
  assertEquals(
    matchesPattern("spiffe://example.org/edge/*", "spiffe://example.org/edge/a/b"),
    true,
  );
  assertEquals(matchesPattern("spiffe://example.org/edge/*", "spiffe://example.org/edge/"), true);
  assertEquals(matchesPattern("spiffe://example.org/edge/*", "spiffe://example.org/edgy"), false);
  assertEquals(matchesPattern("*.example", "a.example"), true);
  assertEquals(matchesPattern("a*b*c", "a-b-b-c"), true);
  assertEquals(matchesPattern("a*b*c", "a-c-b"), false);
});

Deno.test("pattern: the parts around a wildcard cannot overlap", () => {
  assertEquals(matchesPattern("aba*ba", "aba"), false);
  assertEquals(matchesPattern("a*a", "a"), false);
  assertEquals(matchesPattern("a*a*a", "aa"), false);
});

Deno.test("pattern: matchesAny needs at least one matching pattern", () => {
  assertEquals(matchesAny(["a", "b*"], "bc"), true);
  assertEquals(matchesAny([], "bc"), false);
});
