import { assert, assertEquals, assertFalse, assertThrows } from "@std/assert";
import { namespaceOf } from "../../../lib/base/model/resource.ts";
import { NamespaceLimits } from "../../../lib/sources/merge/namespace_limits.ts";

Deno.test("namespace limits: a source may write to matching namespaces, or all by default", () => {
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
  assertFalse(limits.set("edge", ["shop"]), "the same patterns are not a change");
  assert(limits.set("edge", []));
  assert(limits.mayWrite("edge", "b"));
  assertFalse(limits.set("edge", []));
});

Deno.test("namespace limits: cannot restrict the local configuration", () => {
  assertThrows(() => new NamespaceLimits().set("", ["shop"]), TypeError, "the local configuration");
});

Deno.test("namespace limits: the namespace is the part before the first slash", () => {
  assertEquals(["shop/orders", "shop/a/b", "orders"].map(namespaceOf), ["shop", "shop", ""]);
});
