import { assertEquals } from "@std/assert";
import { BlockedChanges } from "../../../lib/sources/ingest/blocked_changes.ts";
import { emptySet } from "../../../lib/sources/ingest/source_set.ts";

Deno.test("blocked changes: a contested policy can take over although another is refused", () => {
  const kind = "AuthorizationPolicy";
  const policy = (name) => ({ name, version: "1", bytes: new Uint8Array() });
  const push = {
    head: { incremental: true },
    kindName: kind,
    resources: [{ resource: policy("shop/allow") }],
    refused: [{ resource: policy("istio-system/all"), cause: { code: "rejected" } }],
    removed: [],
  };
  const { set } = BlockedChanges.NONE.apply(emptySet(), [push], {
    lost: [],
    predict: (_, { name }) => ({ kind, name, code: "conflict" }),
    complete: (_, one) => one,
  });
  assertEquals(Array.from(set.collections.get(kind) ?? [], ({ name }) => name), ["shop/allow"]);
});
