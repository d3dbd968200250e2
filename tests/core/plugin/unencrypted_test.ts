/** A served entry is reported if its blocked rule would encrypt it, whatever that rule's name. */
import { assertEquals } from "@std/assert";
import { Blocks } from "../../../lib/base/model/blocks.ts";
import { unencryptedAt } from "../../../lib/core/plugin/unencrypted.ts";
import { collectionsOf, entry, HOST, rule, WILDCARD } from "../safety/resolve/tls_objects.ts";

const CONFLICT = { code: "conflict", reason: "a reason", remedy: "a remedy" };

/** Returns the unencrypted services while the first of the rules is blocked. */
function unencrypted(rules, blockOfEntry) {
  const blocks = [{ kind: "DestinationRule", name: rules[0].resource.name, ...CONFLICT }];
  if (blockOfEntry) blocks.push({ kind: "ServiceEntry", name: "shop/pay", ...blockOfEntry });
  const collections = collectionsOf([entry([80], ["other.test", HOST]), ...rules]);
  const destination = {
    sink: "hq",
    blocks: new Blocks(blocks),
    desired: { view: { collections } },
  };
  return unencryptedAt(destination).map(({ service }) => service);
}

Deno.test("unencrypted: a rule is found by its host, also by a wildcard", () => {
  assertEquals(unencrypted([rule("pay", HOST, [80])]), ["shop/pay"]);
  assertEquals(unencrypted([rule("origination", HOST, [80])]), ["shop/pay"]);
  assertEquals(unencrypted([rule("origination", WILDCARD, [80])]), ["shop/pay"]);
});

Deno.test("unencrypted: a rule that would not encrypt the entry does not count", () => {
  assertEquals(unencrypted([rule("pay", "unrelated.test", [80])]), []);
  assertEquals(unencrypted([rule("pay", HOST, [9443])]), []);
  assertEquals(unencrypted([rule("wide", WILDCARD, [80]), rule("narrow", HOST, [80])]), []);
});

Deno.test("unencrypted: a served rule of the same source is enough for the ports that it has", () => {
  const blocked = rule("second", HOST, [80]);
  assertEquals(unencrypted([blocked, rule("first", HOST, [80])]), []);
  assertEquals(unencrypted([blocked, rule("first", HOST, [9443])]), ["shop/pay"]);
});

Deno.test("unencrypted: an entry that is not served does not count", () => {
  const rules = [rule("origination", HOST, [80])];
  const waiting = { ...CONFLICT, waitsFor: "DestinationRule shop/origination" };
  assertEquals(unencrypted(rules, CONFLICT), []);
  assertEquals(unencrypted(rules, { ...waiting, awaitsTls: true }), []);
  assertEquals(unencrypted(rules, waiting), ["shop/pay"]);
});
