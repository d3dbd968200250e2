/**
 * Mutates any protobuf message by its descriptor. A field is cleared, or set to an invalid value or
 * to one seen in the same field elsewhere.
 *
 * @module
 */
import protobuf from "protobufjs/light.js";
import { decode } from "../../../lib/base/wire/codec.ts";
import { nameOf, root } from "../../base/wire/arbitrary.ts";
import { type Chance, mutated } from "./chance.ts";
import type { Struct } from "../../../lib/base/wire/messages.ts";
import { NUMBER_POOL, TEXT_POOL } from "./mutation_pools.ts";
import { StructMutator } from "./struct_mutation.ts";

type Fields = Record<string, unknown>;

/** A field of a message nested in an object. */
interface Slot {
  readonly holder: Fields;
  readonly field: protobuf.Field;
}

/** Mutates objects with values collected from the whole corpus. */
export class Mutator {
  /** The values seen, by field name. Lists contribute their items. */
  readonly #byField = new Map<string, unknown[]>();
  /** The messages seen, by type. */
  readonly #byType = new Map<protobuf.Type, Fields[]>();
  readonly #structs = new StructMutator();

  /** Collects the values in a decoded message of the given type. */
  learn(typeName: string, message: object): void {
    const type = root.lookupType(typeName);
    for (const { holder, field } of slotsOf(type, message as Fields)) {
      for (const value of valuesOf(field, holder[field.name])) {
        push(this.#byField, field.name, value);
        const { resolvedType } = field;
        if (resolvedType instanceof protobuf.Type) {
          push(this.#byType, resolvedType, value as Fields);
          if (isStruct(resolvedType)) this.#structs.learn(value as unknown as Struct);
        }
      }
    }
  }

  /** Returns a copy of the message with one to three changes. */
  mutate(chance: Chance, typeName: string, message: object): object {
    const copy = clone(message) as Fields;
    const type = root.lookupType(typeName);
    for (let times = chance.once(2) ? 1 : 1 + chance.below(3); times > 0; times--) {
      const slots = slotsOf(type, copy);
      const structs = slots.flatMap(({ holder, field }) =>
        isStruct(field.resolvedType) ? valuesOf(field, holder[field.name]) : []
      ) as Struct[];
      // A Struct has many more parts than the rest of the message, so a uniform choice would rarely
      // change anything else.
      if (structs.length > 0 && chance.once(2)) {
        this.#structs.mutate(chance, chance.of(structs));
      } else this.#change(chance, chance.of(chance.once(2) ? slots : slots.filter(isOutside)));
    }
    return copy;
  }

  #change(chance: Chance, { holder, field }: Slot): void {
    const { name } = field;
    const had = holder[name];
    if (field.map) holder[name] = this.#changedMap(chance, field, had as Fields);
    else if (field.repeated) holder[name] = this.#changedList(chance, field, had as unknown[]);
    else if (had !== undefined && isOptional(field) && chance.once(3)) delete holder[name];
    else {
      for (const other of field.partOf?.fieldsArray ?? []) delete holder[other.name];
      holder[name] = this.#value(chance, field, had);
    }
  }

  #changedList(chance: Chance, field: protobuf.Field, had: readonly unknown[]): unknown[] {
    const items = [...had];
    const at = chance.below(items.length + 1);
    switch (chance.below(items.length === 0 ? 1 : 5)) {
      case 0:
        items.splice(at, 0, this.#value(chance, field, undefined));
        break;
      case 1:
        items.splice(at, 1);
        break;
      case 2:
        items.splice(at, 0, clone(chance.of(had)));
        break;
      case 3:
        return [];
      default: {
        const which = chance.below(items.length);
        items[which] = this.#value(chance, field, items[which]);
      }
    }
    return items;
  }

  #changedMap(chance: Chance, field: protobuf.Field, had: Fields): Fields {
    const map: Fields = Object.assign(Object.create(null), had);
    const keys = Object.keys(map);
    if (keys.length > 0 && chance.once(3)) delete map[chance.of(keys)];
    else {
      const textual = field instanceof protobuf.MapField && field.keyType === "string";
      const fresh = textual
        ? mutated(chance, chance.of(TEXT_POOL))
        : String(Math.trunc(Math.abs(chance.of(NUMBER_POOL))));
      const key = keys.length > 0 && chance.once(2) ? chance.of(keys) : fresh;
      map[key] = this.#value(chance, field, map[key]);
    }
    return map;
  }

  /** Returns a value for the field, either seen in the corpus or generated. */
  #value(chance: Chance, field: protobuf.Field, had: unknown): unknown {
    const { resolvedType } = field;
    if (resolvedType instanceof protobuf.Type) {
      const seen = this.#byType.get(resolvedType) ?? [];
      if (seen.length === 0 || chance.once(6)) return emptyMessage(resolvedType);
      return clone(chance.of(seen));
    }
    if (resolvedType instanceof protobuf.Enum) {
      return chance.once(10) ? 99 : chance.of(Object.keys(resolvedType.values));
    }
    const seen = this.#byField.get(field.name)?.filter((one) => typeof one === typeof had) ?? [];
    if (field.type === "bool") return had !== true;
    if (field.type === "bytes") return new Uint8Array(chance.below(4));
    if (field.type === "string") {
      const text = seen.length > 0 && !chance.once(3)
        ? chance.of(seen as string[])
        : chance.of(TEXT_POOL);
      return mutated(chance, text);
    }
    return number(field.type, chance.of([...seen as number[], ...NUMBER_POOL]));
  }
}

function isStruct(type: protobuf.ReflectionObject | null): boolean {
  return type?.fullName === ".google.protobuf.Struct";
}

/** Whether the slot is outside any Struct. */
function isOutside({ field }: Slot): boolean {
  return !field.parent!.fullName.startsWith(".google.protobuf.");
}

function number(type: string, value: number | bigint): number | bigint {
  if (type === "double" || type === "float" || typeof value === "bigint") return value;
  const whole = Math.trunc(value);
  return /^(?:uint|fixed)/.test(type) ? Math.abs(whole) : whole;
}

/** Returns every field, set or not, of a message and its nested messages. */
function slotsOf(type: protobuf.Type, message: Fields): Slot[] {
  return type.fieldsArray.flatMap((field): Slot[] => {
    field.resolve();
    const slot = { holder: message, field };
    const { resolvedType } = field;
    if (!(resolvedType instanceof protobuf.Type)) return [slot];
    const within = valuesOf(field, message[field.name]);
    return [slot, ...within.flatMap((value) => slotsOf(resolvedType, value as Fields))];
  });
}

function valuesOf(field: protobuf.Field, value: unknown): unknown[] {
  if (value === undefined) return [];
  if (field.map) return Object.values(value as Fields);
  return field.repeated ? [...value as unknown[]] : [value];
}

function isOptional(field: protobuf.Field): boolean {
  return field.hasPresence || field.resolvedType instanceof protobuf.Type;
}

function emptyMessage(type: protobuf.Type): Fields {
  return clone(decode<Fields>(nameOf(type), new Uint8Array(0)));
}

/** Returns a mutable deep copy. Maps keep their null prototype. */
function clone<T>(value: T): T {
  if (Array.isArray(value)) return value.map(clone) as T;
  if (value instanceof Uint8Array || typeof value !== "object" || value === null) return value;
  const copy: Fields = Object.create(Object.getPrototypeOf(value));
  for (const [key, item] of Object.entries(value)) copy[key] = clone(item);
  return copy as T;
}

function push<K, V>(map: Map<K, V[]>, key: K, value: V): void {
  const list = map.get(key);
  if (list === undefined) map.set(key, [value]);
  else list.push(value);
}
