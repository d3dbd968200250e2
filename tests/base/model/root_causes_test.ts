/** Which cause a rule shows that has lost a conflict, depending on the state of its entry. */
import { assertEquals } from "@std/assert";
import type { BlockedObject } from "../../../lib/base/model/blocks.ts";
import { withRootCauses } from "../../../lib/base/model/root_causes.ts";

const RULE: BlockedObject = {
  kind: "DestinationRule",
  name: "shop/rule",
  code: "conflict",
  reason: "the owner of the host decides its rules",
  remedy: "use the same rules at every site",
  contested: "cart.example.org",
};

const ENTRY = { kind: "ServiceEntry", name: "shop/cart" };

Deno.test("root causes: a rule that loses with its entry has the entry's cause", () => {
  const cause = { reason: "its host belongs to another source", remedy: "use another host" };
  const [rule] = withRootCauses([RULE, { ...RULE, ...ENTRY, ...cause }]);
  assertEquals(rule, { ...RULE, ...cause, waitsFor: "ServiceEntry shop/cart" });
});

Deno.test("root causes: a rule keeps its cause if its entry waits for it, or is served", () => {
  const blocks = [RULE, { ...RULE, ...ENTRY, waitsFor: "DestinationRule shop/rule" }];
  assertEquals(withRootCauses(blocks), blocks);
  assertEquals(withRootCauses([RULE]), [RULE]);
});
