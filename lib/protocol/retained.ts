/**
 * Marks the NACK of a push that the sink keeps nevertheless. A replica sends it if its cluster
 * lacks part of the push. The source reports the rejection, but bases its next diff on that push.
 */
import type { Status } from "../wire/messages.ts";

const TYPE_URL = "type.googleapis.com/pinnace.PushRetained";

/** `google.rpc.Code.FAILED_PRECONDITION`. */
const FAILED_PRECONDITION = 9;

export function retainedNack(message: string): Status {
  const details = [{ typeUrl: TYPE_URL, value: new Uint8Array(0) }];
  return { code: FAILED_PRECONDITION, message, details };
}

export function isRetained({ details }: Status): boolean {
  return details?.some(({ typeUrl }) => typeUrl === TYPE_URL) ?? false;
}
