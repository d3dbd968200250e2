/**
 * The part of HPACK that a tunnel uses: literal fields, without Huffman coding or a dynamic table
 * (https://www.rfc-editor.org/rfc/rfc7541#section-6.2.2). No block affects the next one.
 */

export type HeaderFields = ReadonlyMap<string, string>;

const LITERAL = 0x00;
const EMPTY_TABLE = 0x20;
/** Entry 8 of the static table. */
const STATUS_200 = 0x88;
/** The largest length that fits a string's first byte. The bit above it selects Huffman coding. */
const PREFIX = 0x7f;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Names and values must be shorter than 16 KiB. */
export function encodeHeaders(fields: Readonly<Record<string, string>>): Uint8Array {
  const block = [EMPTY_TABLE];
  for (const [name, value] of Object.entries(fields)) {
    block.push(LITERAL, ...encodeString(name), ...encodeString(value));
  }
  return Uint8Array.from(block);
}

function encodeString(text: string): number[] {
  const bytes = encoder.encode(text);
  const rest = bytes.length - PREFIX;
  if (rest < 0) return [bytes.length, ...bytes];
  if (rest <= PREFIX) return [PREFIX, rest, ...bytes];
  return [PREFIX, 0x80 | (rest & PREFIX), rest >> 7, ...bytes];
}

/** Returns undefined for a block that is malformed or uses another part of HPACK. */
export function decodeHeaders(block: Uint8Array): HeaderFields | undefined {
  const fields = new Map<string, string>();
  let at = block[0] === EMPTY_TABLE ? 1 : 0;
  const readString = (): string | undefined => {
    let length = block[at++] ?? 0;
    if (length > PREFIX) return undefined;
    if (length === PREFIX) {
      const low = block[at++] ?? 0;
      length += low & PREFIX;
      if (low > PREFIX) length += (block[at++] ?? 0) << 7;
    }
    at += length;
    return at > block.length ? undefined : decoder.decode(block.subarray(at - length, at));
  };
  for (let count = 0; at < block.length; count++) {
    const kind = block[at++];
    if (count === MAX_FIELDS || (kind !== LITERAL && kind !== STATUS_200)) return undefined;
    const name = kind === LITERAL ? readString() : ":status";
    const value = kind === LITERAL ? readString() : "200";
    if (name === undefined || value === undefined) return undefined;
    fields.set(name, value);
  }
  return fields;
}

const MAX_FIELDS = 16;
