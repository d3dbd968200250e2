/**
 * Parses a mapping as a protobuf message, following Istio's rules.
 *
 * @module
 */
import protobuf from "protobufjs/light.js";
import { nearest } from "../../base/nearest.ts";
import { WireError } from "../wire_error.ts";
import { isMapping } from "../../base/is_mapping.ts";
import type { Place, Reader } from "./problems.ts";
import { enumReader, keyReader, scalarReader } from "./scalars.ts";
import type { JsonTypes, ReaderOf } from "./type_lookup.ts";
import { wellKnownReader } from "./well_known.ts";

/** Creates and caches a reader for each message type. */
export class MessageReaders {
  /** Keyed by full name. Readers are created on first use and never change. */
  readonly #readers = new Map<string, Reader>();

  constructor(private readonly types: JsonTypes) {}

  /**
   * Returns the reader for a full message name. Throws {@link WireError} if the type is unknown.
   */
  readonly of = (typeName: string): Reader => {
    let reader = this.#readers.get(typeName);
    if (reader === undefined) {
      const type = this.types.messageType(typeName);
      if (type === undefined) throw new WireError(`unknown message type ${typeName}`);
      reader = wellKnownReader(typeName, this.types, this.of) ??
        new FieldsReader(type, this.of).read;
      this.#readers.set(typeName, reader);
    }
    return reader;
  };
}

interface FieldReader {
  /** The camelCase name that the codec uses. */
  readonly name: string;
  /** The snake_case name in the .proto file. Istio accepts both spellings. */
  readonly protoName: string;
  readonly read: Reader;
  /** Whether null is a value for this field instead of meaning unset. */
  readonly takesNull: boolean;
  readonly oneof: string | undefined;
  /** If several members of a oneof are set, Istio uses the one with the highest rank. */
  readonly rank: number;
}

type Fields = Readonly<Record<string, unknown>>;

/** Reads the fields of one message type. */
class FieldsReader {
  readonly #byKey = new Map<string, FieldReader>();

  constructor(private readonly type: protobuf.Type, readerOf: ReaderOf) {
    type.fieldsArray.forEach((field, rank) => {
      const reader = fieldReader(field, rank, readerOf);
      this.#byKey.set(reader.name, reader).set(reader.protoName, reader);
    });
  }

  readonly read: Reader = (value, place) => {
    if (value === null) return {};
    if (!isMapping(value)) {
      return place.mustBe("a mapping", value, () => `its fields are ${this.#names().join(", ")}`);
    }
    const out: Record<string, unknown> = {};
    let oneofs: Map<string, Member> | undefined;
    for (const key of Object.keys(value)) {
      const part = value[key];
      const field = this.#byKey.get(key);
      if (field === undefined) this.#unknown(key, place);
      else if (isOutspelled(field, key, value)) tellOfSpellings(field, key, place);
      else if (part !== undefined && (part !== null || field.takesNull)) {
        const item = place.within(key, field.read, part);
        if (field.oneof !== undefined) {
          oneofs ??= new Map();
          if (!wins({ key, field }, oneofs, out, place)) continue;
        }
        out[field.name] = item;
      }
    }
    return out;
  };

  #names(): string[] {
    return this.type.fieldsArray.map(({ name }) => name);
  }

  #unknown(key: string, place: Place): void {
    const message = () => `${this.type.name} has no field \`${key}\``;
    place.unknownField(key, message, () => unknownHint(key, this.type));
  }
}

/** A oneof member and the key that it was written with. */
interface Member {
  readonly key: string;
  readonly field: FieldReader;
}

/**
 * Returns whether `member` overrides the members of its oneof read so far. Reports the conflict,
 * and removes an overridden member from `out`.
 */
function wins(
  member: Member,
  oneofs: Map<string, Member>,
  out: Record<string, unknown>,
  place: Place,
): boolean {
  const oneof = member.field.oneof!;
  const other = oneofs.get(oneof);
  if (other === undefined) {
    oneofs.set(oneof, member);
    return true;
  }
  const isLast = member.field.rank > other.field.rank;
  const [winner, loser] = isLast ? [member, other] : [other, member];
  place.conflict(
    loser.key,
    () => `only one of \`${loser.key}\` and \`${winner.key}\` may be set; Istio uses the latter`,
    () => `remove \`${loser.key}\``,
  );
  if (isLast) delete out[other.field.name];
  oneofs.set(oneof, winner);
  return isLast;
}

/**
 * Whether `key` is the snake_case spelling of a field also set in camelCase, so Istio ignores it.
 */
function isOutspelled({ name, protoName }: FieldReader, key: string, value: Fields): boolean {
  return key === protoName && name !== protoName && value[name] !== undefined;
}

function tellOfSpellings({ name }: FieldReader, key: string, place: Place): void {
  const message = () => `\`${key}\` and \`${name}\` are the same field; Istio uses the latter`;
  place.conflict(key, message, () => `remove \`${key}\``);
}

/** Suggests the nested message that an unknown field belongs in, or a similar field name. */
function unknownHint(key: string, type: protobuf.Type): string | undefined {
  const names = type.fieldsArray.map(({ name }) => name);
  const plain = protobuf.util.camelCase(key);
  const within = type.fieldsArray.filter(({ resolvedType }) =>
    resolvedType instanceof protobuf.Type && Object.hasOwn(resolvedType.fields, plain)
  );
  if (within.length === 1) return `move it under \`${within[0]!.name}\``;
  const meant = nearest(key, names);
  return meant === undefined ? undefined : `did you mean ${meant}?`;
}

function fieldReader(field: protobuf.Field, rank: number, readerOf: ReaderOf): FieldReader {
  field.resolve();
  const { name, protoName, resolvedType } = field;
  const item = itemReader(field, readerOf);
  const read = field instanceof protobuf.MapField
    ? mapReader(item, keyReader(field.keyType))
    : field.repeated
    ? listReader(item)
    : item;
  const takesNull = read === item && resolvedType?.fullName === ".google.protobuf.Value";
  return { name, protoName, read, takesNull, oneof: field.partOf?.name, rank };
}

function itemReader({ resolvedType, type }: protobuf.Field, readerOf: ReaderOf): Reader {
  if (resolvedType === null) return scalarReader(type);
  if (resolvedType instanceof protobuf.Enum) return enumReader(resolvedType);
  const typeName = resolvedType.fullName.slice(1);
  // Resolve lazily because the type may be recursive.
  let reader: Reader | undefined;
  return (value, place) => place.nested(reader ??= readerOf(typeName), value);
}

function listReader(item: Reader): Reader {
  return (value, place) => {
    if (Array.isArray(value)) return value.map((one, index) => place.within(index, item, one));
    return place.mustBe("a list", value, () => "start each item with `- `");
  };
}

function mapReader(item: Reader, readKey: (key: string, place: Place) => unknown): Reader {
  return (value, place) => {
    if (!isMapping(value)) return place.mustBe("a mapping", value);
    const out: Record<string, unknown> = Object.create(null);
    for (const key of Object.keys(value)) {
      const name = String(readKey(key, place));
      // If two keys parse to the same number (5 and " 5"), Go picks one at random.
      if (name in out) place.refuse(`has the key ${name} twice, with different spellings`);
      out[name] = place.within(key, item, value[key]);
    }
    return out;
  };
}
