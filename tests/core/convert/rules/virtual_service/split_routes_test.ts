import { assertEquals } from "@std/assert";
import { isSplit } from "../../../../../lib/core/convert/rules/virtual_service/split_routes.ts";

Deno.test("split routes: detects a match and a route in separate items, in either order", () => {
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
  assertEquals(split("m - r"), [true, true, false], "an item with neither lies between them");
  assertEquals(split("m mr"), [false, false], "the next item is complete");
  assertEquals(split("mr m"), [false, false], "the previous item is complete");
  assertEquals(split("m"), [false]);
});
