/**
 * Decodes the long name lists of xDS requests. A state-of-the-world client repeats all its names in
 * every ACK, and the clients of a fleet send the same names. Requests with identical lists share
 * one array, and all others share the strings.
 */
import { Buffer } from "node:buffer";
import { MAX_FIELDS } from "./codec.ts";
import { DELIMITED, readerOf } from "./field_reader.ts";
import { NameTable } from "./name_table.ts";

/** `resource_names` and `resource_names_subscribe` are both field 3. */
const NAMES_TAG = (3 << 3) | DELIMITED;

/** Cache limits: minimum bytes per list, maximum number of lists, and maximum total bytes. */
const CACHE_LIMITS = { from: 1024, lists: 32, bytes: 8 * 1024 * 1024 };

/** Maximum fields to scan for the start of the names. Version, node and type may precede them. */
const MAX_LEADING_FIELDS = 8;

/** Longer lists are left to the full decoder, which enforces its limit on fields. */
const MAX_NAMES = MAX_FIELDS / 2;

/** Created when the first long list arrives. */
let table: NameTable | undefined;

interface NameList {
  readonly bytes: Uint8Array;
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
  const cache: NameList[] = []; // newest first
  const decodeAround = (bytes: Uint8Array, from: number): T | undefined => {
    const list = findList(cache, bytes, from) ?? remember(cache, readList(bytes, from));
    const after = bytes.subarray(from + list.bytes.length);
    const rest = decode(Buffer.concat([bytes.subarray(0, from), after]));
    return rest[key].length === 0 ? { ...rest, [key]: list.names } : undefined;
  };
  return (bytes) => {
    try {
      const from = bytes.length < CACHE_LIMITS.from ? undefined : startOfNames(bytes);
      const request = from === undefined ? undefined : decodeAround(bytes, from);
      if (request !== undefined) return request;
    } catch {
      // The full decode reports the error.
    }
    return decode(bytes);
  };
}

function findList(cache: readonly NameList[], bytes: Uint8Array, from: number) {
  return cache.find(({ bytes: list }) => {
    const to = from + list.length;
    if (to > bytes.length || bytes[to] === NAMES_TAG) return false;
    // Different lists nearly always differ in their last bytes, which saves a native call.
    for (let back = 1; back <= 64; back++) {
      if (bytes[to - back] !== list[list.length - back]) return false;
    }
    return Buffer.compare(list, bytes.subarray(from, to)) === 0;
  });
}

function remember(cache: NameList[], list: NameList): NameList {
  const { bytes, names } = list;
  if (bytes.length < CACHE_LIMITS.from || bytes.length > CACHE_LIMITS.bytes) return list;
  cache.unshift({ bytes: new Uint8Array(bytes), names });
  let size = 0;
  const over = cache.findIndex((one) => (size += one.bytes.length) > CACHE_LIMITS.bytes);
  cache.splice(over < 0 ? CACHE_LIMITS.lists : over);
  return list;
}

function startOfNames(bytes: Uint8Array): number | undefined {
  const reader = readerOf(bytes);
  for (let field = 0; field < MAX_LEADING_FIELDS && reader.pos < bytes.length; field++) {
    if (bytes[reader.pos] === NAMES_TAG) return reader.pos;
    if ((reader.uint32() & 7) !== DELIMITED) break;
    reader.skip(reader.uint32());
  }
  return undefined;
}

/** Reads the consecutive names at this offset. Throws if they are malformed or too many. */
function readList(bytes: Uint8Array, from: number): NameList {
  const reader = readerOf(bytes);
  const read = (table ??= new NameTable()).readerOf(reader);
  const names: string[] = [];
  for (reader.pos = from; bytes[reader.pos] === NAMES_TAG;) {
    reader.pos++;
    if (names.push(read()) > MAX_NAMES) throw new RangeError("too many names");
  }
  return { bytes: bytes.subarray(from, reader.pos), names };
}
