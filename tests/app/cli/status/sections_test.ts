import { assert, assertEquals } from "@std/assert";
import { type Section, sectionLines } from "../../../../lib/app/cli/status/sections.ts";

const HEAD = ["head 1", "head 2"];

const titleLine = (title: string, more: number) => more === 0 ? title : `${title} ${more} more`;

function section(title: string, rows: number): Section {
  const groups = Array.from({ length: rows }, (_, at) => [`${title} ${at + 1}`]);
  return { title, columns: `${title} columns`, groups };
}

Deno.test("status sections: shows everything if it fits", () => {
  const all = ["head 1", "head 2", "", "A", "A columns", "A 1", "", "B", "B columns", "B 1"];
  const sections = [section("A", 1), section("B", 1)];
  assertEquals(sectionLines(HEAD, sections, { rotation: 3, titleLine }), all);
  assertEquals(sectionLines(HEAD, sections, { rows: all.length, rotation: 3, titleLine }), all);
});

Deno.test("status sections: truncates a long section and counts the hidden rows", () => {
  const sections = [section("A", 200), section("B", 1), section("C", 3)];
  assertEquals(sectionLines(HEAD, sections, { rows: 16, rotation: 5, titleLine }), [
    ...HEAD,
    ...["A 196 more", "A columns", "A 1", "A 2", "A 3", "A 4"],
    ...["B", "B columns", "B 1"],
    ...["C", "C columns", "C 1", "C 2", "C 3"],
  ]);
});

Deno.test("status sections: rotates on a small screen and never exceeds its height", () => {
  const sections = ["A", "B", "C", "D"].map((title) => section(title, 20));
  const seen = new Set<string>();
  for (let turn = 0; turn < 4; turn++) {
    for (let rows = 4; rows < 60; rows++) {
      const lines = sectionLines(HEAD, sections, { rows, rotation: turn, titleLine });
      assert(lines.length <= rows, `${lines.length} of ${rows}`);
      if (rows === 8) lines.forEach((line) => seen.add(line[0]!));
    }
  }
  assertEquals([...seen].sort(), ["A", "B", "C", "D", "h"]);
});

Deno.test("status sections: truncates a long header to make room for a section", () => {
  const head = Array.from({ length: 20 }, (_, at) => `head ${at}`);
  assertEquals(sectionLines(head, [section("A", 2)], { rows: 7, rotation: 0, titleLine }), [
    ...["head 0", "head 1", "… 18 more lines"],
    ...["A", "A columns", "A 1", "A 2"],
  ]);
});
