/** Typed codecs for individual message types. */
import { type Allocate, decode, type DecodeOptions, encode } from "./codec.ts";
import type { Any } from "../../../proto/google_messages.ts";

/** A message to encode. Any field at any depth may be omitted or undefined. */
export type Partially<T> = { readonly [K in keyof T]?: PartialValue<T[K]> | undefined };

type PartialValue<V> = V extends Uint8Array | string | number | bigint | boolean ? V
  : V extends readonly (infer Item)[] ? readonly PartialValue<Item>[]
  : Partially<V>;

/** Encodes and decodes one message type. Both throw {@link WireError} (see `lib/base/wire/codec.ts`). */
export interface MessageCodec<T> {
  /** The full message name. */
  readonly typeName: string;
  /** The Any type URL: `type.googleapis.com/` followed by the full name. */
  readonly typeUrl: string;
  encode(message: Partially<T>, allocate?: Allocate): Uint8Array;
  decode(bytes: Uint8Array, options?: DecodeOptions): T;
  /** Encodes the message and wraps it in an Any. */
  pack(message: Partially<T>, allocate?: Allocate): Any;
}

export function codecOf<T>(typeName: string): MessageCodec<T> {
  const typeUrl = `type.googleapis.com/${typeName}`;
  return {
    typeName,
    typeUrl,
    encode: (message, allocate) => encode(typeName, message, allocate),
    decode: (bytes, options) => decode<T>(typeName, bytes, options),
    pack: (message, allocate) => ({
      typeUrl,
      // Many empty messages are module constants. Avoid building their types at startup.
      value: Object.keys(message).length === 0
        ? new Uint8Array()
        : encode(typeName, message, allocate),
    }),
  };
}
