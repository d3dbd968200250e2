import {
  assert,
  assertEquals,
  assertNotEquals,
  assertNotStrictEquals,
  assertStrictEquals,
} from "@std/assert";
import fc from "../../fast_check.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import {
  composeDelta,
  encodeResources,
  flatten,
  type Format,
} from "../../../lib/base/wire/compose.ts";
import { contentHash } from "../../../lib/base/wire/hash.ts";
import { deltaDiscoveryResponseCodec } from "../../../lib/base/wire/messages.ts";
import { fullTest, isSampled, runs } from "../../scale.ts";
import { cpuTimeOf } from "../../cpu_time.ts";

const ANY = "type.googleapis.com/istio.mcp.v1alpha1.Resource";
const FORMATS: readonly Format[] = ["sotw", "delta", "mcp"];

function resource(name: string, version: string): Resource {
  return { name, version, bytes: new TextEncoder().encode(`${name}@${version}`) };
}

function many(count: number, version = "1"): Resource[] {
  return Array.from({ length: count }, (_, i) => resource(nameOf(i), version));
}

function nameOf(index: number): string {
  return `namespace-${index % 17}/service-${index}`;
}

/** Names from a small set, so that patches overlap. Some hash to a leaf boundary. */
const name = fc.oneof(
  fc.nat(600).map(nameOf),
  fc.string({ unit: "binary", maxLength: 2 }),
  fc.constantFrom("__proto__", "constructor", "é", "\u{10000}", "\uffff"),
);
const someResource = fc.tuple(name, fc.constantFrom("1", "2", "3"))
  .map(([n, version]) => resource(n, version));

interface Patch {
  readonly changed: readonly Resource[];
  readonly removed: readonly string[];
}
const patch: fc.Arbitrary<Patch> = fc.record({
  changed: fc.array(someResource, { maxLength: 60 }),
  removed: fc.array(name, { maxLength: 60 }),
});
/** Initial content, from empty to several leaves. */
const start = fc.constantFrom(0, 1, 100, 600).map((count) => many(count));

/** Applies a patch to the reference model. */
function apply(model: Map<string, Resource>, { changed, removed }: Patch): void {
  for (const n of removed) model.delete(n);
  for (const r of changed) model.set(r.name, r);
}

function sorted(resources: Iterable<Resource>): Resource[] {
  return [...resources].sort((a, b) => (a.name < b.name ? -1 : 1));
}

function pairs(resources: Iterable<Resource>): string[][] {
  return [...resources].map((r) => [r.name, r.version]);
}

Deno.test("collection: version, order and pieces depend only on the content", async () => {
  await fc.assert(
    fc.property(start, fc.array(patch, { maxLength: 6 }), (first, patches) => {
      const model = new Map(first.map((r) => [r.name, r]));
      let collection = Collection.of(ANY, first);
      for (const p of patches) {
        apply(model, p);
        collection = collection.patch(p.changed, p.removed);
      }
      const fresh = Collection.of(ANY, [...model.values()].reverse());
      assertEquals(pairs(collection), pairs(sorted(model.values())));
      assertEquals(collection.size, model.size);
      assertEquals(collection.version, fresh.version);
      for (const format of FORMATS) {
        assertEquals(hex(collection.pieces(format)), hex(fresh.pieces(format)));
      }
    }),
    runs(150),
  );
});

Deno.test("collection: get finds exactly the resources that are present", async () => {
  await fc.assert(
    fc.property(start, patch, name, (first, p, other) => {
      const model = new Map(first.map((r) => [r.name, r]));
      apply(model, p);
      const collection = Collection.of(ANY, first).patch(p.changed, p.removed);
      for (const r of model.values()) assertEquals(collection.get(r.name)?.version, r.version);
      assertEquals(collection.get(other)?.version, model.get(other)?.version);
    }),
    runs(100),
  );
});

Deno.test("collection: a diff is minimal and turns the old content into the new", async () => {
  await fc.assert(
    fc.property(start, patch, patch, (first, one, other) => {
      const from = Collection.of(ANY, first).patch(one.changed, one.removed);
      const to = Collection.of(ANY, first).patch(other.changed, other.removed);
      const diff = to.diff(from);
      assertEquals(from.patch(diff.changed, diff.removed).version, to.version);
      for (const r of diff.changed) assertNotEquals(from.get(r.name)?.version, r.version);
      for (const n of diff.removed) assert(from.get(n) !== undefined && to.get(n) === undefined);
      assertEquals(new Set(diff.removed).size, diff.removed.length);
      assertEquals(new Set(diff.changed.map((r) => r.name)).size, diff.changed.length);
    }),
    runs(200),
  );
});

Deno.test("collection: the pieces of a diff are its changed resources, in order", async () => {
  await fc.assert(
    fc.property(start, patch, (first, p) => {
      const from = Collection.of(ANY, first);
      const diff = from.patch(p.changed, p.removed).diff(from);
      const bytes = flatten(
        composeDelta({ type: "t", version: "v", nonce: "n" }, diff.pieces("delta")),
      );
      const read = deltaDiscoveryResponseCodec.decode(bytes);
      assertEquals(read.resources.map((r) => [r.name, r.version]), pairs(diff.changed));
    }),
    runs(100),
  );
});

Deno.test("collection: caches a diff, and its pieces per format", () => {
  const from = Collection.of(ANY, many(300));
  const to = from.patch([resource(nameOf(5), "2")], []);
  assertStrictEquals(to.diff(from), to.diff(from));
  for (const format of FORMATS) {
    assertStrictEquals(to.diff(from).pieces(format)[0], to.diff(from).pieces(format)[0]);
  }
  assertEquals(from.diff(from).changed.length + from.diff(from).removed.length, 0);
  assertEquals(from.diff(from).pieces("mcp"), []);
});

Deno.test("collection: a diff from empty shares the collection's pieces", () => {
  const to = Collection.of(ANY, many(1000));
  const diff = to.diff(Collection.empty(ANY));
  assertEquals(pairs(diff.changed), pairs(to));
  to.pieces("mcp").forEach((piece, i) => assertStrictEquals(diff.pieces("mcp")[i], piece));
});

Deno.test("collection: one change re-encodes one leaf and keeps the old collection intact", () => {
  const before = Collection.of(ANY, many(10_000));
  const version = before.version;
  const old = new Set(before.pieces("sotw"));
  assert(old.size > 40 && old.size < 160, `${old.size} leaves of about 128`);

  const after = before.patch([resource(nameOf(4711), "2")], []);
  assertEquals(after.pieces("sotw").filter((piece) => !old.has(piece)).length, 1);
  assertEquals(after.pieces("sotw").length, old.size);
  assertNotEquals(after.version, version);
  assertEquals([before.version, before.get(nameOf(4711))?.version], [version, "1"]);
  assertEquals(pairs(after.diff(before).changed), [[nameOf(4711), "2"]]);
});

Deno.test("collection: an insertion or removal re-encodes at most two leaves", () => {
  const before = Collection.of(ANY, many(3000));
  const old = new Set(before.pieces("mcp"));
  const fresh = (c: Collection) => c.pieces("mcp").filter((piece) => !old.has(piece)).length;
  for (let i = 0; i < 3000; i += 7) {
    if (!isSampled(i / 7)) continue;
    assert(fresh(before.patch([], [nameOf(i)])) <= 1, `without ${nameOf(i)}`);
    assert(fresh(before.patch([resource(`${nameOf(i)}-new`, "1")], [])) <= 2, `after ${nameOf(i)}`);
  }
});

Deno.test("collection: removing any resource equals building without it", () => {
  const all = many(600);
  const before = Collection.of(ANY, all);
  let merged = 0;
  for (const { name } of all) {
    const after = before.patch([], [name]);
    const fresh = Collection.of(ANY, all.filter((r) => r.name !== name));
    assertEquals([after.size, after.version], [599, fresh.version], `without ${name}`);
    if (after.pieces("mcp").length < before.pieces("mcp").length) merged++;
  }
  assert(merged > 0, "some removals merge two leaves");
});

Deno.test("collection: a no-op patch returns the same collection", () => {
  const collection = Collection.of(ANY, many(300));
  assertStrictEquals(collection.patch([], []), collection);
  assertStrictEquals(collection.patch(many(300), ["not/there"]), collection);
  assertStrictEquals(collection.patch([resource(nameOf(1), "1")], [nameOf(1)]), collection);
});

Deno.test("collection: the last duplicate wins, and a change overrides a removal", () => {
  const collection = Collection.of(ANY, [resource("a/b", "1"), resource("a/b", "2")]);
  assertEquals(pairs(collection), [["a/b", "2"]]);
  assertEquals(pairs(collection.patch([resource("a/b", "3")], ["a/b"])), [["a/b", "3"]]);
});

Deno.test("collection: handles empty and emptied collections", () => {
  const empty = Collection.empty(ANY);
  assertEquals(
    [empty.size, [...empty], empty.pieces("mcp"), empty.get("a")],
    [0, [], [], undefined],
  );
  const cleared = Collection.of(ANY, many(500)).patch([], many(500).map((r) => r.name));
  assertEquals([cleared.size, cleared.version], [0, empty.version]);
  assertEquals(empty.diff(Collection.of(ANY, many(3))).removed, many(3).map((r) => r.name).sort());
});

Deno.test("collection: the version hash respects name, version and resource boundaries", () => {
  const versions = [
    [resource("a", "bc")],
    [resource("ab", "c")],
    [resource("a", "b"), resource("c", "d")],
    [resource("a", "d"), resource("c", "b")],
    [],
  ].map((list) => Collection.of(ANY, list).version);
  assertEquals(new Set(versions).size, versions.length);
});

fullTest("collection: adds 200,000 resources after a single one", () => {
  const later = Array.from({ length: 200_000 }, (_, i) => resource(`b/${i}`, "1"));
  const grown = Collection.of(ANY, [resource("a/first", "1")]).patch(later, []);
  assertEquals(grown.size, 200_001);
  assertEquals(grown.version, Collection.of(ANY, [resource("a/first", "1"), ...later]).version);
  assertEquals(grown.patch([], later.map((r) => r.name)).size, 1);
});

fullTest("collection: a change of one resource costs a small part of a rebuild", () => {
  const resources = many(100_000);
  let collection = Collection.empty(ANY);
  const rebuild = cpuTimeOf(() => {
    collection = Collection.of(ANY, resources);
    collection.version;
  });
  const times = Array.from({ length: 21 }, (_, i) =>
    cpuTimeOf(() => {
      const next = collection.patch([resource(nameOf(i * 4999), `${i + 2}`)], []);
      assertEquals(next.diff(collection).changed.length, 1);
      assert(next.version !== collection.version);
      collection = next;
    }));
  const median = times.sort((a, b) => a - b)[10]!;
  assert(median < rebuild / 5, `${median} ms for a change, ${rebuild} ms for a rebuild`);
});

function hex(pieces: readonly Uint8Array[]): string[] {
  return pieces.map((piece) => piece.toHex());
}

Deno.test("collection: pieces contain every resource in name order", () => {
  const collection = Collection.of(ANY, many(700));
  const whole = encodeResources("delta", ANY, sorted(many(700)));
  const pieces = collection.pieces("delta");
  assert(pieces.length > 1);
  assertEquals(
    flatten({ pieces, length: pieces.reduce((sum, p) => sum + p.length, 0) }).toHex(),
    whole.toHex(),
  );
});

Deno.test("collection: a diff distinguishes added from changed names", async () => {
  await fc.assert(fc.property(start, patch, (first, { changed, removed }) => {
    const before = Collection.of(ANY, first);
    const diff = before.patch(changed, removed).diff(before);
    return diff.changed.every(({ name }) => diff.adds(name) === (before.get(name) === undefined));
  }));
});

Deno.test("collection: picking names equals building from them, with and without its index", async () => {
  const picks = fc.array(fc.array(name, { maxLength: 50, size: "max" }), { maxLength: 6 });
  await fc.assert(
    fc.property(start, picks, (resources, picks) => {
      const all = Collection.of(ANY, resources);
      for (const names of picks.map((list) => new Set(list))) {
        const expected = Collection.of(ANY, resources.filter(({ name }) => names.has(name)));
        const picked = all.pick(names);
        assertEquals([[...picked], picked.version], [[...expected], expected.version]);
        assertEquals(picked.byteLength, expected.byteLength);
        for (const format of FORMATS) assertEquals(picked.pieces(format), expected.pieces(format));
      }
      assertStrictEquals(all.pick(new Set(["more", ...resources.map(({ name }) => name)])), all);
    }),
    runs(200),
  );
});

Deno.test("collection: overlapping picks and their patches have the versions of built ones", async () => {
  const subset = fc.record({ step: fc.integer({ min: 2, max: 5 }), offset: fc.nat(4), patch });
  const subsets = fc.array(subset, { minLength: 2, maxLength: 4 });
  const wire = (one: Collection) => [one.version, hex(one.pieces("sotw"))];
  await fc.assert(
    fc.property(patch, subsets, ({ changed: unusual }, subsets) => {
      const all = Collection.of(ANY, [...many(900), ...unusual]);
      for (const { step, offset, patch: { changed, removed } } of subsets) {
        const wanted = [...all].filter((_, at) => (at + offset) % step === 0);
        const picked = all.pick(new Set(wanted.map(({ name }) => name).reverse()));
        const built = Collection.of(ANY, wanted);
        assertEquals(wire(picked), wire(built));
        assertEquals(wire(picked.patch(changed, removed)), wire(built.patch(changed, removed)));
      }
    }),
    runs(100),
  );
});

Deno.test("collection: a pick has the version and the bytes that 0.4.0 sends", () => {
  const all = Collection.of(ANY, [...many(2000), resource("é/\u{10000}", "1")]);
  const names = [...all].filter((_, at) => at % 2 === 0).map(({ name }) => name);
  const picked = all.pick(new Set(names));
  const digests = FORMATS.map((format) => contentHash(picked.pieces(format)));
  assertEquals(
    [picked.version, ...digests],
    ["d6ac50aefe0f8664", "2d6561086faadfc0", "922681c98a26fa5d", "d787c78b2e168b56"],
  );
});

Deno.test("collection: a pick keeps its encoding only once it is sent again", () => {
  const picked = Collection.of(ANY, many(100)).pick(new Set(many(50).map(({ name }) => name)));
  const [first, second, third] = [1, 2, 3].map(() => picked.pieces("sotw")[0]);
  assertNotStrictEquals(first, second);
  assertStrictEquals(second, third);
});
