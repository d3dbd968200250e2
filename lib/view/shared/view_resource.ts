/** Wraps xDS messages as versioned resources. */
import type { Resource } from "../../model/resource.ts";
import type { MessageCodec, Partially } from "../../wire/messages.ts";
import { fromSlab } from "../../wire/slabs.ts";
import { bytesResource } from "../../wire/bytes_resource.ts";

/** Encodes a message as a resource whose version is the hash of its bytes. */
export function viewResource<T>(
  codec: MessageCodec<T>,
  name: string,
  message: Partially<T>,
): Resource {
  return bytesResource(name, codec.encode(message, fromSlab));
}
