/**
 * Detects ADS responses that the client cannot ACK or NACK.
 *
 * @module
 */
import { quote } from "../quote.ts";

/** Maximum length of a nonce or version, in characters. Both are stored and echoed back. */
const LONGEST_TOKEN = 4096;

/** Maximum number of responses per type that are unsettled or whose reply is not yet written. */
const MOST_PENDING = 100;

/** The outstanding responses of one type. */
export interface Unanswered {
  readonly typeUrl: string;
  /** The versions of unsettled responses, by nonce. */
  readonly pending: ReadonlyMap<string, string>;
  /** The number of ACKs and NACKs not yet written. */
  readonly due: number;
}

/** Returns the reason why a response cannot be acknowledged, or undefined if it can. */
export function unfit(
  { typeUrl, pending, due }: Unanswered,
  nonce: string,
  version: string,
): string | undefined {
  const what = `response for ${quote(typeUrl)}`;
  if (nonce === "") {
    return `${what} has no nonce and cannot be acknowledged`;
  }
  if (nonce.length > LONGEST_TOKEN) {
    return `${what} has a nonce of more than ${LONGEST_TOKEN} characters`;
  }
  if (version.length > LONGEST_TOKEN) {
    return `${what} has a version of more than ${LONGEST_TOKEN} characters`;
  }
  if (pending.has(nonce)) return `${what} reuses the nonce ${quote(nonce)} of a pending response`;
  if (pending.size + due >= MOST_PENDING) {
    return `server sent ${MOST_PENDING} responses for ${quote(typeUrl)} without waiting for an ACK`;
  }
  return undefined;
}
