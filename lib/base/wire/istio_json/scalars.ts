/**
 * Parses scalars and enums, following Istio's rules. A null list item becomes the default value;
 * null fields are skipped before they reach these readers.
 */
import type protobuf from "protobufjs";
import { didYouMean } from "../../model/describe.ts";
import { WireError } from "../wire_error.ts";
import type { ParseContext, Reader } from "./problems.ts";

export function scalarReader(type: string): Reader {
  const reader = SCALARS.get(type);
  if (reader === undefined) throw new WireError(`unknown protobuf scalar type ${type}`);
  return reader;
}

/** Returns a reader for map keys, which are always strings in JSON whatever their protobuf type. */
export function keyReader(type: string): (key: string, context: ParseContext) => unknown {
  if (type === "string") return (key) => key.toWellFormed();
  const range = INTEGERS.get(type);
  if (range === undefined) throw new WireError(`unsupported map key type ${type}`);
  return (key, context) => {
    const plain = /^".*"$/.test(key) ? key.slice(1, -1) : key;
    return integerOf(plain.replaceAll(/^[ \t\r\n]+|[ \t\r\n]+$/g, ""), range) ??
      context.reject(
        `must have keys that are integers ${rangeOf(range)}, not ${JSON.stringify(key)}`,
      );
  };
}

/** Returns a reader that accepts the enum's names and any 32-bit integer. */
export function enumReader(type: protobuf.Enum): Reader {
  const names = Object.keys(type.values);
  return (value, context) => {
    if (value === null) return 0;
    if (typeof value === "string") {
      if (Object.hasOwn(type.values, value)) return value;
    } else if (isInteger(value) && value >= INT32.low && value <= INT32.high) {
      return type.valuesById[value] ?? value;
    }
    const hint = () => typeof value === "string" ? didYouMean(value, names) : undefined;
    return context.mustBe(`one of ${names.join(", ")}`, value, hint);
  };
}

/** The range of an integer type. */
interface Limits {
  readonly low: bigint;
  readonly high: bigint;
}

const INT32: Limits = { low: -(2n ** 31n), high: 2n ** 31n - 1n };
const UINT32: Limits = { low: 0n, high: 2n ** 32n - 1n };
const INT64: Limits = { low: -(2n ** 63n), high: 2n ** 63n - 1n };
const UINT64: Limits = { low: 0n, high: 2n ** 64n - 1n };

const INTEGERS: ReadonlyMap<string, Limits> = new Map([
  ...["int32", "sint32", "sfixed32"].map((type) => [type, INT32] as const),
  ...["uint32", "fixed32"].map((type) => [type, UINT32] as const),
  ...["int64", "sint64", "sfixed64"].map((type) => [type, INT64] as const),
  ...["uint64", "fixed64"].map((type) => [type, UINT64] as const),
]);

/** Returns a reader that accepts integers as numbers or as strings of digits. */
function integerReader(limits: Limits): Reader {
  const expected = `an integer ${rangeOf(limits)}`;
  return (value, context) => {
    if (value === null) return 0;
    const isNumber = isInteger(value);
    const isExact = context.numbers === "doubles" || Number.isSafeInteger(value);
    if (isNumber && value >= limits.low && value <= limits.high) {
      // -0 normally becomes 0. But Go writes the double as "-0", which unsigned types reject.
      if (context.numbers === "doubles" && limits.low === 0n && Object.is(value, -0)) {
        return context.mustBe(expected, value);
      }
      if (isExact) return value + 0;
      return context.reject("is too large to be exact as a number", () => "quote the value");
    }
    if (typeof value !== "string") return context.mustBe(expected, value);
    const hint = () => /^\d+ ?%$/.test(value) ? "remove the percent sign" : undefined;
    return integerOf(trimmed(value), limits) ?? context.mustBe(expected, value, hint);
  };
}

function rangeOf({ low, high }: Limits): string {
  return `from ${low} to ${high}`;
}

function isInteger(value: unknown): value is number {
  return Number.isInteger(value);
}

/** Parses an integer in range. Returns a number if it is a safe integer and a bigint otherwise. */
function integerOf(text: string, { low, high }: Limits): number | bigint | undefined {
  if (text === "null") return 0;
  if (!/^-?(?:0|[1-9][0-9]{0,19})$/.test(text)) return undefined;
  if (low === 0n && text.startsWith("-")) return undefined;
  const big = BigInt(text);
  if (big < low || big > high) return undefined;
  const number = Number(big);
  return Number.isSafeInteger(number) ? number : big;
}

/** Trims only spaces. Other whitespace is escaped in a JSON string, so Istio does not skip it. */
function trimmed(text: string): string {
  return text.replaceAll(/^ +| +$/g, "");
}

/** Returns a reader that accepts numbers, numeric strings, "NaN", "Infinity" and "-Infinity". */
function floatReader(round: (value: number) => number): Reader {
  return (value, context) => {
    if (value === null) return 0;
    if (value === "NaN" || value === "Infinity" || value === "-Infinity") return Number(value);
    const number = typeof value === "string" ? floatOf(trimmed(value)) : value;
    if (typeof number !== "number") return context.mustBe("a number", value);
    const rounded = round(number);
    if (Number.isFinite(rounded)) return rounded;
    if (typeof value === "string" || Number.isFinite(number)) {
      return context.reject("is out of range for its type");
    }
    return rejectNonFinite(context, value);
  };
}

function floatOf(text: string): number | undefined {
  if (text === "null") return 0;
  return /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?$/.test(text) ? Number(text) : undefined;
}

/** Rejects YAML's `.nan` and `.inf`, because Istio converts YAML to JSON, which lacks them. */
export function rejectNonFinite(context: ParseContext, value: unknown): undefined {
  const hint = Number.isNaN(value) ? '"NaN"' : value === Infinity ? '"Infinity"' : '"-Infinity"';
  return context.mustBe("a finite number", value, () => `use ${hint} with the quotes`);
}

const text: Reader = (value, context) => {
  if (value === null) return "";
  // Go replaces lone surrogates with U+FFFD.
  if (typeof value === "string") return value.toWellFormed();
  return context.mustBe("a string", value, () => quoteHint(value));
};

/** Returns a hint for a value that YAML parsed as a number or boolean instead of a string. */
function quoteHint(value: unknown): string | undefined {
  if (typeof value === "number") {
    return "quote the value, or YAML reads it as a number (1.10 becomes 1.1)";
  }
  return typeof value === "boolean" ? `use "${value}" with the quotes` : undefined;
}

const boolReader: Reader = (value, context) => {
  if (value === null) return false;
  if (typeof value === "boolean") return value;
  return context.mustBe("true or false", value, () => {
    const plain = typeof value === "string" ? value.trim().toLowerCase() : "";
    if (["true", "yes", "on"].includes(plain)) return "use true without quotes";
    return ["false", "no", "off"].includes(plain) ? "use false without quotes" : undefined;
  });
};

/** Accepts padded standard base64 or, like Go's JSON decoder, a list of numbers. */
const bytes: Reader = (value, context) => {
  if (value === null) return new Uint8Array(0);
  if (Array.isArray(value)) {
    if (value.every((one) => one === null || (isInteger(one) && one >= 0 && one <= 255))) {
      return Uint8Array.from(value);
    }
  } else if (typeof value === "string") {
    const plain = value.replaceAll(/[\r\n]/g, "");
    if (plain.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(plain)) {
      return Uint8Array.fromBase64(plain);
    }
  }
  return context.mustBe("base64-encoded bytes", value, () => base64Hint(value));
};

function base64Hint(value: unknown): string | undefined {
  if (typeof value !== "string") return undefined;
  if (/[-_]/.test(value)) return "use the standard alphabet with + and /, not the URL-safe one";
  return /^[A-Za-z0-9+/\s]*$/.test(value)
    ? "pad it with = to a multiple of 4 characters"
    : undefined;
}

const SCALARS: ReadonlyMap<string, Reader> = new Map<string, Reader>([
  ...[...INTEGERS].map(([type, limits]) => [type, integerReader(limits)] as const),
  ["double", floatReader((value) => value)],
  ["float", floatReader(Math.fround)],
  ["bool", boolReader],
  ["string", text],
  ["bytes", bytes],
]);
