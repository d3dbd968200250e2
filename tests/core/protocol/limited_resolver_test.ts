import { assertEquals, assertMatch, assertStrictEquals } from "@std/assert";
import { limitedResolver } from "../../../lib/core/protocol/limited_resolver.ts";
import { collectionResolver } from "../../../lib/core/protocol/resolve.ts";

const ENTRIES = "istio/networking/v1alpha3/serviceentries";
const RULES = "istio/networking/v1alpha3/destinationrules";

Deno.test("limited resolver: passes listed collections through; an empty list allows all", () => {
  const inner = collectionResolver({ unknownCollection: "error" });
  const limited = limitedResolver(inner, [ENTRIES]);
  const [one, other] = [limited.resolve(ENTRIES), inner.resolve(ENTRIES)];
  assertEquals(one.kind, "served");
  assertStrictEquals((one as { type: unknown }).type, (other as { type: unknown }).type);
  assertStrictEquals(limitedResolver(inner, []), inner);
});

Deno.test("limited resolver: serves an unlisted collection as empty in empty mode", () => {
  const inner = collectionResolver({ unknownCollection: "empty" });
  const limited = limitedResolver(inner, [ENTRIES]);
  const [withheld, unknown] = [limited.resolve(RULES), inner.resolve("no/such/thing")];
  assertEquals(withheld.kind, "served");
  assertStrictEquals((withheld as { type: unknown }).type, (unknown as { type: unknown }).type);
});

Deno.test("limited resolver: rejects an unlisted collection in error mode and lists the allowed", () => {
  const limited = limitedResolver(collectionResolver({ unknownCollection: "error" }), [ENTRIES]);
  const resolution = limited.resolve(RULES);
  assertEquals(resolution.kind, "unsupported");
  assertMatch(
    (resolution as { message: string }).message,
    /destinationrules" is not served to this sink; allowed collections: .*serviceentries$/,
  );
  assertEquals(limited.resolve("").kind, "unsupported");
});
