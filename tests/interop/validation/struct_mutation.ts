/**
 * Mutates Structs that hold another system's messages, in which fields are keys and types are
 * strings.
 *
 * @module
 */
import type { Struct, Value } from "../../../lib/base/wire/messages.ts";
import type { Chance } from "./chance.ts";

type Fields = Record<string, Value>;

/** Strings that different parsers interpret differently. */
const SPELLINGS: readonly string[] = [
  "",
  " ",
  "null",
  "0",
  "-0",
  "1",
  " 1",
  "1.0",
  "1e3",
  "007",
  "-1",
  "4294967296",
  "18446744073709551615",
  "NaN",
  "Infinity",
  "1s",
  "1.5s",
  "30ms",
  "1h30m",
  "2d",
  "-1s",
  "9223372036.854775807s",
  "9999999999999s",
  "2020-01-31T12:00:00Z",
  "2020-01-31",
  "true",
  "AAEC",
  "AAE",
  "_-8=",
  "HIGH",
  "high",
  "V3",
  "STATIC",
];

const NUMBERS: readonly number[] = [
  0,
  -0,
  1,
  -1,
  0.5,
  1e3,
  2 ** 31,
  2 ** 32,
  2 ** 53 + 2,
  2 ** 63,
  2 ** 63 - 1024,
  2 ** 64,
  1e21,
  1e39,
  1e308,
  NaN,
  Infinity,
];

const TYPE_URLS: readonly string[] = [
  "type.googleapis.com/envoy.config.filter.http.lua.v2.Lua",
  "type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua",
  "envoy.extensions.filters.http.lua.v3.Lua",
  "/envoy.extensions.filters.http.router.v3.Router",
  "type.googleapis.com/envoy.config.cluster.v3.Cluster.LbPolicy",
  "type.googleapis.com/envoy.config.cluster.v3.Cluster.CustomClusterType",
  "type.googleapis.com/google.protobuf.Empty",
  "type.googleapis.com/google.protobuf.Value",
  "type.googleapis.com/google.protobuf.UInt32Value",
  "type.googleapis.com/google.protobuf.Timestamp",
  "type.googleapis.com/google.protobuf.FileDescriptorSet",
  "type.googleapis.com/istio.networking.v1alpha3.Gateway",
  "type.googleapis.com/xds.type.v3.TypedStruct",
  "type.googleapis.com/no.such.Type",
  "type.googleapis.com/",
  "",
];

/** Mutates Structs with values seen at the same key in other Structs. */
export class StructMutator {
  readonly #byKey = new Map<string, Value[]>();
  readonly #keys: string[] = [];

  /** Collects the keys and values of a Struct and its nested Structs. */
  learn({ fields }: Struct): void {
    for (const [key, value] of Object.entries(fields)) {
      const seen = this.#byKey.get(key);
      if (seen === undefined) {
        this.#byKey.set(key, [value]);
        this.#keys.push(key);
      } else seen.push(value);
      eachStruct(value, (within) => this.learn(within));
    }
  }

  /** Makes one change in place, anywhere in the Struct. */
  mutate(chance: Chance, struct: Struct): void {
    const fields = chance.of(fieldsWithin(struct));
    const keys = Object.keys(fields);
    if (keys.length === 0 || this.#keys.length === 0) {
      fields[this.#keys.length === 0 ? "a" : chance.of(this.#keys)] = plain(chance);
      return;
    }
    const key = chance.of(keys);
    const value = fields[key]!;
    switch (chance.below(7)) {
      case 0:
        delete fields[key];
        break;
      case 1: // Use the other spelling, both spellings, or an unknown name.
        fields[chance.once(3) ? `${key}x` : respelled(key)] = value;
        if (!chance.once(3)) delete fields[key];
        break;
      case 2: {
        const other = chance.of(this.#keys);
        fields[other] = structuredClone(chance.of(this.#byKey.get(other)!));
        break;
      }
      case 3:
        fields[key] = structuredClone(chance.of(this.#byKey.get(key) ?? [value]));
        break;
      case 4:
        fields[key] = { listValue: { values: chance.once(3) ? [] : [value] } };
        break;
      case 5:
        fields[key] = value.listValue?.values[0] ??
          { structValue: { fields: { [chance.of(this.#keys)]: value } } };
        break;
      default:
        fields[key] = key === "@type" ? { stringValue: chance.of(TYPE_URLS) } : plain(chance);
    }
  }
}

function plain(chance: Chance): Value {
  switch (chance.below(6)) {
    case 0:
      return { nullValue: "NULL_VALUE" };
    case 1:
      return { boolValue: chance.once(2) };
    case 2:
      return { numberValue: chance.of(NUMBERS) };
    case 3:
      return chance.once(2) ? { structValue: { fields: {} } } : { listValue: { values: [] } };
    default:
      return { stringValue: chance.of(SPELLINGS) };
  }
}

/** Converts between `some_name` and `someName`. */
function respelled(key: string): string {
  return key.includes("_")
    ? key.replaceAll(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())
    : key.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function fieldsWithin({ fields }: Struct): Fields[] {
  const all: Fields[] = [fields as Fields];
  for (const value of Object.values(fields)) {
    eachStruct(value, (struct) => all.push(...fieldsWithin(struct)));
  }
  return all;
}

function eachStruct(value: Value, callback: (struct: Struct) => void): void {
  if (value.structValue !== undefined) callback(value.structValue);
  for (const item of value.listValue?.values ?? []) eachStruct(item, callback);
}
