/** Restricts random messages to values that Istio's JSON can represent. */
import protobuf from "protobufjs/light.js";

/** The approximate maximum of a Go duration, in seconds. */
const LONGEST = 9_000_000_000n;

type Fields = Record<string, unknown>;

type Sanitiser = (message: Fields) => Fields;

const WELL_KNOWN: ReadonlyMap<string, Sanitiser> = new Map<string, Sanitiser>([
  [".google.protobuf.Duration", ({ seconds, nanos }) => {
    const whole = Number(BigInt(seconds as number | bigint) % LONGEST);
    const part = Math.abs(nanos as number) % 1_000_000_000;
    return { seconds: whole, nanos: whole < 0 ? -part : part };
  }],
  [".google.protobuf.Value", (value) => {
    const { numberValue } = value;
    // An empty Value, a non-finite number and negative zero do not survive a JSON round trip.
    const isPlain = Object.keys(value).length > 0 && !Object.is(numberValue, -0) &&
      (numberValue === undefined || Number.isFinite(numberValue));
    return isPlain
      ? "nullValue" in value ? { nullValue: "NULL_VALUE" } : value
      : { boolValue: true };
  }],
]);

/** Returns the message with its Durations and Values made representable in JSON. */
export function toJsonSafe(type: protobuf.Type, message: object): object {
  const fields = Object.entries(message).map(([name, value]) =>
    [name, sanitiseField(type.fields[name]!.resolve(), value)] as const
  );
  const sanitised = Object.fromEntries(fields);
  return WELL_KNOWN.get(type.fullName)?.(sanitised) ?? sanitised;
}

function sanitiseField(field: protobuf.Field, value: unknown): unknown {
  const type = field.resolvedType;
  if (!(type instanceof protobuf.Type)) return value;
  const one = (item: unknown) => toJsonSafe(type, item as object);
  if (field.map) {
    const entries = Object.entries(value as Fields).map(([key, item]) => [key, one(item)]);
    return Object.assign(Object.create(null), Object.fromEntries(entries));
  }
  return field.repeated ? (value as unknown[]).map(one) : one(value);
}
