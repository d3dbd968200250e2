/** Detects ADS responses that the client cannot ACK or NACK. */
import { quote } from "../quote.ts";

/** Maximum length of a nonce or version, in characters. Both are stored and echoed back. */
const MAX_TOKEN_LENGTH = 4096;

/** Maximum number of responses per type that are unsettled or whose reply is not yet written. */
const MAX_PENDING = 100;

/** The outstanding responses of one type. */
export interface OutstandingResponses {
  readonly typeUrl: string;
  /** The versions of unsettled responses, by nonce. */
  readonly pending: ReadonlyMap<string, string>;
  /** The number of ACKs and NACKs not yet written. */
  readonly due: number;
}

/** Returns the reason why a response cannot be acknowledged, or undefined if it can. */
export function checkResponse(
  { typeUrl, pending, due }: OutstandingResponses,
  nonce: string,
  version: string,
): string | undefined {
  const subject = `response for ${quote(typeUrl)}`;
  if (nonce === "") {
    return `${subject} has no nonce and cannot be acknowledged`;
  }
  if (nonce.length > MAX_TOKEN_LENGTH) {
    return `${subject} has a nonce of more than ${MAX_TOKEN_LENGTH} characters`;
  }
  if (version.length > MAX_TOKEN_LENGTH) {
    return `${subject} has a version of more than ${MAX_TOKEN_LENGTH} characters`;
  }
  if (pending.has(nonce)) {
    return `${subject} reuses the nonce ${quote(nonce)} of a pending response`;
  }
  if (pending.size + due >= MAX_PENDING) {
    return `server sent ${MAX_PENDING} responses for ${quote(typeUrl)} without waiting for an ACK`;
  }
  return undefined;
}
