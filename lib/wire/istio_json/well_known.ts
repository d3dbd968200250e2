/**
 * Google's types that are other JSON than a mapping of their fields.
 *
 * @module
 */
import { parseGoDuration } from "./go_duration.ts";
import { parseGoTime } from "./go_time.ts";
import { isMapping } from "../../base/is_mapping.ts";
import type { JsonTypes, ReaderOf } from "./messages.ts";
import type { Place, Reader } from "./problems.ts";
import { refuseNonFinite, scalarReader } from "./scalars.ts";

/** The reader of a type by its full name; undefined where it is a mapping of its fields. `readerOf` reads what an Any holds. */
export function wellKnownReader(
  typeName: string,
  types: JsonTypes,
  readerOf: ReaderOf,
): Reader | undefined {
  if (typeName === ANY) return anyReader(types, readerOf);
  return WELL_KNOWN.get(typeName);
}

const ANY = "google.protobuf.Any";
/** Has no fields, and no form of its own either; but in an Any, Istio wants it as `value`. */
const EMPTY = "google.protobuf.Empty";

const duration: Reader = (value, place) => {
  const nanos = typeof value === "string" ? parseGoDuration(value) : undefined;
  if (nanos === undefined) {
    return place.mustBe("a duration such as 30s or 1h30m", value, () => durationHint(value));
  }
  return { seconds: Number(nanos / SECOND), nanos: Number(nanos % SECOND) };
};

const SECOND = 1_000_000_000n;

/** Units that people write, and Go has not. */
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
  if (unit === "") return `write ${count}s, if seconds are meant`;
  const short = unit?.toLowerCase().replace(/^(day|week|milli|sec|min|hour).*$/, shortUnit);
  const write = short === undefined || !Object.hasOwn(OTHER_UNITS, short)
    ? undefined
    : OTHER_UNITS[short];
  if (write !== undefined) return `write ${write(Number(count))}`;
  const closed = plain.replaceAll(/\s/g, "").toLowerCase();
  if (closed !== plain && parseGoDuration(closed) !== undefined) return `write ${closed}`;
  return "the units are h, m, s, ms, us and ns";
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

const timestamp: Reader = (value, place) => {
  const time = typeof value === "string" ? parseGoTime(value) : undefined;
  return time ?? place.mustBe("a time such as 2020-01-31T12:00:00Z", value);
};

const dynamicValue: Reader = (value, place) => {
  if (value === null) return { nullValue: "NULL_VALUE" };
  if (typeof value === "boolean") return { boolValue: value };
  if (typeof value === "string") return { stringValue: value.toWellFormed() };
  if (Array.isArray(value)) return { listValue: place.nested(list, value) };
  if (isMapping(value)) return { structValue: place.nested(struct, value) };
  if (typeof value !== "number") return place.mustBe("what JSON knows", value);
  return Number.isFinite(value) ? { numberValue: value } : refuseNonFinite(place, value);
};

const list: Reader = (value, place) => {
  if (!Array.isArray(value)) return place.mustBe("a list", value);
  const item: Reader = (one) => place.nested(dynamicValue, one);
  return { values: value.map((one, index) => place.within(index, item, one)) };
};

const struct: Reader = (value, place) => {
  if (!isMapping(value)) return place.mustBe("a mapping", value);
  const item: Reader = (one) => place.nested(dynamicValue, one);
  const fields: Record<string, unknown> = Object.create(null);
  for (const key of Object.keys(value)) {
    fields[key.toWellFormed()] = place.within(key, item, value[key]);
  }
  return { fields };
};

function wrapper(type: string): Reader {
  const read = scalarReader(type);
  return (value, place) => ({ value: read(value, place) });
}

/** Null is a message without fields, save where null is a value. */
function orEmpty(read: Reader): Reader {
  return (value, place) => value === null ? {} : read(value, place);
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

/** A message with its type as `@type`: its fields beside that, or what is no mapping of fields as `value`. */
function anyReader(types: JsonTypes, readerOf: ReaderOf): Reader {
  return orEmpty((value, place) => {
    if (!isMapping(value)) return place.mustBe("a mapping with `@type`", value);
    const { "@type": typeUrl, ...rest } = value;
    if (typeof typeUrl !== "string") {
      return place.refuse("must have the type of its message as `@type`", () => TYPE_HINT);
    }
    const name = typeUrl.slice(typeUrl.lastIndexOf("/") + 1);
    if (types.messageType(name) === undefined) {
      const unknown = `has a type that is not known here: ${typeUrl}`;
      return place.refuse(unknown, () => types.hint(name));
    }
    const message = WELL_KNOWN.has(name) || name === ANY || name === EMPTY
      ? valueOf(rest, readerOf(name), place)
      : place.nested(readerOf(name), rest);
    // What was refused has holes that cannot be encoded.
    return place.refused ? undefined : { typeUrl, value: types.pack(name, message as object) };
  });
}

const TYPE_HINT = "for example type.googleapis.com/google.protobuf.Duration";

function valueOf(rest: Readonly<Record<string, unknown>>, read: Reader, place: Place): unknown {
  for (const key of Object.keys(rest)) {
    if (key === "value") continue;
    const message = () => `\`${key}\` is no field of an Any of this type`;
    place.unknownField(key, message, () => "it has `@type` and `value` alone");
  }
  if (!Object.hasOwn(rest, "value")) return place.refuse("must have `value` beside `@type`");
  const nested: Reader = (one) => place.nested(read, one);
  return place.within("value", nested, rest["value"]);
}
