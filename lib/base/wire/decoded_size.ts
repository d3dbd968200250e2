/**
 * Measures a peer's message before it is decoded. Its length says little about the cost: an empty
 * nested message takes two bytes on the wire, and hundreds in memory.
 * https://protobuf.dev/programming-guides/encoding/
 */
import protobuf from "protobufjs/light.js";
import { messageType } from "./descriptor_root.ts";
import { DELIMITED } from "./field_reader.ts";
import { WireError } from "./wire_error.ts";

/** Counts at all depths of a message. */
export interface DecodedSize {
  /** Known or unknown. A map entry has three: itself, its key and its value. */
  fields: number;
  /** Nested messages, apart from map entries. */
  messages: number;
  /** Items of lists. Each byte of a packed list counts as one. */
  items: number;
  /** Bytes of the strings that validation parses in turn. */
  embedded: number;
}

export type SizeLimits = Readonly<Partial<DecodedSize>>;

const UNITS: Readonly<Record<keyof DecodedSize, string>> = {
  items: "list items",
  messages: "nested messages",
  fields: "fields",
  embedded: "bytes of regular expressions and JWKS",
};

export const MEASURES = Object.keys(UNITS) as readonly (keyof DecodedSize)[];

const EMBEDDED_FIELD =
  /\.(StringMatch\.regex|RegexRewrite\.match|ProxyMatch\.proxyVersion|JWTRule\.jwks)$/;

/** The decoder refuses more than 100 levels. Here, map entries and Any values are levels too. */
const MAX_DEPTH = 256;

/** Wire types. */
const VARINT = 0;
const FIXED_64 = 1;
const FIXED_32 = 5;

export function emptySize(): DecodedSize {
  return { fields: 0, messages: 0, items: 0, embedded: 0 };
}

/** Names the first exceeded limit, as in "more than 100 fields". */
export function describeExcess(size: DecodedSize, limits: SizeLimits): string | undefined {
  const over = MEASURES.find((measure) => size[measure] > (limits[measure] ?? Infinity));
  return over && `more than ${limits[over]} ${UNITS[over]}`;
}

/**
 * Measures a message of the first type. Each further type is that of the Any values in the one
 * before it. May stop beyond a limit. Malformed bytes are left for the decoder to report, and
 * count at least as much as it reads of them.
 */
export function measure(
  types: readonly string[],
  bytes: Uint8Array,
  limits: SizeLimits = {},
): DecodedSize {
  const { fields = Infinity, items = Infinity } = limits;
  const scanner = new Scanner(bytes, types.map(layoutByName), fields, items);
  return scanner.scan();
}

/** The fields of a message type, by number. */
type Layout = ReadonlyMap<number, FieldLayout>;

interface FieldLayout {
  readonly content: "message" | "entry" | "any" | "packed" | "embedded" | "scalar";
  readonly isList: boolean;
  readonly inner?: Layout;
}

class Scanner {
  readonly #size = emptySize();
  #at = 0;

  constructor(
    private readonly bytes: Uint8Array,
    private readonly layouts: readonly Layout[],
    private readonly maxFields: number,
    private readonly maxItems: number,
  ) {}

  scan(): DecodedSize {
    this.#message(this.layouts[0]!, this.bytes.length, 0, 0);
    return this.#size;
  }

  /** `level` is the number of enclosing Any values. */
  #message(layout: Layout, end: number, depth: number, level: number): void {
    const size = this.#size;
    while (this.#at < end && size.fields <= this.maxFields && size.items <= this.maxItems) {
      const tag = this.#varint(end);
      const field = layout.get(tag >>> 3);
      size.fields++;
      if (field?.isList) size.items++;
      if ((tag & 7) !== DELIMITED) {
        this.#skip(tag & 7, end);
        continue;
      }
      const length = this.#varint(end);
      const next = this.#at + length;
      if (next > end) return;
      const content = field?.content;
      if (content === "message") size.messages++;
      else if (content === "packed") size.items += length;
      else if (content === "embedded") size.embedded += length;
      const innerLevel = content === "any" ? level + 1 : level;
      const inner = content === "any" ? this.layouts[innerLevel] : field?.inner;
      if (inner && depth < MAX_DEPTH) this.#message(inner, next, depth + 1, innerLevel);
      this.#at = next;
    }
  }

  /** The fields of a group follow its tag, and count as those of the enclosing message. */
  #skip(wireType: number, end: number): void {
    if (wireType === VARINT) this.#varint(end);
    else if (wireType === FIXED_64) this.#at += 8;
    else if (wireType === FIXED_32) this.#at += 4;
  }

  /** Returns the low 32 bits. Unlike the library's reader it never throws, which would be slow. */
  #varint(end: number): number {
    let value = 0;
    for (let shift = 0; this.#at < end; shift += 7) {
      const byte = this.bytes[this.#at++]!;
      if (shift < 32) value |= (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    return value >>> 0;
  }
}

/** By full name, without the leading dot. */
const layouts = new Map<string, Layout>();

function layoutByName(typeName: string): Layout {
  const known = layouts.get(typeName);
  if (known !== undefined) return known;
  const type = messageType(typeName);
  if (type === undefined) throw new WireError(`unknown message type ${typeName}`);
  const layout = new Map<number, FieldLayout>();
  // Before the fields, because a type may contain itself.
  layouts.set(typeName, layout);
  for (const field of type.fieldsArray) layout.set(field.id, fieldLayout(field));
  return layout;
}

function fieldLayout(field: protobuf.Field): FieldLayout {
  field.resolve();
  const { resolvedType, repeated: isList, fullName, type } = field;
  const value: FieldLayout = resolvedType instanceof protobuf.Type
    ? { content: "message", isList, inner: layoutByName(resolvedType.fullName.slice(1)) }
    : { content: "scalar", isList };
  if (field.map) return { content: "entry", isList: false, inner: new Map([[2, value]]) };
  if (value.content === "message") return value;
  if (fullName === ".google.protobuf.Any.value") return { content: "any", isList };
  if (EMBEDDED_FIELD.test(fullName)) return { content: "embedded", isList };
  const isPacked = isList && type !== "string" && type !== "bytes";
  return isPacked ? { content: "packed", isList } : value;
}
