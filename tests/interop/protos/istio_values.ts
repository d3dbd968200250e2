/**
 * Generates random specs of Istio objects: valid ones in every notation that Istio accepts, and
 * corrupted ones.
 *
 * @module
 */
import protobuf from "protobufjs/light.js";
import { isMapping } from "../../../lib/base/util/is_mapping.ts";
import { type JsonPath, MAX_PROBLEMS } from "../../../lib/base/wire/istio_json.ts";
import { Chance } from "../validation/chance.ts";
import * as pools from "./value_pools.ts";

/** The maximum nesting depth of messages. */
const MAX_DEPTH = 4;

/** Generates values of message types. */
export class IstioValues {
  #chance: Chance;
  /** One in this many parts is corrupted; 0 disables corruption. */
  #corruptEvery = 0;

  constructor(private readonly seed: number) {
    this.#chance = new Chance(seed);
  }

  /**
   * Returns value `number` of a type, independently of earlier values. Of every four values, one is
   * valid, two are slightly corrupted and one is heavily corrupted.
   */
  value(type: protobuf.Type, number: number): unknown {
    this.#start(type, number);
    this.#corruptEvery = [0, 40, 20, 5][number % 4]!;
    if (this.#shouldCorrupt()) return this.#chance.of(pools.ANYTHING);
    return this.#message(type, 0);
  }

  /** Returns an uncorrupted value of a type. */
  rightValue(type: protobuf.Type, number: number): unknown {
    this.#start(type, number);
    this.#corruptEvery = 0;
    return this.#message(type, 0);
  }

  /** Adds unknown keys to the messages in a value, and returns their paths in document order. */
  addUnknown(type: protobuf.Type, value: unknown): JsonPath[] {
    const found: JsonPath[] = [];
    const visit = (type: protobuf.Type, value: unknown, path: JsonPath) => {
      if (!isMapping(value) || isWellKnown(type)) return;
      for (const [key, part] of Object.entries(value)) {
        const field = type.fieldsArray.find((one) => one.name === key || one.protoName === key)!;
        const inner = field.resolvedType;
        if (!(inner instanceof protobuf.Type) || part === null) continue;
        const parts = field.map || field.repeated ? Object.entries(part as object) : undefined;
        parts?.forEach(([k, one]) =>
          visit(inner, one, [...path, key, Array.isArray(part) ? Number(k) : k])
        );
        if (parts === undefined) visit(inner, part, [...path, key]);
      }
      if (found.length === MAX_PROBLEMS || this.#chance.once(3)) return;
      const first = type.fieldsArray[0]?.name ?? "a";
      const key = this.#chance.of(["noSuchField", "", "@type", first.toUpperCase(), `${first}s_`]);
      value[key] = this.#chance.of(pools.ANYTHING);
      found.push([...path, key]);
    };
    visit(type, value, []);
    return found;
  }

  #start(type: protobuf.Type, number: number): void {
    let own = this.seed;
    for (const char of `${type.fullName}${number}`) own = Math.imul(own, 31) + char.charCodeAt(0);
    this.#chance = new Chance(own);
  }

  #shouldCorrupt(): boolean {
    return this.#corruptEvery > 0 && this.#chance.once(this.#corruptEvery);
  }

  /**
   * Picks a valid value or, when corrupting, an invalid one or a valid string with a character
   * changed.
   */
  #of<T>({ right, wrong }: pools.Pool<T>): T | string {
    if (!this.#shouldCorrupt()) return this.#chance.of(right);
    const text = this.#chance.of(right);
    return typeof text === "string" && this.#chance.once(2)
      ? this.#mutated(text)
      : this.#chance.of(wrong);
  }

  #mutated(text: string): string {
    const characters = [...text];
    const put = this.#chance.once(3) ? [] : [this.#chance.of([...pools.CHARACTERS])];
    characters.splice(this.#chance.below(characters.length + 1), this.#chance.below(2), ...put);
    return characters.join("");
  }

  #message(type: protobuf.Type, depth: number): unknown {
    const wellKnown = this.#wellKnown(type.fullName.slice(".google.protobuf.".length), depth);
    if (isWellKnown(type) && wellKnown !== undefined) return wellKnown;
    const fields = type.fieldsArray.filter((field) =>
      !this.#chance.once(3) && (depth < MAX_DEPTH || field.resolvedType === null)
    );
    const taken = new Set<protobuf.OneOf>();
    const entries = this.#shuffled(fields).flatMap((field): [string, unknown][] => {
      field.resolve();
      const oneof = field.partOf;
      if (oneof !== null && taken.has(oneof) && !this.#shouldCorrupt()) return [];
      if (oneof !== null) taken.add(oneof);
      return this.#spellings(field).map((name) => [name, this.#fieldOrNull(field, depth)]);
    });
    return Object.fromEntries(entries);
  }

  /** Returns one of the two spellings of a field name, or both when corrupting. */
  #spellings({ name, protoName }: protobuf.Field): string[] {
    if (name === protoName) return [name];
    if (this.#shouldCorrupt()) return this.#shuffled([name, protoName]);
    return [this.#chance.once(3) ? protoName : name];
  }

  #shuffled<T>(items: readonly T[]): T[] {
    return items.map((item) => ({ item, place: this.#chance.next() }))
      .sort((a, b) => a.place - b.place).map(({ item }) => item);
  }

  #fieldOrNull(field: protobuf.Field, depth: number): unknown {
    if (this.#chance.once(12)) return null;
    if (this.#shouldCorrupt()) return this.#chance.of(pools.ANYTHING);
    const keyType = field instanceof protobuf.MapField ? field.keyType : undefined;
    if (keyType !== undefined) return this.#map(field, keyType, depth);
    return field.repeated
      ? this.#chance.list(3, () => this.#part(field, depth))
      : this.#item(field, depth);
  }

  #map(field: protobuf.Field, keyType: string, depth: number): unknown {
    const key = () => keyType === "string" ? this.#chance.of(pools.TEXTS) : this.#numberKey();
    const keys = this.#chance.list(3, key);
    return Object.fromEntries(keys.map((key) => [key, this.#part(field, depth)]));
  }

  #numberKey(): string {
    const { right, wrong } = pools.NUMBER_KEYS;
    return this.#chance.of(this.#shouldCorrupt() ? wrong : right);
  }

  /** Returns a list item or a map value. */
  #part(field: protobuf.Field, depth: number): unknown {
    if (this.#chance.once(20)) return null;
    return this.#shouldCorrupt() ? this.#chance.of(pools.ANYTHING) : this.#item(field, depth);
  }

  #item({ resolvedType, type }: protobuf.Field, depth: number): unknown {
    if (resolvedType instanceof protobuf.Type) return this.#message(resolvedType, depth + 1);
    if (resolvedType !== null) {
      return this.#chance.of([...Object.keys(resolvedType.values), 0, 1, 2, 99, -1]);
    }
    return this.#scalar(type);
  }

  #scalar(type: string): unknown {
    if (type === "string") return this.#chance.of(pools.TEXTS);
    if (type === "bool") return this.#chance.once(2);
    if (type === "bytes") return this.#of(pools.BYTES);
    if (type === "double" || type === "float") return this.#of(pools.FLOATS);
    if (this.#chance.once(2)) return this.#chance.below(70000);
    return this.#of(type.endsWith("64") ? pools.INTEGERS_64 : pools.INTEGERS_32);
  }

  /**
   * Returns a value of a well-known type, or undefined if the type is written as an ordinary
   * message.
   */
  #wellKnown(name: string, depth: number): unknown {
    switch (name) {
      case "Duration":
        return this.#duration();
      case "Timestamp":
        return this.#of(pools.TIMES);
      case "Struct":
        return this.#struct(depth);
      case "ListValue":
        return this.#chance.list(3, () => this.#anyValue(depth + 1));
      case "Value":
        return this.#anyValue(depth);
      case "Any":
        return this.#of(pools.ANYS);
      default:
        return name.endsWith("Value")
          ? this.#scalar(name.replace("Value", "").toLowerCase())
          : undefined;
    }
  }

  #struct(depth: number): unknown {
    const keys = this.#chance.list(3, () => this.#chance.of(pools.TEXTS));
    return Object.fromEntries(keys.map((key) => [key, this.#anyValue(depth + 1)]));
  }

  #anyValue(depth: number): unknown {
    if (depth >= MAX_DEPTH || !this.#chance.once(3)) {
      return this.#chance.of<unknown>([...pools.TEXTS, ...pools.FLOATS.right, true, false, null]);
    }
    return this.#chance.once(2)
      ? this.#struct(depth)
      : this.#chance.list(3, () => this.#anyValue(depth + 1));
  }

  /** Returns a duration, usually assembled from random parts. */
  #duration(): string {
    if (this.#chance.once(3)) return this.#of(pools.DURATIONS);
    const part = () => {
      const digits = this.#chance.once(4) ? this.#of(pools.DIGITS) : this.#chance.below(1000);
      const fraction = this.#chance.once(3) ? `.${this.#of(pools.DIGITS)}` : "";
      return `${digits}${fraction}${this.#of(pools.UNITS)}`;
    };
    return `${this.#of(pools.SIGNS)}${part()}${this.#chance.list(2, part).join("")}`;
  }
}

function isWellKnown({ fullName }: protobuf.Type): boolean {
  return fullName.startsWith(".google.protobuf.");
}

/** Serializes a value as JSON. Unlike `JSON.stringify` it preserves -0, as YAML and Go do. */
export function jsonOf(value: unknown): string {
  if (Object.is(value, -0)) return "-0";
  if (Array.isArray(value)) return `[${value.map(jsonOf).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const entries = Object.entries(value).map(([key, part]) =>
    `${JSON.stringify(key)}:${jsonOf(part)}`
  );
  return `{${entries.join(",")}}`;
}
