/**
 * What codes one type of message.
 *
 * @module
 */
import { decode, type DecodeOptions, encode } from "./codec.ts";
import type { Any } from "./messages/common.ts";

/** A message to encode: any field, at any depth, may be left out or undefined. */
export type Partially<T> = { readonly [K in keyof T]?: PartialValue<T[K]> | undefined };

type PartialValue<V> = V extends Uint8Array | string | number | bigint | boolean ? V
  : V extends readonly (infer Item)[] ? readonly PartialValue<Item>[]
  : Partially<V>;

/** Encodes and decodes one type of message; both throw {@link WireError} as `lib/wire/codec.ts` says. */
export interface MessageCodec<T> {
  /** Full name of the message. */
  readonly typeName: string;
  /** `type.googleapis.com/` and the full name: what an Any with this message says. */
  readonly typeUrl: string;
  encode(message: Partially<T>): Uint8Array;
  decode(bytes: Uint8Array, options?: DecodeOptions): T;
  /** The message in an Any. */
  pack(message: Partially<T>): Any;
}

/** The codec of the message of this full name. */
export function codecOf<T>(typeName: string): MessageCodec<T> {
  const typeUrl = `type.googleapis.com/${typeName}`;
  return {
    typeName,
    typeUrl,
    encode: (message) => encode(typeName, message),
    decode: (bytes, options) => decode<T>(typeName, bytes, options),
    pack: (message) => ({
      typeUrl,
      // Many empty ones are constants of modules: their types need not be built at every start.
      value: Object.keys(message).length === 0 ? new Uint8Array() : encode(typeName, message),
    }),
  };
}
