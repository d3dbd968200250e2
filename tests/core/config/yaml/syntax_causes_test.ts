import { assertEquals, assertMatch } from "@std/assert";
import { parse } from "../../../../lib/core/config/yaml/parse.ts";

const MISTAKES = [
  ['    note: "open', 3, /quote " is not closed/],
  ["    note: 'open", 3, /quote ' is not closed/],
  ['    hosts: ["a", "b]', 3, /quote " is not closed/],
  ["    hosts: ['it''s'", 4, /bracket/],
  ["    ports\n      - 80/HTTP", 3, /add a colon after the key/],
  ["    ports [80:8080/HTTP]", 3, /add a colon after the key/],
  ["    ports\n      - 80\n      - 81\n      - 82", 7, /colon that a key above/],
  ["- name: b", 3, /align it/],
];

for (const [mistake, line, advice] of MISTAKES) {
  Deno.test(`syntax causes: locates and explains ${JSON.stringify(mistake)}`, () => {
    for (const end of ["\n", "\r\n"]) {
      const text = `services:\n  - name: a\n${mistake}\n    namespace: "b"\n`;
      const { problem } = parse(text.replaceAll("\n", end));
      assertMatch(`${problem.message}; ${problem.hint}`, advice);
      assertEquals(problem.line, line);
    }
  });
}
