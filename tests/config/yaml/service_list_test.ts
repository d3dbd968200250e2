import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { parse } from "../../../lib/config/yaml/parse.ts";
import { type ListItem, parseByItems } from "../../../lib/config/yaml/service_list.ts";
import { runs, scaled } from "../../scale.ts";

const itemsOf = (text: string, known: readonly string[] = []) =>
  parseByItems(text, (item) => known.includes(item))?.services as ListItem[] | undefined;

Deno.test("service list: parses only new items", () => {
  const text = (b: number) => `# ours\nservices:\n  # all\n  - a: 1\n  - b: ${b}\n\nlog: {}\n`;
  const items = itemsOf(text(3), itemsOf(text(2))!.map((item) => item.text))!;
  assertEquals(items.map(({ parsed }) => parsed), [undefined, '{"b":3}']);
  assertEquals(items[0]!.take(), { a: 1 });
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
];

Deno.test("service list: matches the whole-file parser or declines the input", () => {
  const line = fc.oneof(
    { arbitrary: fc.constantFrom(...ORDINARY_LINES), weight: 3 },
    fc.constantFrom(...UNUSUAL_LINES),
  );
  const before = fc.array(fc.constantFrom("", "# top", ...UNUSUAL_LINES), { maxLength: 1 });
  const known = new Set<string>();
  let read = 0;
  const ends = fc.constantFrom("\n", "\r\n");
  fc.assert(
    fc.property(before, fc.array(line, { maxLength: 7 }), ends, (head, lines, end) => {
      const text = [...head, "services:", ...lines].join(end);
      const document = parseByItems(text, (item) => known.has(item));
      if (document === undefined) return;
      read++;
      const items = document.services as ListItem[];
      for (const item of items) known.add(item.text);
      const whole = { ...document, services: items.map((item) => item.take()) };
      assertEquals(parse(text), { ok: true, documents: new Map([[0, whole]]) });
    }),
    runs(10_000),
  );
  assert(read > scaled(500), `only ${read} inputs were parsed item by item`);
});
