/** Helpers for the auxiliary gRPC services, such as health and reflection. */
import type { MessageCodec } from "../../../base/wire/messages.ts";
import { WireError } from "../../../base/wire/wire_error.ts";
import type { EndStatus } from "./push_stream.ts";
import type { PushServer } from "./server.ts";

/** Maximum number of fields in a request. These services receive only a few names. */
const MAX_FIELDS = 10_000;

/** A decoded request, or the status to reject it with. */
export type ReadRequest<T> = { readonly read: T } | { readonly refused: EndStatus };

/** Decodes a request. Malformed input yields an INVALID_ARGUMENT status. */
export function readRequest<T>(bytes: Uint8Array, codec: MessageCodec<T>): ReadRequest<T> {
  try {
    return { read: codec.decode(bytes, { limits: { fields: MAX_FIELDS } }) };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `invalid request: ${error.message}`;
    return { refused: { code: "INVALID_ARGUMENT", message } };
  }
}

/** Returns the sorted, fully qualified names of a server's services. */
export function serviceNames(server: PushServer): readonly string[] {
  return [...new Set(server.paths.map((path) => path.slice(1, path.lastIndexOf("/"))))];
}
