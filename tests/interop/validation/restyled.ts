/**
 * Rewrites an object in equivalent notation: either spelling of field names, enums as numbers, and
 * Go-style durations.
 *
 * @module
 */
import protobuf from "protobufjs/light.js";
import { root } from "../../base/wire/arbitrary.ts";
import type { Chance } from "./chance.ts";

type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/**
 * Returns the protobuf JSON with some field names, enums and durations in their alternative forms.
 */
export function restyled(chance: Chance, typeName: string, json: Json): Json {
  return message(chance, root.lookupType(typeName), json);
}

function message(chance: Chance, type: protobuf.Type, json: Json): Json {
  if (type.fullName === ".google.protobuf.Duration") return duration(chance, json);
  // The other well-known types are not written as mappings of their fields.
  if (type.fullName.startsWith(".google.protobuf.") || !isMapping(json)) return json;
  return Object.fromEntries(
    Object.entries(json).map(([key, value]) => {
      const field = type.fields[key];
      if (field === undefined) return [key, value];
      const { protoName = key } = field as { protoName?: string };
      return [chance.once(2) ? protoName : key, values(chance, field.resolve(), value)];
    }),
  );
}

function values(chance: Chance, field: protobuf.Field, json: Json): Json {
  const one = (value: Json) => single(chance, field, value);
  if (field.map && isMapping(json)) {
    return Object.fromEntries(Object.entries(json).map(([key, value]) => [key, one(value)]));
  }
  return Array.isArray(json) && field.repeated ? json.map(one) : one(json);
}

function single(chance: Chance, { resolvedType }: protobuf.Field, json: Json): Json {
  if (resolvedType instanceof protobuf.Type) return message(chance, resolvedType, json);
  if (!(resolvedType instanceof protobuf.Enum) || typeof json !== "string") return json;
  return chance.once(2) ? resolvedType.values[json] ?? json : json;
}

/** Rewrites `1.500s` as `1500ms`, and `5400s` as `1h30m0s`. */
function duration(chance: Chance, json: Json): Json {
  const [, seconds, fraction = ""] = /^(\d{1,9})(?:\.(\d{3}))?s$/.exec(String(json)) ?? [];
  if (seconds === undefined || chance.once(3)) return json;
  if (fraction !== "") return `${BigInt(seconds + fraction)}ms`;
  const whole = Number(seconds);
  return `${Math.floor(whole / 3600)}h${Math.floor(whole / 60) % 60}m${whole % 60}s`;
}

function isMapping(json: Json): json is { readonly [key: string]: Json } {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}
