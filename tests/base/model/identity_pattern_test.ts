import { assertEquals } from "@std/assert";
import {
  matchesIdentityPattern,
  matchesSourcePattern,
} from "../../../lib/base/model/identity_pattern.ts";

const URI = "spiffe://example.org/ns/a/sa/x.example";

Deno.test("identity pattern: URI patterns match only URIs, DNS patterns only DNS names", () => {
  const matches = (pattern: string) =>
    [URI, "x.example"].map((name) => matchesIdentityPattern(pattern, name));
  assertEquals(matches("*"), [true, true]);
  assertEquals(matches("spiffe://*"), [true, false]);
  assertEquals(matches("*/sa/x.example"), [true, false]);
  assertEquals(matches("*.example"), [false, true]);
  assertEquals(matches("x.example"), [false, true]);
});

Deno.test("identity pattern: DNS names are case-insensitive, URIs are not", () => {
  assertEquals(matchesIdentityPattern("Edge.Example", "edge.example"), true);
  assertEquals(matchesIdentityPattern("*.Example", "edge.example"), true);
  assertEquals(matchesIdentityPattern("Other.Example", "edge.example"), false);
  assertEquals(matchesIdentityPattern("spiffe://Example.org/*", URI), false);
  assertEquals(matchesIdentityPattern("spiffe://example.org/*", URI), true);
});

Deno.test("identity pattern: source names ignore case only for certificate DNS names", () => {
  for (const namedBy of ["token", "instance", "address", undefined]) {
    assertEquals(matchesSourcePattern("Edge-*", "edge-a", namedBy), false);
    assertEquals(matchesSourcePattern("edge-*", "edge-a", namedBy), true);
    assertEquals(matchesSourcePattern("2001:db8:*", "2001:db8::1", namedBy), true);
  }
  assertEquals(matchesSourcePattern("Edge-*", "edge-a", "dns"), true);
  assertEquals(matchesSourcePattern("spiffe://Example.org/*", URI, "uri"), false);
});
