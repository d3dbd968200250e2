/** Reads the envelope fields of an MCP push without decoding its resources. */
import { errorMessage } from "../util/error_message.ts";
import { DELIMITED, EnvelopeReader } from "./field_reader.ts";
import { WireError } from "./wire_error.ts";

/** The envelope fields of an `istio.mcp.v1alpha1.Resources`. */
export interface ResourcesHead {
  /** `collection`. */
  readonly type: string;
  readonly nonce: string;
  /** `system_version_info`. */
  readonly version: string;
  readonly incremental: boolean;
}

/** Field numbers. */
const VERSION = 1;
const COLLECTION = 2;
const NONCE = 5;
const INCREMENTAL = 6;

/** The wire type of integers and booleans. */
const VARINT = 0;

/**
 * Reads the envelope fields. Throws {@link WireError} if the bytes are not valid protobuf or have
 * too many fields for their size.
 */
export function readResourcesHead(bytes: Uint8Array): ResourcesHead {
  const head = { type: "", nonce: "", version: "", incremental: false };
  try {
    const reader = new EnvelopeReader(bytes);
    while (reader.pos < reader.len) {
      const tag = reader.tag();
      const field = tag >>> 3;
      const type = tag & 7;
      if (field === INCREMENTAL && type === VARINT) head.incremental = reader.bool();
      else if (type !== DELIMITED) reader.skipType(type);
      else if (field === VERSION) head.version = reader.string();
      else if (field === COLLECTION) head.type = reader.string();
      else if (field === NONCE) head.nonce = reader.string();
      else reader.skipType(type);
    }
  } catch (cause) {
    throw new WireError(`invalid Resources message: ${errorMessage(cause)}`, { cause });
  }
  return head;
}
