import { assertEquals } from "@std/assert";
import { load } from "js-yaml";
import { dumpYaml } from "../../../../lib/app/cli/output/dump_yaml.ts";

Deno.test("YAML output: quotes strings that some parsers read as another type", () => {
  const texts = "1.5_0 1_0e3 0X1F 0B1 0O17 1.2_e3 -0x1F +0x10 .5_0 1e_3 0_x1 -_1 010 1_000 yes n ~"
    .split(" ");
  for (const text of texts) {
    assertEquals(
      dumpYaml({ a: text, [text]: [text] }),
      `a: '${text}'\n'${text}':\n  - '${text}'\n`,
    );
  }
});

Deno.test("YAML output: leaves other values unquoted and round-trips them", () => {
  const value = { a: "_1", b: "v1.2", c: 5, d: 1.5, e: true, f: "10.0.0.1", g: ["a b", "1_a"] };
  const text = dumpYaml(value);
  assertEquals(text.includes("'"), false);
  assertEquals(load(text), value);
});

Deno.test("YAML output: escapes invisible characters without changing the value", () => {
  for (const character of ["\u202e", "\u200b", "\u{e0041}", "\x1b", "\x85", "\u2028"]) {
    const text = `a${character}b`;
    const value = { [text]: [text, `'${text}\\`, `${text}\nc\n`, `${text} `.repeat(60)] };
    assertEquals(dumpYaml(value).includes(character), false);
    assertEquals(load(dumpYaml(value)), value);
  }
});
