import { assertEquals } from "@std/assert";
import { isSplit } from "../../../../lib/convert/rules/virtual_service/split_routes.ts";

Deno.test("split routes: the parts of a route in items of their own, in either order", () => {
  const item = (parts: string) => ({
    match: parts.includes("m") ? [{}] : [],
    route: parts.includes("r") ? [{}] : [],
  });
  const split = (texts: string) => {
    const items = texts.split(" ").map(item);
    return items.map((_, index) => isSplit(items, index));
  };
  assertEquals(split("m r"), [true, false]);
  assertEquals(split("r m"), [false, true]);
  assertEquals(split("m - r"), [true, true, false], "a rewrite alone between them");
  assertEquals(split("m mr"), [false, false], "the next one is whole");
  assertEquals(split("mr m"), [false, false], "the one before is whole");
  assertEquals(split("m"), [false]);
});
