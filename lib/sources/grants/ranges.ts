/** Compares IP addresses and CIDR ranges, however they are written. */
import ipaddr from "ipaddr.js";

export interface Range {
  readonly text: string;
  /** The family (4 or 6), then the prefix's bits. Every range within this one starts with them. */
  readonly bits: string;
}

/** By family, the shortest prefix length at which a range counts as narrow. */
const NARROW: Readonly<Record<string, number>> = { 4: 16, 6: 48 };
const ADDRESS_BITS: Readonly<Record<string, number>> = { 4: 32, 6: 128 };
const MAPPED_PREFIX = `6${"0".repeat(80)}${"1".repeat(16)}`;

const OCTET = String.raw`(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`;
const PLAIN_IPV4 = new RegExp(String.raw`^${OCTET}\.${OCTET}\.${OCTET}\.${OCTET}$`);

const BYTE_BITS = Array.from({ length: 256 }, (_, byte) => byte.toString(2).padStart(8, "0"));

/** An unspecified address counts as all addresses, because a listener on it takes them all. */
export function parseRange(text: string): Range | undefined {
  const range = parsePrefix(text);
  return range === undefined || range.bits.includes("1") ? range : { text, bits: range.bits[0]! };
}

export function parsePrefix(text: string): Range | undefined {
  // Every endpoint is parsed, so the usual form avoids the library's several attempts.
  const octets = PLAIN_IPV4.exec(text)?.slice(1);
  if (octets) {
    return {
      text,
      bits: octets.reduce((bits, one) => bits + BYTE_BITS[Number(one)], "4"),
    };
  }
  const isName = !/^[\d.]/.test(text) && !text.includes(":");
  if (isName) return undefined;
  const [written = "", length] = text.split("/");
  const bytes = bytesOf(written);
  if (bytes === undefined) return undefined;
  const prefix = bytes.map((byte) => BYTE_BITS[byte]).join("")
    .slice(0, length === undefined ? undefined : Number(length));
  const bits = `${bytes.length === 4 ? 4 : 6}${prefix}`.replace(MAPPED_PREFIX, "4");
  return { text, bits };
}

function bytesOf(address: string): number[] | undefined {
  const isValid = /^[\d.]{7,}$|:/.test(address) && ipaddr.isValid(address);
  return isValid ? ipaddr.parse(address).toByteArray() : undefined;
}

export function containsRange(outer: Range, inner: Range): boolean {
  return inner.bits.startsWith(outer.bits);
}

export function isSingleAddress({ bits }: Range): boolean {
  return bits.length > ADDRESS_BITS[bits[0]!]!;
}

export function isNarrow({ bits }: Range): boolean {
  return bits.length > NARROW[bits[0]!]!;
}

/** Names the narrow ranges of whole bytes that contain this one, from the widest to the narrowest. */
export function blocksOf({ bits }: Range): string[] {
  const family = bits[0]!;
  const bytes = (bits.slice(1).match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2));
  const blocks: string[] = [];
  for (let length = NARROW[family]! / 8; length <= bytes.length; length++) {
    blocks.push(`${family}:${bytes.slice(0, length).join(".")}`);
  }
  return blocks;
}
