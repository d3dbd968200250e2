import { assertEquals, assertNotEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { contentHash, HashInputs, VERSION_LENGTH } from "../../../lib/base/wire/hash.ts";
import { runs } from "../../scale.ts";

Deno.test("content hash: is 16 hex characters and stable across releases", () => {
  // SHA-256 of 00000001 61 00000002 c3a9, computed independently.
  assertEquals(contentHash(["a", "é"]), "1c063bcc31008a2f");
  assertEquals(contentHash([]), "e3b0c44298fc1c14");
  assertEquals(contentHash(["a"]).length, VERSION_LENGTH);
});

Deno.test("content hash: a string and its UTF-8 bytes hash the same", () => {
  assertEquals(contentHash([new TextEncoder().encode("日本")]), contentHash(["日本"]));
});

Deno.test("content hash: depends on part boundaries", () => {
  const lists = [["ab", "c"], ["a", "bc"], ["abc"], ["abc", ""], ["", "abc"], ["c", "ab"], []];
  assertEquals(new Set(lists.map((list) => contentHash(list))).size, lists.length);
});

Deno.test("content hash: is equal only for equal lists", async () => {
  const list = fc.array(fc.string({ maxLength: 3 }), { maxLength: 3 });
  await fc.assert(
    fc.property(list, list, (one, other) => {
      assertEquals(contentHash(one), contentHash([...one]));
      if (JSON.stringify(one) !== JSON.stringify(other)) {
        assertNotEquals(contentHash(one), contentHash(other));
      }
    }),
    runs(1000),
  );
});

Deno.test("content hash: many strings hash as their bytes do", async () => {
  const text = fc.oneof(
    { arbitrary: fc.string({ unit: "binary-ascii" }), weight: 40 },
    { arbitrary: fc.constantFrom("é", "x".repeat(127), "x".repeat(128)), weight: 1 },
  );
  await fc.assert(
    fc.property(fc.array(text, { maxLength: 60, size: "max" }), (texts) => {
      const bytes = texts.map((one) => new TextEncoder().encode(one));
      assertEquals(contentHash(texts), contentHash(bytes));
    }),
    runs(1000),
  );
});

Deno.test("content hash: covers the last byte of a large part", () => {
  const bytes = new Uint8Array(3_000_000);
  const before = contentHash([bytes]);
  bytes[bytes.length - 1] = 1;
  assertNotEquals(contentHash([bytes]), before);
});

Deno.test("hash inputs: any sequence of lists hashes as its parts do, also while lists are added", async () => {
  const part = fc.oneof(fc.string({ unit: "binary" }), fc.constantFrom("\ud800", "x".repeat(300)));
  const step = fc.record({ parts: fc.array(part, { maxLength: 3 }), choices: fc.array(fc.nat()) });
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const inputs = new HashInputs(steps.length);
      steps.forEach(({ parts, choices }, list) => {
        inputs.set(list, parts);
        const lists = choices.map((choice) => choice % (list + 1));
        const expected = contentHash(lists.flatMap((one) => steps[one]!.parts));
        assertEquals(inputs.hash(Uint32Array.from(lists)), expected);
      });
    }),
    runs(1000),
  );
});
