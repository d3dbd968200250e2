import { assertEquals, assertMatch } from "@std/assert";
import { registerKinds } from "../../../lib/app/daemon/config/kinds.ts";
import { hints, normalise, wrong } from "../../core/config/testdata/settings_input.ts";

registerKinds();

const namesOf = (items: string) => normalise(`include: [${items}]`).pull.map(({ url }) => url);

Deno.test("source names: come from `name`, or from the first address", () => {
  const items = `{ consul: ["https://a:8501/", "https://b:8501"] }, { consul: "c:1", name: prod },
    "consul://d:8500", { consul: "\${AGENT}" }`;
  const expected = ["a:8501", "prod", "d:8500", "${AGENT}"].map((name) => `consul://${name}`);
  assertEquals(namesOf(items), expected);
  assertEquals(wrong(`include: [${items}]`, { AGENT: "e:1" }), []);
  assertEquals(normalise(`include: ["consul://d:8500"]`).include, []);
});

Deno.test("source names: a duplicate suggests `name`", () => {
  const twice = `include: [{ consul: "http://a:1", tags: [x] }, "consul://a:1"]`;
  assertEquals(wrong(twice), [
    "error include.1: items 1 and 2 of `include` are both named consul://a:1",
  ]);
  assertMatch(hints(twice)[0]!, /its own `name`/);
  assertEquals(wrong(twice.replace("tags: [x]", "name: x")), []);
});

Deno.test("source names: credentials in an address are refused, and never quoted", () => {
  for (const item of ['{ consul: ["a:1", "http://hunter2@a:1"] }', '"consul://me:hunter2@a:1"']) {
    const text = [...wrong(`include: [${item}]`), ...hints(`include: [${item}]`)].join("; ");
    assertMatch(text, /must not contain credentials.*use `tokenFile`$/);
    assertEquals(`${text} ${namesOf(item)}`.includes("hunter2"), false);
  }
});

Deno.test("source names: a wrong short form is reported at its item, with the right one", () => {
  assertEquals(hints(`include: ["Consul://a:1"]`), ["write consul://a:1"]);
  assertMatch(hints(`include: ["http://a:8500"]`)[0]!, /\{ consul: ADDRESS \}/);
  for (const item of ["consul://", "consul://a b"]) {
    assertMatch(wrong(`include: ["${item}"]`).join(), /^error include\.0: /);
  }
});
