/** Writes a message with gRPC's message compression, if that makes it shorter. */
import type { Message } from "../../../base/wire/compose.ts";
import type { WireMessage } from "./pieces.ts";

/** The header that names the compression of a stream's messages. Each message may opt out. */
export const ENCODING_HEADER = "grpc-encoding";

/** A shorter message fits into one packet anyway. Bytes. */
export const MIN_COMPRESSED_SIZE = 1024;

/** Like `Wire.write`, for a message that needs no further change. */
type PlainWrite = (message: WireMessage, taken: (bytes: number) => void) => void;

/**
 * Compresses a message and passes it to `write`. `taken` is told the uncompressed size in total,
 * because callers account for that. `failed` is called if the message cannot be written.
 */
export function writeCompressed(
  message: Message,
  write: PlainWrite,
  taken: (bytes: number) => void,
  failed: () => void,
): void {
  if (message.length < MIN_COMPRESSED_SIZE) return write(message, taken);
  import("./gzip.ts").then(({ gzip }) => gzip(message)).then((short) => {
    let saved = message.length - short.length;
    if (saved <= 0) return write(message, taken);
    write({ ...short, compressed: true }, (bytes) => {
      const total = bytes + saved;
      saved = 0;
      taken(total);
    });
  }).catch(failed);
}
