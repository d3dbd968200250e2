/** Messages of `google.protobuf` and `google.rpc` that the other messages use. */

/** A 64-bit integer: a number if it is a safe integer, and a bigint otherwise. */
export type Int64 = number | bigint;

/** A protobuf map field. Decoded maps have no prototype. */
export type StringMap<V = string> = Readonly<Record<string, V>>;

/** `google.protobuf.Any`. */
export interface Any {
  readonly typeUrl: string;
  readonly value: Uint8Array;
}

/** `google.protobuf.Timestamp`. */
export interface Timestamp {
  readonly seconds: Int64;
  readonly nanos: number;
}

/** `google.protobuf.Duration`. */
export interface Duration {
  readonly seconds: Int64;
  readonly nanos: number;
}

/** A wrapper type such as `google.protobuf.UInt32Value` or `google.protobuf.BoolValue`. */
export interface Wrapped<T> {
  readonly value: T;
}

/** A message that has no fields, or none that Pinnace sets. */
export type NoSettings = Readonly<Record<never, never>>;

/** `google.protobuf.Struct`. */
export interface Struct {
  readonly fields: StringMap<Value>;
}

/** `google.protobuf.Value`: at most one of these is set. */
export interface Value {
  readonly nullValue?: "NULL_VALUE" | number;
  readonly numberValue?: number;
  readonly stringValue?: string;
  readonly boolValue?: boolean;
  readonly structValue?: Struct;
  readonly listValue?: { readonly values: readonly Value[] };
}

/** `google.rpc.Status`. A request that has one as `errorDetail` is a NACK, whatever the code. */
export interface Status {
  /** A gRPC status code. */
  readonly code: number;
  readonly message: string;
  readonly details: readonly Any[];
}
