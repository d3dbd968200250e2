/** Parses a mapping as a protobuf message, following Istio's rules. */
import protobuf from "protobufjs/light.js";
import { didYouMean } from "../../model/describe.ts";
import { WireError } from "../wire_error.ts";
import { isMapping } from "../../util/is_mapping.ts";
import type { ParseContext, Reader } from "./problems.ts";
import { enumReader, keyReader, scalarReader } from "./scalars.ts";
import { type JsonTypes, type ReaderOf, wellKnownReader } from "./well_known.ts";
import { nearest } from "../../util/nearest.ts";

/** Creates and caches a reader for each message type. */
export class MessageReaders {
  /** Keyed by full name. Readers are created on first use and never change. */
  readonly #readers = new Map<string, Reader>();

  constructor(private readonly types: JsonTypes) {}

  /** Returns the reader for a full message name. Throws {@link WireError} if it is unknown. */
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

  readonly read: Reader = (value, context) => {
    if (value === null) return {};
    if (!isMapping(value)) {
      return context.mustBe("a mapping", value, () => `valid fields: ${this.#names().join(", ")}`);
    }
    const out: Record<string, unknown> = {};
    let oneofs: Map<string, OneofMember> | undefined;
    for (const key of Object.keys(value)) {
      const part = value[key];
      const field = this.#byKey.get(key);
      if (field === undefined) this.#unknown(key, context);
      else if (isShadowedSpelling(field, key, value)) reportDuplicateSpelling(field, key, context);
      else if (part !== undefined && (part !== null || field.takesNull)) {
        const item = context.within(key, field.read, part);
        if (field.oneof !== undefined) {
          oneofs ??= new Map();
          if (!resolveOneof({ key, field }, oneofs, out, context)) continue;
        }
        out[field.name] = item;
      }
    }
    return out;
  };

  #names(): string[] {
    return this.type.fieldsArray.map(({ name }) => name);
  }

  #unknown(key: string, context: ParseContext): void {
    const message = () => `${this.type.name} has no field \`${key}\``;
    const quotes = () => nearest(key, this.#names()) === undefined ? { strayKey: key } : undefined;
    context.unknownField(key, message, () => unknownHint(key, this.type), quotes);
  }
}

/** A oneof member and the key that it was written with. */
interface OneofMember {
  readonly key: string;
  readonly field: FieldReader;
}

/**
 * Returns whether `member` overrides the members of its oneof read so far. Reports the conflict,
 * and removes an overridden member from `out`.
 */
function resolveOneof(
  member: OneofMember,
  oneofs: Map<string, OneofMember>,
  out: Record<string, unknown>,
  context: ParseContext,
): boolean {
  const oneof = member.field.oneof!;
  const other = oneofs.get(oneof);
  if (other === undefined) {
    oneofs.set(oneof, member);
    return true;
  }
  const isLast = member.field.rank > other.field.rank;
  const [winner, loser] = isLast ? [member, other] : [other, member];
  context.conflict(
    loser.key,
    () => `only one of \`${loser.key}\` and \`${winner.key}\` may be set; Istio uses the latter`,
    () => `remove \`${loser.key}\``,
  );
  if (isLast) delete out[other.field.name];
  oneofs.set(oneof, winner);
  return isLast;
}

/** Whether Istio ignores `key` as the snake_case spelling of a field also set in camelCase. */
function isShadowedSpelling({ name, protoName }: FieldReader, key: string, value: Fields): boolean {
  return key === protoName && name !== protoName && value[name] !== undefined;
}

function reportDuplicateSpelling({ name }: FieldReader, key: string, context: ParseContext): void {
  const message = () => `\`${key}\` and \`${name}\` are the same field; Istio uses the latter`;
  context.conflict(key, message, () => `remove \`${key}\``);
}

/** Suggests the nested message that an unknown field belongs in, or a similar field name. */
function unknownHint(key: string, type: protobuf.Type): string {
  const names = type.fieldsArray.map(({ name }) => name);
  const plain = protobuf.util.camelCase(key);
  const moveTo = (places: readonly NestedMessage[]): string | undefined => {
    const homes = places.filter((place) => Object.hasOwn(place.type.fields, plain));
    return homes.length === 1 ? `move it under \`${homes[0]!.path.join(".")}\`` : undefined;
  };
  const children = messagesIn({ path: [], type });
  return moveTo(children) ?? didYouMean(key, names) ?? moveTo(children.flatMap(messagesIn)) ??
    (names.length === 0 ? "remove it" : `valid fields: ${names.join(", ")}`);
}

/** A message type, and the fields that lead to it. */
interface NestedMessage {
  readonly path: readonly string[];
  readonly type: protobuf.Type;
}

/** Leaves out Google's types, such as durations, because JSON does not name their fields. */
function messagesIn({ path, type }: NestedMessage): NestedMessage[] {
  return type.fieldsArray.flatMap((field) => {
    const { name, resolvedType } = field.resolve() as protobuf.Field;
    const hasFields = resolvedType instanceof protobuf.Type &&
      !resolvedType.fullName.startsWith(".google.protobuf.");
    return hasFields ? [{ path: [...path, name], type: resolvedType }] : [];
  });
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
  return (value, context) => context.nested(reader ??= readerOf(typeName), value);
}

function listReader(item: Reader): Reader {
  return (value, context) => {
    if (Array.isArray(value)) return value.map((one, index) => context.within(index, item, one));
    return context.mustBe("a list", value, () => "start each item with `- `");
  };
}

function mapReader(item: Reader, readKey: (key: string, context: ParseContext) => unknown): Reader {
  return (value, context) => {
    if (!isMapping(value)) return context.mustBe("a mapping", value);
    const out: Record<string, unknown> = Object.create(null);
    for (const key of Object.keys(value)) {
      const name = String(readKey(key, context));
      // If two keys parse to the same number (5 and " 5"), Go picks one at random.
      if (name in out) context.reject(`has the key ${name} twice, with different spellings`);
      out[name] = context.within(key, item, value[key]);
    }
    return out;
  };
}
