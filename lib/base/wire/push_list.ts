/** The request of a dry run: `message { repeated istio.mcp.v1alpha1.Resources pushes = 1; }`. */
import protobuf from "protobufjs/light.js";
import { errorMessage } from "../util/error_message.ts";
import { DELIMITED, readerOf } from "./field_reader.ts";
import { WireError } from "./wire_error.ts";

const PUSHES_TAG = 1 << 3 | DELIMITED;

/** More than there are kinds. */
const MAX_FIELDS = 64;

export function encodePushList(pushes: readonly Uint8Array[]): Uint8Array {
  const writer = new protobuf.Writer();
  for (const push of pushes) writer.uint32(PUSHES_TAG).bytes(push);
  return writer.finish();
}

/** Returns views of `bytes`. Throws a WireError. */
export function decodePushList(bytes: Uint8Array): Uint8Array[] {
  const reader = readerOf(bytes);
  const pushes: Uint8Array[] = [];
  try {
    for (let fields = 0; reader.pos < reader.len; fields++) {
      if (fields === MAX_FIELDS) throw new RangeError("too many fields");
      const tag = reader.uint32();
      if (tag === PUSHES_TAG) pushes.push(reader.bytes());
      else reader.skipType(tag & 7);
    }
  } catch (cause) {
    throw new WireError(`invalid list of pushes: ${errorMessage(cause)}`, { cause });
  }
  return pushes;
}
