/**
 * Random changes to DER that keep the outer lengths correct, so that they reach the inner fields.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import * as asn1 from "asn1js";
import { type DerValue, splitDer } from "../../../../../lib/core/net/tls/x509/der.ts";
import { randomBytes } from "../../../../fuzz/byte_mutation.ts";
import type { Chance } from "../../../../interop/validation/chance.ts";

export const hex = (text: string): Buffer => Buffer.from(text, "hex");

/** Encodes a value with this tag. */
export function wrap(tag: number, ...parts: Uint8Array[]): Buffer {
  const encoded = new asn1.OctetString({ valueHex: Buffer.concat(parts) }).toBER();
  return Buffer.from(encoded).fill(tag, 0, 1);
}

/** Values at the edges of what a decoder accepts. */
const ODD_VALUES = [
  ...["0000", "0100", "010100", "010101", "0101ff", "0200", "020100", "020102", "0201ff"],
  ...["02020001", "020401000002", "0300", "030107", "030208ff", "030201fe", "0400", "0500"],
  ...["050100", "0600", "060180", "06028001", "0603551d11", "0603551d13", "0c01ff", "1e0141"],
  ...["1f2000", "3000", "3100", "8100", "810109", "81020001", "82020001", "a000", "a3023000"],
].map(hex);

/** Each returns what replaces the value. */
const CHANGES: readonly ((chance: Chance, value: DerValue) => Uint8Array[])[] = [
  () => [],
  (_, { der }) => [der, der],
  (chance) => [ODD_VALUES[chance.below(ODD_VALUES.length)]!],
  (chance, { der }) => [der, ODD_VALUES[chance.below(ODD_VALUES.length)]!],
  (chance, { content }) => [wrap(chance.below(chance.once(2) ? 32 : 256), content)],
  (chance, { tag, content }) => [wrap(tag ^ 1 << chance.below(8), content)],
  (chance, { tag, content }) => [wrap(tag, content.subarray(0, chance.below(content.length + 1)))],
  (chance, { tag, content }) => [wrap(tag, content, randomBytes(chance, 1))],
  (_, { tag, content }) => [wrap(tag, hex("00"), content)],
  (_, { tag, der }) => [wrap(tag | 0x20, der)],
  (_, { tag, elements }) => [wrap(tag, ...elements.map(({ der }) => der).reverse())],
  (_, { tag, content }) => [Uint8Array.of(tag, 0x80), content, hex("0000")],
  (_, { tag, content }) => [Uint8Array.of(tag, 0x82, content.length >> 8, content.length), content],
  (chance, { tag, content }) => [wrap(tag, flipBit(chance, content))],
  (chance, { der }) => [flipBit(chance, der)],
];

function flipBit(chance: Chance, bytes: Uint8Array): Uint8Array {
  const at = chance.below(bytes.length);
  return Uint8Array.from(bytes, (byte, index) => index === at ? byte ^ 1 << chance.below(8) : byte);
}

/** Returns the values inside a value, including the one that an extension's OCTET STRING holds. */
function innerValues({ tag, content, elements }: DerValue): readonly DerValue[] {
  try {
    return tag === 0x04 ? [splitDer(content)] : elements;
  } catch {
    return [];
  }
}

function allValues(value: DerValue): DerValue[] {
  return [value, ...innerValues(value).flatMap(allValues)];
}

/** Changes one value at any depth of well-formed DER. */
export function mutateDer(chance: Chance, der: Uint8Array): Buffer {
  const root = splitDer(der);
  let left = chance.below(allValues(root).length);
  const encode = (value: DerValue): Uint8Array[] => {
    if (left-- === 0) return CHANGES[chance.below(CHANGES.length)]!(chance, value);
    const inner = left < 0 ? [] : innerValues(value);
    return [inner.length === 0 ? value.der : wrap(value.tag, ...inner.flatMap(encode))];
  };
  return Buffer.concat(encode(root));
}
