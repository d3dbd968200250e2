import { assertEquals, assertStrictEquals } from "@std/assert";
import { intern, internValues } from "../../../lib/base/util/intern.ts";

Deno.test("intern: no text changes, even one that is special as a property name", () => {
  for (const text of ["", "0", "007", "4294967295", "__proto__", "constructor", "\ud800", "ü"]) {
    assertStrictEquals(intern(text), text);
  }
  const json = '{"1":"x","__proto__":"y","port":80,"none":null}';
  assertEquals(JSON.stringify(internValues(JSON.parse(json))), json);
});
