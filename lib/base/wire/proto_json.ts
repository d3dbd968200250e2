/** Renders messages as proto3 JSON, like Envoy config. A known Any type is decoded recursively. */
import protobuf from "protobufjs/light.js";
import { errorMessage } from "../util/error_message.ts";
import { decode, type DecodeOptions, encode } from "./codec.ts";
import { messageType } from "./descriptor_root.ts";
import type { Any, Duration, Value } from "../../../proto/google_messages.ts";
import { WireError } from "./wire_error.ts";

export type Json =
  | string
  | number
  | boolean
  | null
  | readonly Json[]
  | { readonly [key: string]: Json };

export type JsonObject = { readonly [key: string]: Json };

/** Maximum nesting of Anys to decode. Deeper ones are rendered like unknown types. */
const MAX_ANY_DEPTH = 16;

const TYPE_PREFIX = "type.googleapis.com/";

/**
 * Renders an Any as JSON with its type in `@type`. Fields are in camelCase, defaults are omitted,
 * and 64-bit integers outside the safe range are strings.
 *
 * An unknown type is rendered as `@type` and its size in `bytes`. Malformed bytes also get an
 * `error`. The size of unknown fields is reported as `unknownBytes`.
 */
export function anyJson(any: Any, options: DecodeOptions = {}): JsonObject {
  return renderAny(any, { options, left: MAX_ANY_DEPTH });
}

/**
 * Renders a message like {@link anyJson} and also returns the size of its unknown fields. Throws
 * `WireError` for an unknown type or malformed bytes.
 */
export function messageJson(
  typeName: string,
  bytes: Uint8Array,
  options: DecodeOptions = {},
): { readonly json: JsonObject; readonly unknownBytes: number } {
  const type = messageType(typeName);
  if (type === undefined) throw new WireError(`unknown message type ${typeName}`);
  const { json, unknownBytes } = read(type, bytes, { options, left: MAX_ANY_DEPTH });
  return { json: json as JsonObject, unknownBytes };
}

interface Depth {
  readonly options: DecodeOptions;
  /** Remaining levels of Any to decode. */
  readonly left: number;
}

function renderAny({ typeUrl, value }: Any, { options, left }: Depth): JsonObject {
  const opaque = { "@type": typeUrl, bytes: value.length };
  const type = left > 0 && typeUrl.startsWith(TYPE_PREFIX)
    ? messageType(typeUrl.slice(TYPE_PREFIX.length))
    : undefined;
  if (type === undefined) return opaque;
  try {
    const { json, unknownBytes } = read(type, value, { options, left: left - 1 });
    return {
      "@type": typeUrl,
      ...(WELL_KNOWN.has(nameOf(type)) ? { value: json } : json as JsonObject),
      ...(unknownBytes > 0 ? { unknownBytes } : {}),
    };
  } catch (error) {
    return { ...opaque, error: errorMessage(error) };
  }
}

function read(type: protobuf.Type, bytes: Uint8Array, depth: Depth) {
  const message = decode<Fields>(nameOf(type), bytes, depth.options);
  const unknownBytes = bytes.length - encode(nameOf(type), message).length;
  return { json: jsonOf(type, message, depth), unknownBytes };
}

function nameOf(type: protobuf.Type): string {
  return type.fullName.slice(1);
}

type Fields = Readonly<Record<string, unknown>>;

type Writer = (value: Fields, depth: Depth) => Json;

/** Well-known types that have a special JSON representation. */
const WELL_KNOWN: ReadonlyMap<string, Writer> = new Map<string, Writer>([
  ["google.protobuf.Any", (value, depth) => renderAny(value as unknown as Any, depth)],
  ["google.protobuf.Duration", (value) => formatDuration(value as unknown as Duration)],
  ["google.protobuf.Timestamp", (value) => formatTimestamp(value as unknown as Duration)],
  ["google.protobuf.Struct", (value) => structJson(value["fields"] as Fields)],
  ["google.protobuf.Value", (value) => valueJson(value as Value)],
  ["google.protobuf.ListValue", (value) => listJson(value as { values: Value[] })],
  ...["Bool", "Bytes", "Double", "Float", "Int32", "Int64", "String", "UInt32", "UInt64"].map(
    (name): [string, Writer] => [`google.protobuf.${name}Value`, ({ value }) => scalarJson(value)],
  ),
]);

function jsonOf(type: protobuf.Type, message: Fields, depth: Depth): Json {
  const wellKnown = WELL_KNOWN.get(nameOf(type));
  if (wellKnown !== undefined) return wellKnown(message, depth);
  const json: Record<string, Json> = {};
  for (const field of type.fieldsArray) {
    const value = message[field.name];
    if (value === undefined || isDefault(field, value)) continue;
    json[field.name] = fieldJson(field, value, depth);
  }
  return json;
}

function fieldJson(field: protobuf.Field, value: unknown, depth: Depth): Json {
  const { resolvedType } = field;
  const one = (item: unknown): Json =>
    resolvedType instanceof protobuf.Type
      ? jsonOf(resolvedType, item as Fields, depth)
      : scalarJson(item);
  if (field.map) {
    const map = value as Fields;
    return Object.fromEntries(Object.keys(map).sort().map((key) => [key, one(map[key])]));
  }
  return field.repeated ? (value as unknown[]).map(one) : one(value);
}

function isDefault(field: protobuf.Field, value: unknown): boolean {
  if (field.map) return Object.keys(value as Fields).length === 0;
  if (field.repeated) return (value as unknown[]).length === 0;
  const { resolvedType } = field;
  if (field.hasPresence || resolvedType instanceof protobuf.Type) return false;
  if (resolvedType instanceof protobuf.Enum) return value === resolvedType.valuesById[0];
  if (value instanceof Uint8Array) return value.length === 0;
  return value === "" || Object.is(value, 0) || value === false;
}

function scalarJson(value: unknown): Json {
  if (value instanceof Uint8Array) return value.toBase64();
  if (typeof value === "bigint") return String(value);
  if (Object.is(value, -0)) return "-0"; // JSON.stringify would drop the sign
  if (typeof value === "number") return Number.isFinite(value) ? value : String(value);
  return value as string | boolean;
}

/** Converts a Struct to JSON. A Value with no kind becomes null; a non-finite number, a string. */
export function structJson(fields: Fields): JsonObject {
  return Object.fromEntries(
    Object.entries(fields).map(([key, value]) => [key, valueJson(value as Value)]),
  );
}

function valueJson(value: Value): Json {
  const { structValue, listValue, nullValue: _, ...scalars } = value;
  if (structValue !== undefined) return structJson(structValue.fields as Fields);
  if (listValue !== undefined) return listJson(listValue);
  const [scalar] = Object.values(scalars);
  if (Object.is(scalar, -0)) return -0; // a string would change the Value's kind
  return scalar === undefined ? null : scalarJson(scalar);
}

function listJson({ values }: { readonly values: readonly Value[] }): Json {
  return values.map(valueJson);
}

/** Formats a duration, for example `1.5s`. */
function formatDuration({ seconds, nanos }: Duration): string {
  const sign = nanos < 0 || seconds < 0 ? "-" : "";
  const whole = String(seconds).replace("-", "");
  return `${sign}${whole}${fraction(Math.abs(nanos))}s`;
}

/** Formats a timestamp as `2020-01-01T00:00:00Z`, or as a duration in seconds if out of range. */
export function formatTimestamp({ seconds, nanos }: Duration): string {
  const date = new Date(Number(seconds) * 1000);
  if (Number.isNaN(date.getTime())) return formatDuration({ seconds, nanos });
  return date.toISOString().replace(".000Z", `${fraction(nanos)}Z`);
}

function fraction(nanos: number): string {
  return nanos === 0 ? "" : `.${String(nanos).padStart(9, "0").replace(/0+$/, "")}`;
}
