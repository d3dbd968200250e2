import { assert, assertEquals, assertFalse, assertThrows } from "@std/assert";
import { NamespaceLimits, namespaceOf } from "../../../lib/publish/merge/namespace_limits.ts";

Deno.test("limits: a part may fill what its patterns say, and everything where nothing was said", () => {
  const limits = new NamespaceLimits();
  assert(limits.mayWrite("edge", "shop"));
  assertFalse(limits.isLimited("edge"));
  assert(limits.set("edge", ["b", "team-*"]));
  assert(limits.isLimited("edge"));
  const answers = ["b", "team-1", "shop", "b"].map((name) => limits.mayWrite("edge", name));
  assertEquals(answers, [true, true, false, true]);
  assert(limits.mayWrite("other", "shop"));
  assert(limits.set("edge", ["shop"]));
  assertEquals(["b", "shop"].map((name) => limits.mayWrite("edge", name)), [false, true]);
  assertFalse(limits.set("edge", ["shop"]), "that is nothing new");
  assert(limits.set("edge", []));
  assert(limits.mayWrite("edge", "b"));
  assertFalse(limits.set("edge", []));
});

Deno.test("limits: our own configuration has none", () => {
  assertThrows(() => new NamespaceLimits().set("", ["shop"]), TypeError, "the local configuration");
});

Deno.test("limits: a namespace is what stands before the first slash", () => {
  assertEquals(["shop/orders", "shop/a/b", "orders"].map(namespaceOf), ["shop", "shop", ""]);
});
