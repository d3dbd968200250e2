import { assertEquals, assertNotStrictEquals, assertStrictEquals, assertThrows } from "@std/assert";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { WireError } from "../../../lib/base/wire/codec.ts";
import { discoveryRequestCodec } from "../../../lib/base/wire/messages.ts";
import { withNameCache } from "../../../lib/base/wire/name_lists.ts";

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

Deno.test("name lists: any sequence of intact or damaged requests decodes as usual", async () => {
  const outcome = (read: typeof decode, bytes: Uint8Array) => {
    try {
      return read(bytes);
    } catch (error) {
      return String(error);
    }
  };
  // The characters of "Ã©" are the bytes of "é".
  const odd = fc.constantFrom("", "é", "Ã©", "\ufeffa", "x".repeat(127), "x".repeat(128));
  const request = fc.record({
    order: fc.shuffledSubarray(resourceNames, { minLength: 150 }),
    more: fc.array(fc.oneof(odd, fc.string({ unit: "binary" })), { maxLength: 4 }),
    damage: fc.option(fc.tuple(fc.nat(), fc.nat(255))),
  });
  const cached = withNameCache(decode, "resourceNames");
  const stream = {};
  const sharing = (bytes: Uint8Array) => cached(bytes, stream);
  await fc.assert(
    fc.property(request, ({ order, more, damage }) => {
      const bytes = encode({ versionInfo: "1", resourceNames: [...more, ...order], typeUrl: "t" });
      if (damage !== null) bytes[damage[0] % bytes.length] = damage[1];
      const expected = outcome(decode, bytes);
      assertEquals([outcome(sharing, bytes), outcome(sharing, bytes)], [expected, expected]);
    }),
    runs(2000),
  );
});

Deno.test("name lists: names stay correct when the table of known names fills up", () => {
  const sharing = withNameCache(decode, "resourceNames");
  const many = Array.from({ length: 40_000 }, (_, i) => `${i}`.padEnd(120 + i % 8, "x"));
  for (const names of [many, ["", ...many.toReversed()]]) {
    assertEquals(sharing(encode({ resourceNames: names })).resourceNames.join(), names.join());
  }
});

Deno.test("name lists: a stream keeps its last list among many others, unless it is very long", () => {
  const sharing = withNameCache(decode, "resourceNames");
  const readTwice = (names: string[]) => {
    const stream = {};
    const request = encode({ resourceNames: names });
    const first = sharing(request, stream).resourceNames;
    request.fill(0); // the transport may reuse its buffer
    for (let other = 0; other < 40; other++) {
      sharing(encode({ resourceNames: [...resourceNames, `${other}`] }), {});
    }
    const second = sharing(encode({ resourceNames: names, responseNonce: "n" }), stream);
    assertEquals(second.resourceNames, names);
    return [first, second.resourceNames] as const;
  };
  assertStrictEquals(...readTwice(resourceNames));
  assertNotStrictEquals(...readTwice(resourceNames.map((name) => name.padEnd(400, "x"))));
});

Deno.test("name lists: a stream's longer, shorter or changed list replaces its last", () => {
  const sharing = withNameCache(decode, "resourceNames");
  const stream = {};
  const changed = [
    [...resourceNames, "a"],
    resourceNames.slice(0, -1),
    resourceNames.with(0, "name-x"),
  ];
  for (const names of changed.flatMap((one) => [resourceNames, one])) {
    assertEquals(sharing(encode({ resourceNames: names }), stream).resourceNames, names);
  }
});
