/**
 * Decodes the long name lists of xDS requests. A state-of-the-world client repeats all its names in
 * every ACK, and the clients of a fleet send the same names. Requests with identical lists share
 * one array, and all others share the strings. A stream also keeps its own last list, because a
 * fleet can have more different lists than the shared cache holds.
 */
import { Buffer } from "node:buffer";
import { MAX_FIELDS } from "./codec.ts";
import { DELIMITED, readerOf } from "./field_reader.ts";
import { NameTable } from "./name_table.ts";

/** `resource_names` and `resource_names_subscribe` are both field 3. */
const NAMES_TAG = (3 << 3) | DELIMITED;

/** Cache limits: minimum bytes per list, maximum number of lists, and maximum total bytes. */
const CACHE_LIMITS = { from: 1024, lists: 32, bytes: 8 * 1024 * 1024 };

/** The longest list that a stream keeps, in bytes. */
const MAX_OWN_BYTES = 64 * 1024;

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
 * results and throws the same errors. Its `stream` is any object that lives as long as the stream of
 * a client that repeats its names.
 */
export function withNameCache<K extends string, T extends Readonly<Record<K, readonly string[]>>>(
  decode: (bytes: Uint8Array) => T,
  key: K,
): (bytes: Uint8Array, stream?: object) => T {
  const cache: NameList[] = []; // newest first
  const lastLists = new WeakMap<object, NameList>();
  const listAt = (bytes: Uint8Array, from: number, stream?: object): NameList => {
    const last = stream && lastLists.get(stream);
    if (last !== undefined && isListAt(last, bytes, from)) return last;
    const list = cache.find((one) => isListAt(one, bytes, from)) ??
      remember(cache, readList(bytes, from));
    if (stream !== undefined && isKept(list, MAX_OWN_BYTES)) lastLists.set(stream, list);
    return list;
  };
  const decodeAround = (bytes: Uint8Array, from: number, stream?: object): T | undefined => {
    const list = listAt(bytes, from, stream);
    const after = bytes.subarray(from + list.bytes.length);
    const rest = decode(Buffer.concat([bytes.subarray(0, from), after]));
    return rest[key].length === 0 ? { ...rest, [key]: list.names } : undefined;
  };
  return (bytes, stream) => {
    try {
      const from = bytes.length < CACHE_LIMITS.from ? undefined : startOfNames(bytes);
      const request = from === undefined ? undefined : decodeAround(bytes, from, stream);
      if (request !== undefined) return request;
    } catch {
      // The full decode reports the error.
    }
    return decode(bytes);
  };
}

function isListAt({ bytes: list }: NameList, bytes: Uint8Array, from: number): boolean {
  const to = from + list.length;
  if (to > bytes.length || bytes[to] === NAMES_TAG) return false;
  // Different lists nearly always differ in their last bytes, which saves a native call.
  for (let back = 1; back <= 64; back++) {
    if (bytes[to - back] !== list[list.length - back]) return false;
  }
  return Buffer.compare(list, bytes.subarray(from, to)) === 0;
}

/** Whether a list is long enough to keep, and no longer than `most` bytes. */
function isKept({ bytes }: NameList, most: number): boolean {
  return bytes.length >= CACHE_LIMITS.from && bytes.length <= most;
}

/** Returns the cache's copy of the list, or the list itself if it is not kept. */
function remember(cache: NameList[], list: NameList): NameList {
  if (!isKept(list, CACHE_LIMITS.bytes)) return list;
  const copy = { bytes: new Uint8Array(list.bytes), names: list.names };
  cache.unshift(copy);
  let size = 0;
  const over = cache.findIndex((one) => (size += one.bytes.length) > CACHE_LIMITS.bytes);
  cache.splice(over < 0 ? CACHE_LIMITS.lists : over);
  return copy;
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
