/** Helpers for using grpc-js with raw bytes and plain objects instead of codecs and `Metadata`. */
import { Buffer } from "node:buffer";
import * as grpc from "@grpc/grpc-js";

/** Wraps bytes in the Buffer that grpc-js requires, without copying. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Defines a method with raw messages: bidirectional streaming if `streams` is set, else unary. */
export function rawMethod(
  path: string,
  streams: boolean,
): grpc.MethodDefinition<Uint8Array, Uint8Array> {
  const deserialize = (bytes: Uint8Array) => bytes;
  return {
    path,
    requestStream: streams,
    responseStream: streams,
    requestSerialize: asBuffer,
    requestDeserialize: deserialize,
    responseSerialize: asBuffer,
    responseDeserialize: deserialize,
  };
}

/** Converts metadata to a plain object. Binary values (keys ending in `-bin`) become base64. */
export function readMetadata(metadata: grpc.Metadata): Record<string, string[]> {
  const entries = Object.entries(metadata.toJSON());
  return Object.fromEntries(
    entries.map(([key, values]) => [
      key,
      values.map((value) => typeof value === "string" ? value : value.toString("base64")),
    ]),
  );
}

/**
 * Converts a plain object to metadata. Binary values (keys ending in `-bin`) are decoded from
 * base64. Throws if gRPC does not allow a key or value.
 */
export function writeMetadata(values: Readonly<Record<string, string>>): grpc.Metadata {
  const metadata = new grpc.Metadata();
  for (const [key, value] of Object.entries(values)) {
    metadata.set(key, key.endsWith("-bin") ? Buffer.from(value, "base64") : value);
  }
  return metadata;
}

/** Truncates a status message for a header and replaces unencodable lone surrogates. */
export function sanitizeStatusMessage(message: string): string {
  return message.slice(0, 1000).toWellFormed();
}
