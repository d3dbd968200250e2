import { assertEquals } from "@std/assert";
import { grantChanges } from "../../../lib/sites/enrol/grant_changes.ts";

Deno.test("grant changes: name the values and limits that came and went, in any order", () => {
  const before = { namespaces: ["shop", "lab"], hosts: ["a.test"], quota: { objects: 5 } };
  const after = { namespaces: ["lab", "shop", "pay"], kinds: ["Sidecar"], quota: { objects: 9 } };
  assertEquals(grantChanges(before, after), {
    added: "namespaces: pay; kinds: Sidecar; quota: 9 objects",
    removed: "hosts: a.test; quota: 5 objects",
  });
  assertEquals(grantChanges(before, { ...before, namespaces: ["lab", "shop"] }), {});
});
