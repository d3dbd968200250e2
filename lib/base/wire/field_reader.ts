/** Reads individual fields of an encoded message without decoding the rest. */
import protobuf from "protobufjs/light.js";

/** The wire type of strings, bytes and messages. */
export const DELIMITED = 2;

/** Returns a strict reader: protobufjs validates a Buffer less strictly than a plain Uint8Array. */
export function readerOf(bytes: Uint8Array): protobuf.Reader {
  return new protobuf.Reader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength));
}

/**
 * An envelope may have one field per this many bytes, so that megabytes of empty two-byte resources
 * are rejected cheaply. The smallest named resource is larger than this.
 */
const MIN_BYTES_PER_FIELD = 8;

/** Fields allowed regardless of the size of the envelope. */
const MIN_FIELD_LIMIT = 10_000;

/** Reads the top level of a push. `tag` throws if there are too many fields for its size. */
export class EnvelopeReader extends protobuf.Reader {
  #remaining: number;

  constructor(bytes: Uint8Array) {
    super(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    this.#remaining = Math.max(MIN_FIELD_LIMIT, Math.ceil(bytes.length / MIN_BYTES_PER_FIELD));
  }

  override tag(): number {
    if (this.#remaining-- === 0) throw new RangeError("message has too many fields for its size");
    return super.tag();
  }
}

/** Calls `visit` for each length-delimited field, and skips the field if it returns false. */
export function forEachDelimited(
  bytes: Uint8Array,
  visit: (field: number, reader: protobuf.Reader) => boolean,
): void {
  const reader = readerOf(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if ((tag & 7) !== DELIMITED || !visit(tag >>> 3, reader)) reader.skipType(tag & 7);
  }
}

/** Receives a length-delimited field whose content runs from the reader's position to `end`. */
export type FieldVisitor = (field: number, reader: protobuf.Reader, end: number) => void;

/** Visits the length-delimited fields from the reader's position to `end`, and skips the rest. */
export function forEachUpTo(reader: protobuf.Reader, end: number, visit: FieldVisitor): void {
  while (reader.pos < end) {
    const tag = reader.uint32();
    if ((tag & 7) !== DELIMITED) {
      reader.skipType(tag & 7);
      continue;
    }
    const next = reader.uint32() + reader.pos;
    if (next <= end) visit(tag >>> 3, reader, next);
    reader.pos = next;
  }
  if (reader.pos > end) throw new RangeError("a field runs past the end of its message");
}

/** Returns the text from the reader's position to `end`. */
export function textUpTo({ buf, pos }: protobuf.Reader, end: number): string {
  return protobuf.util.utf8.read(buf, pos, end);
}

/** Follows a path of field numbers, by the last occurrence of each. A missing field is empty. */
export function fieldAt(message: Uint8Array, path: readonly number[]): Uint8Array {
  return path.reduce(lastField, message);
}

function lastField(message: Uint8Array, number: number): Uint8Array {
  let from = 0;
  let to = 0;
  forEachUpTo(readerOf(message), message.length, (field, { pos }, end) => {
    if (field !== number) return;
    from = pos;
    to = end;
  });
  return message.subarray(from, to);
}
