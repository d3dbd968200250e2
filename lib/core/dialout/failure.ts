/** Adds the likely cause and the remedy to the error with which a sink's stream ended. */
import { explainTooLarge } from "../net/grpc/too_large.ts";
import { phrasePattern, REFUSAL_PHRASES } from "../../base/model/wire_phrases.ts";
import { drainReasonStart } from "../net/dial/dial_failure.ts";

/** Describes a stream that the other side ended. */
export interface SinkEnd {
  /** Absent if the stream ended with status OK. */
  readonly failure: string | undefined;
  /** Whether the sink had sent a message. */
  readonly answered: boolean;
  /** Whether a push was unanswered. */
  readonly pushing: boolean;
  /** Total size of all pushes on the stream, in bytes. */
  readonly bytesSent: number;
}

/** The default `client_max_body_size` of nginx in bytes, which applies to the whole stream. */
const PROXY_BODY_LIMIT = 1_048_576;

/** Returns the error for the log and the status. */
export function explainSinkEnd(end: SinkEnd): string {
  const { failure = "the sink ended the stream", answered, pushing, bytesSent } = end;
  if (!answered && failure.startsWith("UNIMPLEMENTED")) {
    return "the port does not serve ResourceSink; it may be an xDS port (istiod, or `listen` of a " +
      `Pinnace). Use the \`receive\` address of a receiver (${failure})`;
  }
  const tooLarge = explainTooLarge(failure);
  if (tooLarge !== undefined) return tooLarge;
  if (pushing && bytesSent >= PROXY_BODY_LIMIT && /RST_STREAM|status code 413/.test(failure)) {
    return `${failure}; a push was in progress, so a proxy may limit the request ` +
      "body (nginx: set client_max_body_size 0)";
  }
  return failure;
}

const { yourCertificate, uncheckable, clientCertificate } = REFUSAL_PHRASES;
const REFUSAL = phrasePattern`${drainReasonStart(12)}: (${yourCertificate} .*)\)$`;
/** A receiver that cannot read its records refuses all sites, and can renew none. */
const CERTIFICATE_FAULT = phrasePattern`${yourCertificate} (?!${uncheckable})|${clientCertificate}`;

/** Rewords the GOAWAY with which a receiver refuses a certificate, which reads like a shutdown. */
export function explainRefusal(failure: string): string {
  const refusal = REFUSAL.exec(failure)?.[1];
  return refusal === undefined ? failure : `the receiver refused this edge: ${refusal}`;
}

/** Whether the error of a stream or a tunnel says, or suggests, that its certificate was refused. */
export function blamesCertificate(failure: string): boolean {
  return CERTIFICATE_FAULT.test(failure);
}
