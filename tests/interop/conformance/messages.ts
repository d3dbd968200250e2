/**
 * Encodes and decodes the messages of the gRPC conformance suite.
 *
 * @module
 */
import protobuf from "protobufjs";

/** `google.protobuf.Any`. */
export interface Any {
  readonly typeUrl: string;
  readonly value: Uint8Array;
}

/** A header or trailer. Values of `-bin` names are base64. */
export interface Header {
  readonly name: string;
  readonly value: readonly string[];
}

/** The error that a request asks for. */
export interface RpcError {
  readonly code: number;
  readonly message?: string;
  readonly details?: readonly Any[];
}

/** The response requested from a method that responds once. */
export interface UnaryDefinition {
  readonly responseHeaders?: readonly Header[];
  readonly responseTrailers?: readonly Header[];
  readonly responseDelayMs?: number;
  readonly responseData?: Uint8Array;
  readonly error?: RpcError;
}

/** The responses requested from a server-streaming method. */
export interface StreamDefinition extends Omit<UnaryDefinition, "responseData"> {
  readonly responseData?: readonly Uint8Array[];
}

export interface UnaryRequest {
  readonly responseDefinition?: UnaryDefinition;
}

export interface StreamRequest {
  readonly responseDefinition?: StreamDefinition;
  readonly fullDuplex?: boolean;
}

/** The request details that the server echoes. */
export interface RequestInfo {
  readonly requestHeaders?: readonly Header[];
  readonly timeoutMs?: number;
  readonly requests: readonly Any[];
}

/** The suite's startup message to the server under test. */
export interface ServerCompatRequest {
  readonly useTls?: boolean;
  readonly messageReceiveLimit?: number;
}

const PACKAGE = "connectrpc.conformance.v1";

const root = protobuf.parse(
  await Deno.readTextFile(new URL("conformance.proto", import.meta.url)),
).root;

/** Decodes a message of the suite. Unset fields are omitted. */
export function decode<T>(type: string, bytes: Uint8Array): T {
  const message = root.lookupType(`${PACKAGE}.${type}`);
  return message.toObject(message.decode(bytes), { longs: Number }) as T;
}

export function encode(type: string, value: object): Uint8Array {
  const message = root.lookupType(`${PACKAGE}.${type}`);
  return message.encode(message.fromObject(value)).finish();
}

/** Wraps the bytes of a request in an Any. */
export function requestAny(type: string, bytes: Uint8Array): Any {
  return { typeUrl: `type.googleapis.com/${PACKAGE}.${type}`, value: bytes };
}

/** Encodes a response with `data` and, if given, the echoed request details. */
export function encodeResponse(
  data: Uint8Array | undefined,
  info: RequestInfo | undefined,
): Uint8Array {
  return encode("Response", {
    payload: {
      ...(data === undefined ? {} : { data }),
      ...(info === undefined ? {} : { requestInfo: info }),
    },
  });
}

/** Returns the error's details with the request details appended. */
export function detailsWith(error: RpcError, info: RequestInfo): readonly Any[] {
  return [...error.details ?? [], {
    typeUrl: `type.googleapis.com/${PACKAGE}.ConformancePayload.RequestInfo`,
    value: encode("RequestInfo", info),
  }];
}
