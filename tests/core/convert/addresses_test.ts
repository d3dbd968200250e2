import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import ipaddr from "ipaddr.js";
import {
  isAddress,
  isAddressOrPrefix,
  isPrefix,
  toRange,
} from "../../../lib/core/convert/rules/syntax/addresses.ts";
import { ADDRESSES } from "../../interop/validation/pools.ts";

const octet = fc.nat(255);
const ipv4 = fc.tuple(octet, octet, octet, octet).map((octets) => octets.join("."));
const ipv6 = fc.array(fc.nat(0xffff), { minLength: 8, maxLength: 8 })
  .map((groups) => ipaddr.fromByteArray(groups.flatMap((g) => [g >> 8, g & 255])).toString());

Deno.test("addresses: a single address has a range of one", async () => {
  await fc.assert(fc.property(fc.oneof(ipv4, ipv6), (address) => {
    assert(isAddress(address), address);
    const { first, last } = toRange(address)!;
    assertEquals(first, last);
  }));
});

Deno.test("addresses: prefix ranges agree with ipaddr.js", async () => {
  const pair = fc.oneof(
    fc.tuple(ipv4, fc.nat(32), ipv4, fc.boolean()),
    fc.tuple(ipv6, fc.nat(128), ipv6, fc.boolean()),
  );
  await fc.assert(fc.property(pair, ([base, bits, other, near]) => {
    const prefix = `${base}/${bits}`;
    assert(isPrefix(prefix), prefix);
    const range = toRange(prefix)!;
    const address = near ? flipBit(base, bits) : other;
    const [at] = [toRange(address)!.first];
    const holds = ipaddr.parse(address).match(ipaddr.parse(base), bits);
    assertEquals(range.first <= at && at <= range.last, holds, `${address} in ${prefix}`);
  }));
});

/** Flips the first bit after the prefix, or the last bit of a full-length prefix. */
function flipBit(address: string, bits: number): string {
  const bytes = ipaddr.parse(address).toByteArray();
  const at = Math.min(bits, bytes.length * 8 - 1);
  bytes[at >> 3]! ^= 0x80 >> (at & 7);
  return ipaddr.fromByteArray(bytes).toString();
}

Deno.test("addresses: IPv4 and IPv6 ranges never overlap", () => {
  const [four, six] = [toRange("0.0.0.0/0")!, toRange("::/0")!];
  assert(four.last < six.first || six.last < four.first);
});

Deno.test("addresses: every valid address has a range, even with a zone", () => {
  const odd = [...ADDRESSES, "fe80::1%a%b", "::ffff:1.2.3.4%z", "1::1.2.3.4"];
  assert(odd.some(isAddressOrPrefix) && !odd.every(isAddressOrPrefix));
  for (const text of odd) {
    assertEquals(toRange(text) !== undefined, isAddressOrPrefix(text), text);
  }
});
