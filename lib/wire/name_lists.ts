/**
 * Caches long resource name lists from xDS requests. A state-of-the-world client repeats all its
 * names in every ACK, and clients in a fleet send identical lists, so such requests share one
 * array.
 */
import { Buffer } from "node:buffer";
import protobuf from "protobufjs/light.js";

/** `resource_names` and `resource_names_subscribe` are both field 3. */
const NAMES_TAG = (3 << 3) | 2;

/** Cache limits: minimum bytes per list, maximum number of lists, and maximum total bytes. */
const CACHE_LIMITS = { from: 1024, lists: 32, bytes: 8 * 1024 * 1024 };

/** Maximum fields to scan for the start of the names. Version, node and type may precede them. */
const MAX_LEADING_FIELDS = 8;

interface CachedList {
  readonly bytes: Buffer;
  readonly names: readonly string[];
}

/**
 * Wraps `decode` with a cache for the name list in the field `key`. The wrapper returns the same
 * results and throws the same errors.
 */
export function withNameCache<K extends string, T extends Readonly<Record<K, readonly string[]>>>(
  decode: (bytes: Uint8Array) => T,
  key: K,
): (bytes: Uint8Array) => T {
  const cache: CachedList[] = []; // newest first
  return (bytes) => {
    const from = bytes.length < CACHE_LIMITS.from ? undefined : startOfNames(bytes);
    if (from === undefined) return decode(bytes);
    const cached = cache.find(({ bytes: list }) =>
      bytes[from + list.length] !== NAMES_TAG &&
      list.equals(bytes.subarray(from, from + list.length))
    );
    if (cached !== undefined) {
      const rest = decode(
        Buffer.concat([bytes.subarray(0, from), bytes.subarray(from + cached.bytes.length)]),
      );
      return rest[key].length === 0 ? { ...rest, [key]: cached.names } : decode(bytes);
    }
    const request = decode(bytes);
    const list = consecutiveNames(bytes.subarray(from), request[key].length);
    if (
      list !== undefined && list.length >= CACHE_LIMITS.from && list.length <= CACHE_LIMITS.bytes
    ) {
      cache.unshift({ bytes: Buffer.from(list), names: request[key] });
      let size = 0;
      const over = cache.findIndex((one) => (size += one.bytes.length) > CACHE_LIMITS.bytes);
      cache.splice(over < 0 ? CACHE_LIMITS.lists : over);
    }
    return request;
  };
}

function startOfNames(bytes: Uint8Array): number | undefined {
  const reader = new protobuf.Reader(bytes);
  try {
    for (let field = 0; field < MAX_LEADING_FIELDS && reader.pos < bytes.length; field++) {
      if (bytes[reader.pos] === NAMES_TAG) return reader.pos;
      if ((reader.uint32() & 7) !== 2) break;
      reader.skip(reader.uint32());
    }
  } catch {
    // The full decode reports the error.
  }
  return undefined;
}

/**
 * Returns the bytes of `count` consecutive names at the start of a valid message, or undefined if
 * other fields are interleaved.
 */
function consecutiveNames(bytes: Uint8Array, count: number): Uint8Array | undefined {
  const reader = new protobuf.Reader(bytes);
  for (let name = 0; name < count; name++) {
    if (bytes[reader.pos++] !== NAMES_TAG) return undefined;
    reader.skip(reader.uint32());
  }
  return bytes.subarray(0, reader.pos);
}
