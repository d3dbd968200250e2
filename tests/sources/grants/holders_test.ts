import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { HolderQueries, Holders, keysOfHolder } from "../../../lib/sources/grants/holders.ts";
import { containsRange, isNarrow, parseRange } from "../../../lib/sources/grants/ranges.ts";
import { Multimap } from "../../../lib/base/util/indexes/multimap.ts";
import { runs } from "../../scale.ts";

function holderAt(address: string) {
  const addresses = [parseRange(address)!];
  return { name: address, namespace: "shop", hosts: [], addresses, isService: false };
}

const byte = fc.constantFrom(0, 1, 2, 128, 255);
const range = fc.oneof(
  fc.tuple(byte, byte, byte, fc.integer({ min: 14, max: 32 }))
    .map(([b, c, d, length]) => `10.${b}.${c}.${d}/${length}`),
  fc.tuple(byte, byte, fc.constantFrom(40, 48, 52, 56, 63, 64, 120, 127, 128))
    .map(([a, b, length]) => `2001:db8:1:${a}::${b}/${length}`),
);

Deno.test("holders: a range finds exactly the narrow ranges that overlap it, by keys that it reads", async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(range, { maxLength: 30 }), range, (held, text) => {
      const asked = parseRange(text)!;
      const holders = new Holders();
      for (const one of held) holders.set(one, holderAt(one));
      const expected = held.filter((one) => {
        const other = parseRange(one)!;
        const overlaps = containsRange(asked, other) || containsRange(other, asked);
        return overlaps && isNarrow(asked) && isNarrow(other);
      });
      const reads = new Set<string>();
      const found = holders.queries(reads).ofRange(asked).map(({ name }) => name);
      assertEquals(new Set(found), new Set(expected));
      for (const one of expected) assert(keysOfHolder(holderAt(one)).some((key) => reads.has(key)));
    }),
    runs(4000),
  );
});

Deno.test("holders: a lookup visits a bounded number of the addresses in its block", () => {
  const networks = {
    "single IPv4": [(n) => `10.1.${n >> 8}.${n & 255}`, 1],
    "IPv4 /30": [(n) => `10.1.${n >> 6}.${(n & 63) * 4}/30`, 64],
    "single IPv6": [(n) => `2001:db8::${n.toString(16)}`, 1],
    "IPv6 /64": [(n) => `2001:db8:0:${n.toString(16)}::/64`, 1],
  };
  for (const [name, [addressOf, expected]] of Object.entries(networks)) {
    const index = new Multimap();
    for (let n = 1; n <= 1000; n++) {
      const holder = holderAt(addressOf(n));
      for (const key of keysOfHolder(holder)) index.add(key, holder);
    }
    let visited = 0;
    const queries = new HolderQueries((key) => {
      visited += index.count(key);
      return index.get(key);
    });
    const found = queries.ofRange(parseRange(addressOf(500))!).toArray();
    assertEquals([found.length, visited], [1, expected], name);
  }
});
