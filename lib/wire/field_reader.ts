/** Reads individual fields of an encoded message without decoding the rest. */
import protobuf from "protobufjs/light.js";

/** The wire type of strings, bytes and messages. */
export const DELIMITED = 2;

/** Returns a strict reader: protobufjs validates a Buffer less strictly than a plain Uint8Array. */
export function readerOf(bytes: Uint8Array): protobuf.Reader {
  return new protobuf.Reader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength));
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
