import { assert, assertEquals, assertThrows } from "@std/assert";
import fc from "../../../fast_check.ts";
import {
  decodeSource,
  encodeSource,
  SOURCE_FORMAT,
} from "../../../../lib/sources/ingest/store/source_file.ts";
import type { StoredSource } from "../../../../lib/sources/ingest/received.ts";
import { applyPush } from "../../../../lib/sources/ingest/source_set.ts";
import { StoredFileError } from "../../../../lib/core/store/sections.ts";
import { contentOf, large, stored } from "../sets.ts";
import { fileOf, FORMAT_1, piecesOf } from "./source_files.ts";
import { runs } from "../../../scale.ts";

const head = { type: "", nonce: "", version: "", incremental: true };

Deno.test("source file: round-trips a set after any sequence of changes", async () => {
  const names = fc.string({ unit: "binary", minLength: 1, maxLength: 12 });
  const change = fc.record({
    kindName: fc.constantFrom("ServiceEntry", "Gateway"),
    entries: fc.dictionary(fc.nat(60).map((i) => `a/${i}`), fc.nat(3).map(String)),
    removed: fc.array(fc.nat(60).map((i) => `a/${i}`), { maxLength: 20 }),
    upstream: fc.constantFrom("", "x", "y"),
    namedBy: fc.constantFrom("dns", "instance"),
  });
  await fc.assert(
    fc.property(names, fc.array(change, { maxLength: 8 }), (name, changes) => {
      const all: StoredSource[] = [stored(name, { "a/0": "zero" })];
      for (const { kindName, entries, removed, upstream, namedBy } of changes) {
        const resources = Object.entries(entries).map(([name, text]) => ({
          resource: { name, version: text.repeat(4), bytes: new TextEncoder().encode(text) },
          upstreamVersion: upstream === "" ? text : upstream,
        }));
        const gone = removed.filter((name) => !(name in entries));
        const push = { kind: "accepted", head, resources, removed: gone, findings: [] } as const;
        const set = applyPush(all.at(-1)!.set, { ...push, kindName });
        all.push({ ...all.at(-1)!, set, namedBy });
      }
      const { source, unfinished } = decodeSource(fileOf(all[0]!, ...all.slice(1)));
      assertEquals(unfinished, 0);
      assertEquals(contentOf(source), contentOf(all.at(-1)!));
      assertEquals(contentOf(decodeSource(fileOf(source)).source), contentOf(source));
    }),
    runs(150),
  );
});

const STATES = [
  stored("edge", { "a/b": "one", "a/c": "two" }),
  stored("edge", { "a/b": "three", "a/c": "two" }),
  stored("edge", { "a/b": "four", "a/c": "two" }),
] as const;

Deno.test("source file: a truncated file decodes to its last complete record", () => {
  const bytes = fileOf(...STATES);
  const pieces = piecesOf(...STATES).map(({ length }) => length);
  const ends = pieces.map((_, i) => pieces.slice(0, i + 1).reduce((sum, one) => sum + one));
  for (let at = 0; at < bytes.length; at++) {
    const cut = bytes.subarray(0, at);
    if (at < ends[0]!) {
      assertThrows(() => decodeSource(cut), StoredFileError);
      continue;
    }
    const { source, unfinished, tail } = decodeSource(cut);
    const last = ends.findLastIndex((end) => end <= at);
    assertEquals(contentOf(source), contentOf(STATES[(last + 1) >> 1]!));
    assertEquals([unfinished, tail === undefined], [at - ends[last]!, unfinished > 0]);
  }
  for (const rest of [[0], [0, 0, 0, 0], new Array(100).fill(0), new Array(100).fill(255)]) {
    const { source, unfinished } = decodeSource(new Uint8Array([...bytes, ...rest]));
    assertEquals([contentOf(source), unfinished], [contentOf(STATES[2]), rest.length]);
  }
});

Deno.test("source file: a flipped bit in any committed record is damage", () => {
  const bytes = fileOf(...STATES);
  const seals = bytes.length - 16;
  for (let at = 0; at < seals; at++) {
    const flipped = bytes.slice();
    flipped[at]! ^= 1 << (at % 8);
    assertEquals(assertThrows(() => decodeSource(flipped), StoredFileError).reason, "damaged");
  }
  // The last seal carries no data of the set.
  for (let at = seals; at < bytes.length; at++) {
    const flipped = bytes.slice();
    flipped[at]! ^= 1 << (at % 8);
    const { source, tail } = decodeSource(flipped);
    assertEquals([contentOf(source), tail], [contentOf(STATES[2]), undefined]);
  }
});

Deno.test("source file: a flipped bit in an unsealed record is not damage", () => {
  const pieces = piecesOf(...STATES);
  const before = pieces.slice(0, 3).flatMap((piece) => [...piece]);
  const record = pieces[3]!;
  for (let at = 0; at < record.length; at++) {
    const torn = record.slice();
    torn[at]! ^= 1 << (at % 8);
    const { source, unfinished } = decodeSource(new Uint8Array([...before, ...torn]));
    assertEquals([contentOf(source), unfinished], [contentOf(STATES[1]), record.length]);
  }
});

Deno.test("source file: a record is valid only after its original predecessors", () => {
  const [base, , , second] = piecesOf(...STATES);
  const { source, unfinished } = decodeSource(new Uint8Array([...base!, ...second!]));
  assertEquals(contentOf(source), contentOf(STATES[0]));
  assertEquals(unfinished, second!.length);
});

Deno.test("source file: reads format 1 and marks it for rewriting", () => {
  const { source, unfinished, tail } = decodeSource(FORMAT_1);
  assertEquals(contentOf(source), contentOf(stored("edge", { "a/b": "two", "a/c": "one" })));
  assertEquals([unfinished, tail], [0, undefined]);
});

Deno.test("source file: distinguishes a newer format from damage", () => {
  const newer = new TextEncoder().encode(`pinnace-source ${SOURCE_FORMAT + 1} anything\n\x00`);
  assertEquals(assertThrows(() => decodeSource(newer), StoredFileError).reason, "newer");
  for (const text of ["", "\n", "pinnace-snapshot 1 {}\n", "pinnace-source 2 -\n"]) {
    const bytes = new TextEncoder().encode(text);
    assertEquals(assertThrows(() => decodeSource(bytes), StoredFileError).reason, "damaged");
  }
});

Deno.test("source file: uses bounded chunks, and decoded resources do not retain the file", () => {
  const pieces = [...encodeSource(large("edge", 2000, 4096))];
  for (const piece of pieces) assert(piece.length < 300 * 1024, `${piece.length}`);
  const file = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let at = 0;
  for (const piece of pieces) {
    file.set(piece, at);
    at += piece.length;
  }
  const { source } = decodeSource(file);
  for (const { bytes } of source.set.collections.get("ServiceEntry")!) {
    assert(bytes.buffer !== file.buffer && bytes.buffer.byteLength < 300 * 1024);
  }
});
