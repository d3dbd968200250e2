/** Parses the protobuf well-known types that have a special JSON representation. */
import type protobuf from "protobufjs/light.js";
import { parseGoDuration } from "./go_duration.ts";
import { parseGoTime } from "./go_time.ts";
import { isMapping } from "../../util/is_mapping.ts";
import type { ParseContext, Reader } from "./problems.ts";
import { rejectNonFinite, scalarReader } from "./scalars.ts";

/** The set of message types available to the parser. */
export interface JsonTypes {
  /** Returns the message type with this full name. */
  messageType(typeName: string): protobuf.Type | undefined;
  /** Encodes a message as the value of an Any. */
  pack(typeName: string, message: object): Uint8Array;
  /** Returns a hint for an unknown type name. */
  hint(typeName: string): string | undefined;
}

/** Returns the reader for a full message name. */
export type ReaderOf = (typeName: string) => Reader;

/**
 * Returns the reader for a well-known type, or undefined for an ordinary message. `readerOf` is
 * used for the contents of an Any.
 */
export function wellKnownReader(
  typeName: string,
  types: JsonTypes,
  readerOf: ReaderOf,
): Reader | undefined {
  if (typeName === ANY) return anyReader(types, readerOf);
  return WELL_KNOWN.get(typeName);
}

const ANY = "google.protobuf.Any";
/** Empty has no special representation, but Istio requires it under `value` inside an Any. */
const EMPTY = "google.protobuf.Empty";

const duration: Reader = (value, context) => {
  const nanos = typeof value === "string" ? parseGoDuration(value) : undefined;
  if (nanos === undefined) {
    return context.mustBe("a duration such as 30s or 1h30m", value, () => durationHint(value));
  }
  return { seconds: Number(nanos / SECOND), nanos: Number(nanos % SECOND) };
};

const SECOND = 1_000_000_000n;

/** Conversions for common units that Go does not accept. */
const OTHER_UNITS: Readonly<Record<string, (count: number) => string>> = {
  d: (days) => `${days * 24}h`,
  w: (weeks) => `${weeks * 168}h`,
  msec: (count) => `${count}ms`,
  sec: (count) => `${count}s`,
  min: (count) => `${count}m`,
  hr: (count) => `${count}h`,
};

function durationHint(value: unknown): string {
  const plain = typeof value === "number" ? `${value}` : typeof value === "string" ? value : "";
  const [, count, unit] = /^(\d{1,9}(?:\.\d+)?) ?([a-z]*)$/i.exec(plain.trim()) ?? [];
  if (unit === "") return `use ${count}s if you mean seconds`;
  const short = unit?.toLowerCase().replace(/^(day|week|milli|sec|min|hour).*$/, shortUnit);
  const write = short === undefined || !Object.hasOwn(OTHER_UNITS, short)
    ? undefined
    : OTHER_UNITS[short];
  if (write !== undefined) return `use ${write(Number(count))}`;
  const compact = plain.replaceAll(/\s/g, "").toLowerCase();
  if (compact !== plain && parseGoDuration(compact) !== undefined) return `use ${compact}`;
  return "valid units are h, m, s, ms, us and ns";
}

function shortUnit(_: string, word: string): string {
  const short: Readonly<Record<string, string>> = {
    day: "d",
    week: "w",
    milli: "msec",
    hour: "hr",
  };
  return short[word] ?? word;
}

const timestamp: Reader = (value, context) => {
  const time = typeof value === "string" ? parseGoTime(value) : undefined;
  return time ?? context.mustBe("a timestamp such as 2020-01-31T12:00:00Z", value);
};

const dynamicValue: Reader = (value, context) => {
  if (value === null) return { nullValue: "NULL_VALUE" };
  if (typeof value === "boolean") return { boolValue: value };
  if (typeof value === "string") return { stringValue: value.toWellFormed() };
  if (Array.isArray(value)) return { listValue: context.nested(list, value) };
  if (isMapping(value)) return { structValue: context.nested(struct, value) };
  if (typeof value !== "number") return context.mustBe("a JSON value", value);
  return Number.isFinite(value) ? { numberValue: value } : rejectNonFinite(context, value);
};

const list: Reader = (value, context) => {
  if (!Array.isArray(value)) return context.mustBe("a list", value);
  const item: Reader = (one) => context.nested(dynamicValue, one);
  return { values: value.map((one, index) => context.within(index, item, one)) };
};

const struct: Reader = (value, context) => {
  if (!isMapping(value)) return context.mustBe("a mapping", value);
  const item: Reader = (one) => context.nested(dynamicValue, one);
  const fields: Record<string, unknown> = Object.create(null);
  for (const key of Object.keys(value)) {
    fields[key.toWellFormed()] = context.within(key, item, value[key]);
  }
  return { fields };
};

function wrapper(type: string): Reader {
  const read = scalarReader(type);
  return (value, context) => ({ value: read(value, context) });
}

/** Wraps a reader so that null becomes an empty message. */
function orEmpty(read: Reader): Reader {
  return (value, context) => value === null ? {} : read(value, context);
}

const WELL_KNOWN: ReadonlyMap<string, Reader> = new Map<string, Reader>([
  ["Duration", orEmpty(duration)],
  ["Timestamp", orEmpty(timestamp)],
  ["Struct", orEmpty(struct)],
  ["Value", dynamicValue],
  ["ListValue", orEmpty(list)],
  ...["Bool", "Bytes", "Double", "Float", "Int32", "Int64", "String", "UInt32", "UInt64"].map(
    (name): [string, Reader] => [`${name}Value`, orEmpty(wrapper(name.toLowerCase()))],
  ),
].map(([name, read]) => [`google.protobuf.${name}`, read as Reader]));

/** Returns an Any reader. Fields are siblings of `@type`; a well-known type goes under `value`. */
function anyReader(types: JsonTypes, readerOf: ReaderOf): Reader {
  return orEmpty((value, context) => {
    if (!isMapping(value)) return context.mustBe("a mapping with `@type`", value);
    const { "@type": typeUrl, ...rest } = value;
    if (typeof typeUrl !== "string") {
      return context.reject("must specify its message type in `@type`", () => TYPE_HINT);
    }
    const name = typeUrl.slice(typeUrl.lastIndexOf("/") + 1);
    if (types.messageType(name) === undefined) {
      const unknown = `has an unknown type: ${typeUrl}`;
      return context.reject(unknown, () => types.hint(name));
    }
    const message = WELL_KNOWN.has(name) || name === ANY || name === EMPTY
      ? valueOf(rest, readerOf(name), context)
      : context.nested(readerOf(name), rest);
    // A rejected message is incomplete and cannot be encoded.
    return context.rejected ? undefined : { typeUrl, value: types.pack(name, message as object) };
  });
}

const TYPE_HINT = "for example type.googleapis.com/google.protobuf.Duration";

function valueOf(
  rest: Readonly<Record<string, unknown>>,
  read: Reader,
  context: ParseContext,
): unknown {
  for (const key of Object.keys(rest)) {
    if (key === "value") continue;
    const message = () => `unknown field \`${key}\` in an Any of this type`;
    context.unknownField(key, message, () => "only `@type` and `value` are allowed");
  }
  if (!Object.hasOwn(rest, "value")) return context.reject("must have `value` as well as `@type`");
  const nested: Reader = (one) => context.nested(read, one);
  return context.within("value", nested, rest["value"]);
}
