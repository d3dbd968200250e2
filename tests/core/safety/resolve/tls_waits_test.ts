/** An entry waits for a blocked rule only if that rule would encrypt one of its new ports. */
import { assertEquals } from "@std/assert";
import { type BlockCause, type BlockedObject, keyOf } from "../../../../lib/base/model/blocks.ts";
import { resolveSet } from "../../../../lib/core/safety/resolve/resolve_set.ts";
import {
  collectionsOf,
  convert,
  type Converted,
  entry,
  HOST,
  rule,
  WILDCARD,
} from "./tls_objects.ts";

const REJECTED: BlockCause = { code: "rejected", reason: "a reason", remedy: "a remedy" };

/** Returns the entry's block after an edit whose rule `blocked` is rejected. */
function blockOfEntry(
  served: readonly Converted[],
  wanted: readonly Converted[],
): BlockedObject | undefined {
  const blocked = new Set([keyOf({ kind: "DestinationRule", name: "shop/blocked" })]);
  const { blocks } = resolveSet(collectionsOf(served), collectionsOf(wanted), blocked, REJECTED);
  return blocks.find(({ kind }) => kind === "ServiceEntry");
}

/** Whether a new entry waits, while the rules in `served` stay as they are. */
function waits(added: Converted, blocked: Converted, ...served: Converted[]): boolean {
  return blockOfEntry(served, [added, blocked, ...served]) !== undefined;
}

for (const host of [HOST, WILDCARD]) {
  Deno.test(`TLS waits: a new entry waits for a rule for ${host} only on its own ports`, () => {
    const blocked = rule("blocked", host, [9443]);
    assertEquals(waits(entry([80]), blocked), false);
    assertEquals(waits(entry([80, 9443]), blocked), true);
  });
}

Deno.test("TLS waits: a rule for the whole host counts, except on a port with other settings", () => {
  const portLevelSettings = [{ port: { number: 80 }, tls: { mode: "DISABLE" } }];
  const trafficPolicy = { tls: { mode: "SIMPLE" }, portLevelSettings };
  const blocked = convert("DestinationRule", "blocked", { host: WILDCARD, trafficPolicy });
  assertEquals(waits(entry([80]), blocked), false);
  assertEquals(waits(entry([81]), blocked), true);
});

Deno.test("TLS waits: a served rule is enough only for the ports that it encrypts", () => {
  const blocked = rule("blocked", HOST, [80]);
  assertEquals(waits(entry([80]), blocked, rule("wide", WILDCARD, [80])), false);
  assertEquals(waits(entry([80]), blocked, rule("wide", WILDCARD, [9443])), true);
});

Deno.test("TLS waits: a rule for the host hides those with a wildcard", () => {
  const plain = convert("DestinationRule", "plain", { host: HOST });
  assertEquals(waits(entry([80]), rule("blocked", WILDCARD, [80]), plain), false);
  const wide = rule("wide", WILDCARD, [80]);
  assertEquals(waits(entry([80]), rule("blocked", HOST, [80]), plain, wide), true);
});

Deno.test("TLS waits: awaitsTls is set unless a port is served in plaintext meanwhile", () => {
  const withNewPort = [entry([80, 81]), rule("blocked", HOST, [80, 81])];
  const own = rule("own", HOST, [80]);
  const withNewHost = [entry([80], [HOST, "new.test"]), own, rule("blocked", "new.test", [80])];
  const marks = [
    blockOfEntry([], withNewPort),
    blockOfEntry([entry([80]), rule("blocked", HOST, [80])], withNewPort),
    blockOfEntry([entry([80]), own], withNewHost),
    blockOfEntry([entry([80])], withNewPort),
  ].map((block) => block!.awaitsTls);
  assertEquals(marks, [true, true, true, undefined]);
});
