/** Converts the messages that protobufjs decodes to plain objects. */
import protobuf from "protobufjs/light.js";
import { type Converter as ScalarConverter, enumConverter, scalarConverter } from "./scalars.ts";

type Converter = Pick<ScalarConverter, "fromWire">;

interface FieldShape {
  /** In camelCase, as in the TypeScript interfaces. */
  readonly name: string;
  readonly converter: Converter;
  /** The value to use if the field was not sent. If undefined, the property is omitted. */
  readonly absent: unknown;
}

type Fields = Record<string, unknown>;

// Empty values are shared because a hostile message may contain a million empty messages.
const NO_ENTRIES: Fields = Object.freeze(Object.create(null));
const NO_ITEMS: readonly unknown[] = Object.freeze([]);
const NO_BYTES = new Uint8Array(0);

/** Converts the values of one message type. */
export class Shape implements Converter {
  readonly #fields: readonly FieldShape[];

  private constructor(fields: readonly FieldShape[]) {
    this.#fields = fields;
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
  const { name } = field;
  if (field.map) return { name, converter: mapConverter(item), absent: NO_ENTRIES };
  if (field.repeated) return { name, converter: listConverter(item), absent: NO_ITEMS };
  if (field.hasPresence || field.resolvedType instanceof protobuf.Type) {
    return { name, converter: item, absent: undefined };
  }
  const absent = field.resolvedType instanceof protobuf.Enum
    ? item.fromWire!(0)
    : field.type === "bytes"
    ? NO_BYTES
    : (protobuf.types.defaults as Record<string, unknown>)[field.type];
  return { name, converter: item, absent };
}

function itemConverter(
  field: protobuf.Field,
  shapeOf: (type: protobuf.Type) => Shape,
): Converter {
  const type = field.resolvedType;
  if (type instanceof protobuf.Enum) return enumConverter(type);
  if (type === null) return scalarConverter(field.type);
  // Resolve lazily because the type may be recursive.
  return { fromWire: (value) => shapeOf(type).fromWire(value) };
}

function listConverter({ fromWire }: Converter): Converter {
  return {
    fromWire: (value) => {
      const items = value as unknown[];
      if (items.length === 0) return NO_ITEMS;
      return fromWire === undefined ? items : items.map(fromWire);
    },
  };
}

function mapConverter({ fromWire }: Converter): Converter {
  return {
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
