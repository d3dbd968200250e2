import { assertEquals, assertNotEquals } from "@std/assert";
import { sourceKey } from "../../../../lib/core/config/yaml/source_key.ts";

Deno.test("source key: differs for values that JSON cannot distinguish", () => {
  const values = [
    ...[0, -0, NaN, Infinity, -Infinity, 1, null, true, false, "", "null", "NaN", "\0", "\0NaN"],
    ...["\0\0NaN", "\0-0", "\0\0-0", "0", "-0", [], [null], [NaN], {}, { a: null }, { a: NaN }],
    ...[{ a: "\0NaN" }, { a: 0 }, { a: -0 }, [-0, 0], [0, -0]],
  ];
  assertEquals(new Set(values.map(sourceKey)).size, values.length);
});

Deno.test("source key: is the same for deeply equal values", () => {
  const source = () => ({ a: [NaN, -0, "\0x", { b: null, c: 1.5 }] });
  assertEquals(sourceKey(source()), sourceKey(source()));
  assertNotEquals(sourceKey(source()), sourceKey({ a: [NaN, 0, "\0x", { b: null, c: 1.5 }] }));
});
