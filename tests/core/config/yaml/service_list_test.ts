import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { parse } from "../../../../lib/core/config/yaml/parse.ts";
import { IncrementalParser, ListItem } from "../../../../lib/core/config/yaml/service_list.ts";
import { decode } from "../../../../lib/core/config/yaml/encoding.ts";
import { splitEdited, splitList, withBytes } from "../../../../lib/core/config/yaml/split_list.ts";
import { runs, scaled } from "../../../scale.ts";

const encode = (text) => new TextEncoder().encode(text);

/** Returns all documents, with the index of the one whose list was split, if one was. */
function parseByItems(text, isKnown) {
  const { documents } = new IncrementalParser().parse(encode(text), isKnown);
  const index = documents?.keys().find((at) => documents.get(at).services?.[0] instanceof ListItem);
  if (index === undefined) return undefined;
  return { documents, index, services: documents.get(index).services };
}

const itemsOf = (text: string, known: readonly string[] = []) =>
  parseByItems(text, (item) => known.includes(item))?.services as ListItem[] | undefined;

Deno.test("service list: parses only new items", () => {
  const text = (b: number) => `# ours\nservices:\n  # all\n  - a: 1\n  - b: ${b}\n\nlog: {}\n`;
  const items = itemsOf(text(3), itemsOf(text(2))!.map((item) => item.text))!;
  assertEquals(items.map(({ parsed }) => parsed), [undefined, '{"b":3}']);
  assertEquals(items[0]!.take(), { a: 1 });
});

Deno.test("service list: is split although manifests stand before and after it", () => {
  const text = "kind: A\n---\nservices:\n  - a: 1\n---\nkind: B\n";
  const { documents, index } = parseByItems(text, () => false)!;
  assertEquals([index, documents.get(0), documents.get(2)], [1, { kind: "A" }, { kind: "B" }]);
});

Deno.test("service list: keeps the values that JSON would change", () => {
  const items = itemsOf("services:\n  - a: .nan\n  - [-0.0, 1]\n  - -0.0\n  - b: -.inf\n  - x\n")!;
  const [nan, list, zero, ...rest] = items.map((item) => item.take());
  assert(Object.is(list[0], -0) && Object.is(zero, -0));
  assertEquals([nan, ...rest], [{ a: NaN }, { b: -Infinity }, "x"]);
});

const ORDINARY_LINES = [
  "  - a: 1",
  "  - b: [1, 2]",
  "    c: x",
  "",
  "# note",
  "  - d: |+",
  "      text",
];
const UNUSUAL_LINES = [
  ...['  - e: "open', '  - shut"', "  - f: [", "    ]", "  - &x g", "  - *x", "h: &x 1", "i: *x"],
  ...[
    "  -",
    "- j",
    " - k",
    "---",
    "...",
    "%YAML 1.2",
    "services:",
    'l: "',
    '"',
    "m: |",
    "\t",
    "  n",
  ],
  ...["  - 1.10: o", "p: {", "}", "<<: { services: [] }", "\ufeff", "  - q\r  - r", "# \u0001"],
  ...["---\nkind: s", "kind: t\n---", "---\nkind: no", "  - 010: u", "  - on: v", "  - 1_0: w"],
];

Deno.test("service list: matches the whole-file parser or declines the input", async () => {
  const line = fc.oneof(
    { arbitrary: fc.constantFrom(...ORDINARY_LINES), weight: 3 },
    fc.constantFrom(...UNUSUAL_LINES),
  );
  const before = fc.array(fc.constantFrom("", "# top", ...UNUSUAL_LINES), { maxLength: 1 });
  const known = new Set<string>();
  let read = 0;
  const ends = fc.constantFrom("\n", "\r\n");
  await fc.assert(
    fc.property(before, fc.array(line, { maxLength: 7 }), ends, (head, lines, end) => {
      const text = [...head, "services:", ...lines].join(end);
      const parsed = parseByItems(text, (item) => known.has(item));
      if (parsed === undefined) return;
      read++;
      const { documents, index, services: items } = parsed;
      for (const item of items) known.add(item.text);
      const whole = { ...documents.get(index), services: items.map((item) => item.take()) };
      assertEquals(parse(text), { ok: true, documents: new Map(documents).set(index, whole) });
    }),
    runs(10_000),
  );
  assert(read > scaled(500), `only ${read} inputs were parsed item by item`);
});

function splitWhole(bytes) {
  const { text } = decode(bytes);
  const split = text && splitList(text);
  return split && withBytes(split, bytes);
}

Deno.test("service list: splitting only an edit matches splitting the whole file", async () => {
  const fragments = [
    ...[...ORDINARY_LINES, ...UNUSUAL_LINES].flatMap((line) => [line, `${line}\n`, `\n${line}`]),
    ...["\r", "\0", "é", "😀", "\u2028", " ", "#"],
  ];
  const item = fc.constantFrom("  - a\n", "  - é: 😀\n    b: 1\n", "  - c\r\n\r\n# d\r\n");
  const file = fc.tuple(
    fc.constantFrom("services:\n", "\ufeffü: 1\nservices: # all\n\n"),
    fc.array(item, { minLength: 10, maxLength: 14 }),
    fc.constantFrom("", "  - last", "ö: 1\n"),
  );
  const edit = fc.tuple(fc.nat(1000), fc.nat(12), fc.constantFrom(...fragments));
  let reused = 0;
  await fc.assert(
    fc.property(file, fc.array(edit, { minLength: 1, maxLength: 4 }), (parts, edits) => {
      let split = splitWhole(encode(parts.flat().join("")));
      for (const [position, removed, added] of edits) {
        const at = Math.round(position / 1000 * split.bytes.length);
        const bytes = Uint8Array.from([...split.bytes].toSpliced(at, removed, ...encode(added)));
        const next = splitEdited(split, bytes);
        if (next === undefined) continue;
        assertEquals(next, splitWhole(bytes));
        split = next;
        reused++;
      }
    }),
    runs(10_000),
  );
  assert(reused > scaled(3000), `only ${reused} edits were split on their own`);
});

Deno.test("service list: an error in a long file has its own line, and can be fixed", () => {
  const lines = Array.from({ length: 200 }, (_, index) => `  - a: ${index}\n`);
  const parser = new IncrementalParser();
  const parseWith = (line) =>
    parser.parse(encode(`services:\n${lines.with(150, line).join("")}`), () => false);
  assert(parseWith("  - b: 1\n").ok);
  assertEquals(parseWith("  - b: : 1\n").problem.line, 152);
  const items = parseWith("  - b: 2\n").documents.get(0).services;
  assertEquals(items.slice(149, 152).map((one) => one.take()), [{ a: 149 }, { b: 2 }, { a: 151 }]);
  assertEquals(parseWith("  - b: \0\n").problem.rule, "config/encoding");
});
