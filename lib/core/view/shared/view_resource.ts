/** Wraps xDS messages as versioned resources. */
import type { Resource } from "../../../base/model/resource.ts";
import type { MessageCodec, Partially } from "../../../base/wire/messages.ts";
import { fromSlab } from "../../../base/wire/slabs.ts";
import { bytesResource } from "../../../base/wire/bytes_resource.ts";

/** Encodes a message as a resource whose version is the hash of its bytes. */
export function viewResource<T>(
  codec: MessageCodec<T>,
  name: string,
  message: Partially<T>,
): Resource {
  return bytesResource(name, codec.encode(message, fromSlab));
}
