import { assertEquals } from "@std/assert";
import { isTrigger, KINDS, TRIGGER_COLLECTION } from "../../../lib/base/model/kind.ts";

Deno.test("isTrigger: matches only the trigger collection and the empty name", () => {
  for (const collection of [TRIGGER_COLLECTION, ""]) assertEquals(isTrigger(collection), true);
  for (const { collection } of KINDS) assertEquals(isTrigger(collection), false, collection);
});
