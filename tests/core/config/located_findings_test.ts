import { assertEquals } from "@std/assert";
import { locateFindings } from "../../../lib/core/config/findings.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";

const encode = (text: string) => new TextEncoder().encode(text);

function linesOf(bytes: Uint8Array, keys: readonly string[]) {
  const finding = { severity: "warning", rule: "r", message: "", position: { file: "f" } } as const;
  const findings = keys.map((key) => ({ ...finding, path: [key] }));
  return locateFindings(findings, () => bytes).map(({ position }) => position!.line);
}

Deno.test("located findings: positions do not depend on earlier calls", async () => {
  const files = ["a: 1\nb: 1\nc: 1\n", "c: 1\n\na: 1\n", "a: [\n"].map(encode);
  const calls = fc.array(fc.tuple(fc.constantFrom(...files), fc.shuffledSubarray(["a", "b", "c"])));
  const property = fc.property(calls, (calls) => {
    for (const [bytes, keys] of calls) {
      assertEquals(linesOf(bytes, keys), linesOf(bytes.slice(), keys));
    }
  });
  await fc.assert(property, runs(100));
});

Deno.test("located findings: a file is parsed again only for a new path", () => {
  const bytes = encode("a: 1\nb: 1\n");
  assertEquals(linesOf(bytes, ["a"]), [1]);
  // The loader never changes bytes in place; here it shows when they are read.
  bytes.set(encode("b: 1\na: 1\n"));
  assertEquals([linesOf(bytes, ["a"]), linesOf(bytes, ["a", "b"])], [[1], [2, 1]]);
});
