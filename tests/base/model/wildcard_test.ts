import { assertEquals } from "@std/assert";
import { covers, overlap } from "../../../lib/base/model/wildcard.ts";

Deno.test("covers: a wildcard matches deeper hosts and narrower wildcards, but not its domain", () => {
  const hosts = [
    "a.example",
    "b.a.example",
    "*.a.example",
    "*.example",
    "example",
    "a.EXAMPLE",
    "*",
  ];
  const coveredBy = (pattern: string) => hosts.filter((host) => covers(pattern, host));
  assertEquals(coveredBy("*"), hosts);
  assertEquals(coveredBy("*.example"), ["a.example", "b.a.example", "*.a.example", "*.example"]);
  assertEquals(coveredBy("*.a.example"), ["b.a.example", "*.a.example"]);
  assertEquals(coveredBy("a.example"), ["a.example"]);
});

Deno.test("overlap: either pattern may be the wider one", () => {
  assertEquals(overlap("a.example", "*.example"), true);
  assertEquals(overlap("*.example", "a.example"), true);
  assertEquals(overlap("*.a.example", "*.b.example"), false);
});
