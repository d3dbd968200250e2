/** Extends protobufjs to validate fields before encoding and make them plain after decoding. */
import protobuf from "protobufjs/light.js";
import { type Converter, enumConverter, mismatch, scalarConverter } from "./scalars.ts";
import { WireError } from "./wire_error.ts";

interface FieldShape {
  /** In camelCase, as in the TypeScript interfaces. */
  readonly name: string;
  readonly converter: Converter;
  /** The value to use if the field was not sent. If undefined, the property is omitted. */
  readonly absent: unknown;
  /** Name of the oneof that contains the field. */
  readonly oneof: string | undefined;
}

type Fields = Record<string, unknown>;

// Empty values are shared because a hostile message may contain a million empty messages.
const NO_ENTRIES: Fields = Object.freeze(newMap());
const NO_ITEMS: readonly unknown[] = Object.freeze([]);
const NO_BYTES = new Uint8Array(0);

/** Converts the values of one message type. */
export class Shape implements Converter {
  readonly #byName: ReadonlyMap<string, FieldShape>;
  readonly #fields: readonly FieldShape[];

  private constructor(fields: readonly FieldShape[]) {
    this.#fields = fields;
    this.#byName = new Map(fields.map((field) => [field.name, field]));
  }

  /** Returns a function that lazily builds and caches shapes. Types may be mutually recursive. */
  static cache(): (type: protobuf.Type) => Shape {
    const shapes = new Map<protobuf.Type, Shape>();
    const shapeOf = (type: protobuf.Type): Shape => {
      let shape = shapes.get(type);
      if (shape === undefined) {
        shape = new Shape(type.fieldsArray.map((field) => fieldShape(field, shapeOf)));
        shapes.set(type, shape);
      }
      return shape;
    };
    return shapeOf;
  }

  /** Returns a validated copy for protobufjs to encode, with map keys sorted. */
  readonly toWire = (value: unknown): Fields => {
    if (value === null || typeof value !== "object" || Array.isArray(value)) {
      throw mismatch("an object", value);
    }
    const out: Fields = {};
    let oneofs: Map<string, string> | undefined;
    for (const name of Object.keys(value)) {
      const item = (value as Fields)[name];
      if (item === undefined) continue;
      const field = this.#byName.get(name);
      if (field === undefined) throw new WireError(`unknown field ${JSON.stringify(name)}`);
      if (field.oneof !== undefined) {
        oneofs ??= new Map();
        const other = oneofs.get(field.oneof);
        if (other !== undefined) throw new WireError(`only one of ${other} and ${name} may be set`);
        oneofs.set(field.oneof, name);
      }
      out[name] = convertAt(name, afterDot, field.converter.toWire, item);
    }
    return out;
  };

  /**
   * Converts a protobufjs message to a plain object. Scalars, lists and maps are always present;
   * nested messages and oneof members only if they were sent.
   */
  readonly fromWire = (message: unknown): Fields => {
    const read = message as Fields;
    const out: Fields = {};
    for (const { name, converter, absent } of this.#fields) {
      if (Object.hasOwn(read, name)) {
        const value = read[name];
        out[name] = converter.fromWire === undefined ? value : converter.fromWire(value);
      } else if (absent !== undefined) {
        out[name] = absent;
      }
    }
    return out;
  };
}

function fieldShape(
  field: protobuf.Field,
  shapeOf: (type: protobuf.Type) => Shape,
): FieldShape {
  field.resolve();
  const item = itemConverter(field, shapeOf);
  const common = { name: field.name, oneof: field.partOf?.name };
  if (field.map) {
    return { ...common, converter: mapConverter(item, keyCheck(field)), absent: NO_ENTRIES };
  }
  if (field.repeated) return { ...common, converter: listConverter(item), absent: NO_ITEMS };
  if (field.hasPresence || field.resolvedType instanceof protobuf.Type) {
    return { ...common, converter: item, absent: undefined };
  }
  const absent = field.resolvedType instanceof protobuf.Enum
    ? item.fromWire!(0)
    : field.type === "bytes"
    ? NO_BYTES
    : (protobuf.types.defaults as Record<string, unknown>)[field.type];
  return { ...common, converter: item, absent };
}

function itemConverter(
  field: protobuf.Field,
  shapeOf: (type: protobuf.Type) => Shape,
): Converter {
  const type = field.resolvedType;
  if (type instanceof protobuf.Enum) return enumConverter(type);
  if (type === null) return scalarConverter(field.type);
  // Resolve lazily because the type may be recursive.
  return {
    toWire: (value) => shapeOf(type).toWire(value),
    fromWire: (value) => shapeOf(type).fromWire(value),
  };
}

function listConverter(item: Converter): Converter {
  const { toWire, fromWire } = item;
  return {
    toWire: (value) => {
      if (!Array.isArray(value)) throw mismatch("a list", value);
      return value.map((v, index) => convertAt(index, inBrackets, toWire, v));
    },
    fromWire: (value) => {
      const items = value as unknown[];
      if (items.length === 0) return NO_ITEMS;
      return fromWire === undefined ? items : items.map(fromWire);
    },
  };
}

/** Throws if a string is not a valid key for the map. */
type KeyCheck = (key: string) => void;

const STRING_KEY: KeyCheck = (key) => {
  if (!key.isWellFormed()) throw mismatch("keys of well-formed Unicode", key);
};

const NUMBER_KEY: KeyCheck = (key) => {
  if (/^(?:0|[1-9][0-9]{0,9})$/.test(key) && Number(key) < 2 ** 32) return;
  throw mismatch(`keys that are integers from 0 to ${2 ** 32 - 1}`, key);
};

function keyCheck(field: protobuf.Field): KeyCheck {
  const keyType = field instanceof protobuf.MapField ? field.keyType : undefined;
  if (keyType === "string") return STRING_KEY;
  if (keyType === "uint32") return NUMBER_KEY;
  throw new WireError(`${field.fullName}: unsupported map key type ${keyType}`);
}

function mapConverter(item: Converter, checkKey: KeyCheck): Converter {
  const { toWire, fromWire } = item;
  return {
    toWire: (value) => {
      if (value === null || typeof value !== "object" || Array.isArray(value)) {
        throw mismatch("a map", value);
      }
      const out = newMap();
      for (const key of Object.keys(value).sort()) {
        checkKey(key);
        out[key] = convertAt(key, inBrackets, toWire, (value as Fields)[key]);
      }
      return out;
    },
    fromWire: (value) => {
      // Remove the prototype so that a key such as "constructor" is found only if the peer sent it.
      const map = Object.setPrototypeOf(value, null) as Fields;
      let empty = true;
      for (const key in map) {
        empty = false;
        if (fromWire === undefined) break;
        map[key] = fromWire(map[key]);
      }
      return empty ? NO_ENTRIES : map;
    },
  };
}

function newMap(): Fields {
  return Object.create(null);
}

/** Converts a nested value and prefixes any error with its path, which is only then formatted. */
function convertAt<K>(
  key: K,
  formatKey: (key: K) => string,
  convert: (value: unknown) => unknown,
  value: unknown,
): unknown {
  try {
    return convert(value);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const rest = /^[\[.]/.test(error.message) ? "" : ": ";
    throw new WireError(`${formatKey(key)}${rest}${error.message}`);
  }
}

function inBrackets(key: number | string): string {
  return `[${JSON.stringify(key)}]`;
}

function afterDot(name: string): string {
  return `.${name}`;
}
