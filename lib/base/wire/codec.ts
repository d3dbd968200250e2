/**
 * Encodes and decodes protobuf messages with protobufjs, using the descriptor built from `proto/`.
 *
 * Messages are plain objects with camelCase field names:
 *   - Scalars, lists and maps are always present. Nested messages and oneof members are present
 *     only if they were sent, so an `errorDetail` with code 0 is still a NACK.
 *   - Maps have no prototype, so a lookup never finds a key that the peer did not send.
 *   - Enum values are names, or numbers if unknown.
 *   - 64-bit integers are numbers if they are safe integers, and bigints otherwise.
 *   - Decoded bytes are views of the input, not copies.
 *
 * Encoding is deterministic: fields are in field number order and map entries in key order.
 */
import protobuf from "protobufjs/light.js";
import { errorMessage } from "../util/error_message.ts";
import { messageType } from "./descriptor_root.ts";
import { describeAfterPath, MessageWriter } from "./message_writer.ts";
import { Shape } from "./shape.ts";
import { WireError } from "./wire_error.ts";

export { WireError } from "./wire_error.ts";
import { describeExcess, measure, type SizeLimits } from "./decoded_size.ts";

/**
 * Encodes a message. Throws {@link WireError} for an unknown type, an unknown field or an invalid
 * value. The error message includes the field path.
 */
export function encode(typeName: string, value: object, allocate = unshared): Uint8Array {
  const message = MessageWriter.of(lookup(typeName));
  // A writer that fails, or that grows large, is not reused.
  const writer = idleWriter ?? new protobuf.Writer();
  idleWriter = undefined;
  try {
    message.write(writer, value, 0);
    const bytes = writer.finishInto(allocate(writer.pos));
    if (writer.pos <= MAX_REUSED_BYTES) idleWriter = writer.reset();
    return bytes;
  } catch (cause) {
    throw new WireError(`cannot encode ${typeName}${describeAfterPath(cause)}`, { cause });
  }
}

/** Returns the array for an encoded message of this length. */
export type Allocate = (length: number) => Uint8Array;

const unshared: Allocate = (length) => new Uint8Array(length);

const MAX_REUSED_BYTES = 32 * 1024;
let idleWriter: protobuf.Writer | undefined;

export interface DecodeOptions {
  /** Maximum total strings, bytes fields, messages and map entries. Default: {@link MAX_FIELDS}. */
  readonly fields?: number;
  /** Checked before anything is decoded. For messages from peers. */
  readonly limits?: SizeLimits;
  /** Called for each skipped field, at any depth. `bytes` follow its tag. */
  readonly onUnknown?: (number: number, bytes: Uint8Array) => void;
}

/**
 * The default field limit, enough for over 300,000 `initial_resource_versions` entries. Without a
 * limit, 16 MB of empty two-byte messages would decode to eight million objects.
 */
export const MAX_FIELDS = 1_000_000;

/**
 * Decodes a message, skipping unknown fields. Like other implementations, it rejects nesting deeper
 * than 100. Throws {@link WireError} for an unknown type, malformed bytes (such as truncated input
 * or invalid UTF-8) or an exceeded limit.
 */
export function decode<T>(typeName: string, bytes: Uint8Array, options: DecodeOptions = {}): T {
  const type = lookup(typeName);
  try {
    const { limits } = options;
    const excess = limits && describeExcess(measure([typeName], bytes, limits), limits);
    if (excess !== undefined) throw new RangeError(`message has ${excess}`);
    const reader = new BoundedReader(bytes, options.fields ?? MAX_FIELDS, options.onUnknown);
    return shapeOf(type).fromWire(type.decode(reader)) as T;
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new WireError(`cannot decode ${typeName} from ${bytes.byteLength} bytes: ${reason}`, {
      cause,
    });
  }
}

/** Limits the number of length-delimited fields by counting calls to `size()`. */
class BoundedReader extends protobuf.Reader {
  #remaining: number;

  constructor(
    bytes: Uint8Array,
    private readonly limit: number,
    private readonly onUnknown: DecodeOptions["onUnknown"],
  ) {
    // protobufjs validates a Buffer less strictly than a plain Uint8Array.
    super(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    this.#remaining = limit;
  }

  /** Rejects field numbers over 29 bits, which protobufjs would truncate to a different field. */
  override tag(): number {
    const from = this.pos;
    const tag = super.tag();
    for (let at = from + 4; at < this.pos; at++) {
      const excessBits = at === from + 4 ? 0x70 : 0x7f;
      if ((this.buf[at]! & excessBits) !== 0) throw new RangeError("tag is longer than 32 bits");
    }
    return tag;
  }

  /** Rejects varints over ten bytes. protobufjs would skip a varint of any length. */
  override skip(length?: number): this {
    const from = this.pos;
    super.skip(length);
    if (length === undefined && this.pos - from > 10) {
      throw new RangeError("varint is longer than 10 bytes");
    }
    return this;
  }

  override skipType(wireType: number, depth?: number, fieldNumber?: number): this {
    const from = this.pos;
    super.skipType(wireType, depth, fieldNumber);
    this.onUnknown?.(fieldNumber ?? 0, this.buf.subarray(from, this.pos));
    return this;
  }

  override size(): number {
    if (this.#remaining-- === 0) throw new RangeError(`message has more than ${this.limit} fields`);
    return super.size();
  }
}

/** Cache by type name. Types are built on first use and never change. */
const types = new Map<string, protobuf.Type>();
const shapeOf = Shape.cache();

function lookup(typeName: string): protobuf.Type {
  let type = types.get(typeName);
  if (type === undefined) {
    type = messageType(typeName);
    if (type === undefined) throw new WireError(`unknown message type ${typeName}`);
    types.set(typeName, type);
  }
  return type;
}
