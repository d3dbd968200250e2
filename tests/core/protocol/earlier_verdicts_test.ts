/** The reasons here are those that 0.7.0 sends. */
import { assertEquals, assertNotMatch } from "@std/assert";
import type { Block } from "../../../lib/base/model/blocks.ts";
import { withoutFutileGrants } from "../../../lib/core/protocol/earlier_verdicts.ts";

const HOST = "cart.shop.svc.cluster.local";
const GRANT =
  `change or remove it, or have it granted at the receiver: \`pinnace grant fra --host '${HOST}'\``;

function block(kind: string, reason: string, remedy = GRANT): Block {
  return { kind, name: "shop/cart", code: "rejected", since: 0, reason, remedy };
}

const NO_ENTRY = block("VirtualService", `the source serves no entry for its host ${HOST}`);
const CLASH = `its host ${HOST} belongs to a Kubernetes Service [receive/grant]`;

Deno.test("earlier verdicts: a rule takes the cause of its blocked entry", () => {
  const entry = block("ServiceEntry", "exceeded quota", "raise the quota");
  const [rule] = withoutFutileGrants([NO_ENTRY, entry]);
  assertEquals(
    [rule!.waitsFor, rule!.reason, rule!.remedy],
    ["ServiceEntry shop/cart", entry.reason, entry.remedy],
  );
});

Deno.test("earlier verdicts: a clash with a Kubernetes Service gets no grant", () => {
  const blocks = withoutFutileGrants([
    block("ServiceEntry", CLASH),
    block("VirtualService", CLASH),
  ]);
  assertEquals(blocks.length, 2);
  for (const { remedy } of blocks) assertNotMatch(remedy, /grant/);
});

Deno.test("earlier verdicts: a rule without an entry keeps its grant", () => {
  for (const rule of [NO_ENTRY, block("VirtualService", CLASH)]) {
    assertEquals(withoutFutileGrants([rule])[0]!.remedy, GRANT);
  }
});

Deno.test("earlier verdicts: an entry that waits for a refused rule keeps that rule's grant", () => {
  for (const reason of [NO_ENTRY.reason, CLASH]) {
    const entry = { ...block("ServiceEntry", reason), waitsFor: "DestinationRule shop/cart" };
    const blocks = [block("DestinationRule", reason), entry];
    assertEquals(withoutFutileGrants(blocks), blocks);
  }
});
