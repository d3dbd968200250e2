import { assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { fieldChanges } from "../../../lib/core/convert/field_changes.ts";
import type { JsonObject } from "../../../lib/base/wire/proto_json.ts";

Deno.test("field changes: reports the deepest path with old and new values", () => {
  const before = {
    spec: { ports: [{ number: 80, name: "http" }], resolution: "NONE", "a.b/c": 1 },
  };
  const after = { spec: { ports: [{ number: 81, name: "http" }], exportTo: ["*"], "a.b/c": 2 } };
  assertEquals(fieldChanges(before, after), [
    { path: "spec.ports[0].number", old: 80, new: 81 },
    { path: "spec.resolution", old: "NONE" },
    { path: 'spec["a.b/c"]', old: 1, new: 2 },
    { path: "spec.exportTo", new: ["*"] },
  ]);
});

const endpoint = (address: string, weight = 1) => ({ address, weight });

Deno.test("field changes: an insertion or removal at the front affects only that item", () => {
  const [a, b, c] = [endpoint("a"), endpoint("b"), endpoint("c")];
  assertEquals(fieldChanges({ e: [b, c] }, { e: [a, b, c] }), [{ path: "e[0]", new: a }]);
  assertEquals(fieldChanges({ e: [a, b, c] }, { e: [c] }), [
    { path: "e[0]", old: a },
    { path: "e[1]", old: b },
  ]);
  assertEquals(fieldChanges({ e: [a, b] }, { e: [c, endpoint("a", 2), b] }), [
    { path: "e[1].weight", old: 1, new: 2 },
    { path: "e[0]", new: c },
  ]);
});

Deno.test("field changes: reports a reordered list as a whole", () => {
  const [a, b] = [endpoint("a"), endpoint("b")];
  assertEquals(fieldChanges({ e: [a, b] }, { e: [b, a] }), [
    { path: "e", old: [a, b], new: [b, a] },
  ]);
  const more = [endpoint("b", 2), a, endpoint("c")];
  assertEquals(fieldChanges({ e: [a, b] }, { e: more }), [{ path: "e", old: [a, b], new: more }]);
});

Deno.test("field changes: are empty if and only if the objects are equal", async () => {
  const object = fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 4 })) as fc.Arbitrary<
    JsonObject
  >;
  await fc.assert(fc.property(object, object, (before, after) => {
    const [one, two] = [JSON.parse(JSON.stringify(before)), JSON.parse(JSON.stringify(after))];
    assertEquals(fieldChanges(one, structuredClone(one)), []);
    assertEquals(
      fieldChanges(one, two).length === 0,
      JSON.stringify(sorted(one)) === JSON.stringify(sorted(two)),
    );
  }));
});

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (value === null || typeof value !== "object") return value;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, sorted(item)]));
}
