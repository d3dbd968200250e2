import { assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { WireError } from "../../lib/wire/codec.ts";
import { discoveryRequestCodec } from "../../lib/wire/messages.ts";
import { withNameCache } from "../../lib/wire/name_lists.ts";

const { encode, decode } = discoveryRequestCodec;
const resourceNames = Array.from({ length: 200 }, (_, i) => `name-${i}`);

Deno.test("name lists: requests with equal names share only the name array", () => {
  const sharing = withNameCache(decode, "resourceNames");
  const first = sharing(encode({ node: { id: "a" }, resourceNames }));
  const ack = encode({ versionInfo: "1", resourceNames, responseNonce: "n" });
  assertEquals(sharing(ack), decode(ack));
  assertStrictEquals(sharing(ack).resourceNames, first.resourceNames);
});

Deno.test("name lists: longer, shorter, scattered and truncated lists decode as usual", () => {
  const sharing = withNameCache(decode, "resourceNames");
  const known = encode({ resourceNames, typeUrl: "t" });
  const scattered = Uint8Array.of(...known, ...encode({ resourceNames: ["late"] }));
  const more = encode({ resourceNames: [...resourceNames, "more"] });
  const fewer = encode({ resourceNames: resourceNames.slice(0, -1) });
  for (const bytes of [scattered, known, scattered, more, fewer, known]) {
    assertEquals(sharing(bytes), decode(bytes));
  }
  for (const cut of [-1, -5]) assertThrows(() => sharing(known.subarray(0, cut)), WireError);
});
