/**
 * Messages as Istio reads them: mappings of their fields.
 *
 * @module
 */
import protobuf from "protobufjs/light.js";
import { nearest } from "../../base/nearest.ts";
import { WireError } from "../wire_error.ts";
import { isMapping } from "../../base/is_mapping.ts";
import type { Place, Reader } from "./problems.ts";
import { enumReader, keyReader, scalarReader } from "./scalars.ts";
import { wellKnownReader } from "./well_known.ts";

/** Types that messages are read as. */
export interface JsonTypes {
  /** The message of this full name. */
  messageType(typeName: string): protobuf.Type | undefined;
  /** What an Any holds of a message of this type. */
  pack(typeName: string, message: object): Uint8Array;
  /** What was meant by a name that no message has. */
  hint(typeName: string): string | undefined;
}

/** The readers of the messages that are known by name. */
export class MessageReaders {
  /** By full name; each made when first used, never changed. */
  readonly #readers = new Map<string, Reader>();

  constructor(private readonly types: JsonTypes) {}

  /** The reader of the message of this full name. Throws {@link WireError} where there is none. */
  readonly of = (typeName: string): Reader => {
    let reader = this.#readers.get(typeName);
    if (reader === undefined) {
      const type = this.types.messageType(typeName);
      if (type === undefined) throw new WireError(`no message type is named ${typeName}`);
      reader = wellKnownReader(typeName, this.types, this.of) ??
        new FieldsReader(type, this.of).read;
      this.#readers.set(typeName, reader);
    }
    return reader;
  };
}

/** Gives the reader of a message by its full name. */
export type ReaderOf = (typeName: string) => Reader;

/** How one field is read. */
interface FieldReader {
  /** As the codec calls it, in camelCase. */
  readonly name: string;
  /** As the .proto file calls it, in snake_case; Istio takes both. */
  readonly protoName: string;
  readonly read: Reader;
  /** Null is a value of it, not its absence. */
  readonly takesNull: boolean;
  readonly oneof: string | undefined;
  /** Of the members of a oneof that are there, Istio takes that with the highest. */
  readonly rank: number;
}

type Fields = Readonly<Record<string, unknown>>;

/** Reads one type of message. */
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

/** A field of a oneof, by the name that was written. */
interface Member {
  readonly key: string;
  readonly field: FieldReader;
}

/** Whether a member of a oneof is what Istio takes of it, as far as that was read; what it overrides is taken out again. */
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
    () => `only one of \`${loser.key}\` and \`${winner.key}\` may be set; Istio takes the latter`,
    () => `take out \`${loser.key}\``,
  );
  if (isLast) delete out[other.field.name];
  oneofs.set(oneof, winner);
  return isLast;
}

/** Whether a field is written in both ways, and this is the one that Istio does not look at. */
function isOutspelled({ name, protoName }: FieldReader, key: string, value: Fields): boolean {
  return key === protoName && name !== protoName && value[name] !== undefined;
}

function tellOfSpellings({ name }: FieldReader, key: string, place: Place): void {
  const message = () => `\`${key}\` and \`${name}\` are one field; Istio takes the latter`;
  place.conflict(key, message, () => `take out \`${key}\``);
}

/** Where a field that is none here belongs, or what it was meant to be. */
function unknownHint(key: string, type: protobuf.Type): string | undefined {
  const names = type.fieldsArray.map(({ name }) => name);
  const plain = protobuf.util.camelCase(key);
  const within = type.fieldsArray.filter(({ resolvedType }) =>
    resolvedType instanceof protobuf.Type && Object.hasOwn(resolvedType.fields, plain)
  );
  if (within.length === 1) return `it belongs into \`${within[0]!.name}\``;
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
  // Looked up at use: a type may contain itself.
  let reader: Reader | undefined;
  return (value, place) => place.nested(reader ??= readerOf(typeName), value);
}

function listReader(item: Reader): Reader {
  return (value, place) => {
    if (Array.isArray(value)) return value.map((one, index) => place.within(index, item, one));
    return place.mustBe("a list", value, () => "begin it with `- `");
  };
}

function mapReader(item: Reader, readKey: (key: string, place: Place) => unknown): Reader {
  return (value, place) => {
    if (!isMapping(value)) return place.mustBe("a mapping", value);
    const out: Record<string, unknown> = Object.create(null);
    for (const key of Object.keys(value)) {
      const name = String(readKey(key, place));
      // Of two texts that are one number (5 and " 5") Go takes either, by chance.
      if (name in out) place.refuse(`has the key ${name} twice, written in two ways`);
      out[name] = place.within(key, item, value[key]);
    }
    return out;
  };
}
