/**
 * Long lists of names in xDS requests, decoded once. A state-of-the-world client repeats all its names in
 * each ACK, and the clients of a fleet all send the same: such requests get one and the same array.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import protobuf from "protobufjs/light.js";

/** `resource_names` and `resource_names_subscribe` are both field 3. */
const NAMES_TAG = (3 << 3) | 2;

/** Lists that are remembered: from how many bytes on, how many, and how many bytes of them together. */
const KEPT = { from: 1024, lists: 32, bytes: 8 * 1024 * 1024 };

/** Fields that may stand before the names: version, node and type do. */
const MOST_BEFORE = 8;

interface Known {
  readonly bytes: Buffer;
  readonly names: readonly string[];
}

/** `decode`, with the same results and errors, for requests that have their names under `key`. */
export function sharingNames<K extends string, T extends Readonly<Record<K, readonly string[]>>>(
  decode: (bytes: Uint8Array) => T,
  key: K,
): (bytes: Uint8Array) => T {
  const known: Known[] = []; // the newest first
  return (bytes) => {
    const from = bytes.length < KEPT.from ? undefined : startOfNames(bytes);
    if (from === undefined) return decode(bytes);
    const same = known.find(({ bytes: list }) =>
      bytes[from + list.length] !== NAMES_TAG &&
      list.equals(bytes.subarray(from, from + list.length))
    );
    if (same !== undefined) {
      const rest = decode(
        Buffer.concat([bytes.subarray(0, from), bytes.subarray(from + same.bytes.length)]),
      );
      return rest[key].length === 0 ? { ...rest, [key]: same.names } : decode(bytes);
    }
    const request = decode(bytes);
    const list = runOf(bytes.subarray(from), request[key].length);
    if (list !== undefined && list.length >= KEPT.from && list.length <= KEPT.bytes) {
      known.unshift({ bytes: Buffer.from(list), names: request[key] });
      let size = 0;
      const over = known.findIndex((one) => (size += one.bytes.length) > KEPT.bytes);
      known.splice(over < 0 ? KEPT.lists : over);
    }
    return request;
  };
}

function startOfNames(bytes: Uint8Array): number | undefined {
  const reader = new protobuf.Reader(bytes);
  try {
    for (let field = 0; field < MOST_BEFORE && reader.pos < bytes.length; field++) {
      if (bytes[reader.pos] === NAMES_TAG) return reader.pos;
      if ((reader.uint32() & 7) !== 2) break;
      reader.skip(reader.uint32());
    }
  } catch {
    // Decoding says what is wrong with it.
  }
  return undefined;
}

/** The bytes of so many names at the start of a sound message; undefined where other fields stand between them. */
function runOf(bytes: Uint8Array, count: number): Uint8Array | undefined {
  const reader = new protobuf.Reader(bytes);
  for (let name = 0; name < count; name++) {
    if (bytes[reader.pos++] !== NAMES_TAG) return undefined;
    reader.skip(reader.uint32());
  }
  return bytes.subarray(0, reader.pos);
}
