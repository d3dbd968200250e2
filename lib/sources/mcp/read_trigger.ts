/** Recognizes a source's trigger messages without decoding large pushes. */
import { isTrigger } from "../../model/kind.ts";
import type { PushHead } from "../../ingest/received.ts";
import { resourcesCodec } from "../../wire/messages.ts";

/** An upper bound on the size of a trigger, in bytes. */
const MAX_TRIGGER_BYTES = 256;

/** Returns the head of a trigger, or undefined for any other or malformed message. */
export function readTrigger(bytes: Uint8Array): PushHead | undefined {
  if (bytes.length > MAX_TRIGGER_BYTES) return undefined;
  try {
    const push = resourcesCodec.decode(bytes);
    if (!isTrigger(push.collection)) return undefined;
    const { collection: type, nonce, systemVersionInfo: version, incremental } = push;
    return { type, nonce, version, incremental };
  } catch {
    return undefined; // the error is reported when the message is processed
  }
}
