/** Reports an oversized push as a rejection that names the setting to change. */
import type { RejectedPush } from "../../ingest/source_registry.ts";

/** Matches the error message of grpc-js 1.14.7. */
const TOO_LARGE_ERROR = /larger than max \((\d+) vs\.? (\d+)\)/;

/**
 * Returns a rejected push if the stream failed because a message was too large. The message was not
 * read, so it is attributed to the `awaited` collection, if any.
 */
export function oversizedPush(
  failure: string | undefined,
  awaited: string | undefined,
): RejectedPush | undefined {
  const [, size, limit] = TOO_LARGE_ERROR.exec(failure ?? "") ?? [];
  if (size === undefined) return undefined;
  const message = `a push of ${size} bytes exceeds limits.message (${limit}); ` +
    "raise it on the receiver, or send fewer resources";
  const head = { type: awaited ?? "(unknown)", nonce: "", version: "", incremental: false };
  return { kind: "refused", head, findings: [], message };
}
