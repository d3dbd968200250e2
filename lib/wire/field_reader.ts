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
