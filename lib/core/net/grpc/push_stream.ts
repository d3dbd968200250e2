/**
 * The interface of a bidirectional stream of encoded messages, inbound or outbound. It hides gRPC
 * and HTTP/2 from services and dialers.
 */
import type { Grant } from "../../../base/model/access.ts";
import type { LimitName } from "../../../base/model/bounds.ts";
import type { Message } from "../../../base/wire/compose.ts";
import type { PeerIdentity } from "../http2/filter.ts";
import type { Traffic } from "../http2/traffic.ts";

/** gRPC status codes, by name. */
export const STATUS_CODES = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;

export type StatusName = keyof typeof STATUS_CODES;

/** The gRPC status that ends a stream. */
export interface EndStatus {
  readonly code: StatusName;
  /** A human-readable message for the peer. */
  readonly message: string;
  /** The key of `limits` that was exceeded, if that is the cause. */
  readonly limit?: LimitName;
}

/** The remote end of a stream. */
export interface Peer {
  /** IP address. */
  readonly address: string;
  readonly port: number;
  /** The names in the peer's verified certificate. Absent on plaintext connections. */
  readonly identity?: PeerIdentity;
  /** The peer's token identity and permissions. Absent if no rules apply, as when outbound. */
  readonly grant?: Grant;
  /** The configured `listen` address that the peer connected to. Absent on outbound streams. */
  readonly listener?: string;
}

/** The write progress of a stream. */
export interface WriteProgress {
  /** Total message bytes that the transport has accepted on this stream. */
  readonly taken: number;
  /** When a write last started or made progress, in milliseconds on the transport's clock. */
  readonly at: number;
}

/** An open bidirectional stream. */
export interface PushStream {
  /** The gRPC method, `/package.Service/Method`. */
  readonly path: string;
  readonly peer: Peer;
  /** The request metadata. Binary values are base64. */
  readonly metadata: Readonly<Record<string, readonly string[]>>;
  /** The response headers of an outbound stream, once they have arrived. */
  readonly responseHeaders?: PushStream["metadata"];
  /** Aborted when the stream ends for any reason. */
  readonly signal: AbortSignal;
  /** Why the stream ended. Undefined while it is open, or if the peer simply disconnected. */
  readonly failure: string | undefined;
  readonly progress: WriteProgress;
  /** Bytes that have moved on the network, for liveness timers. */
  readonly traffic: Traffic;
  /** Sets the handler for the peer's messages, which are buffered until then. Call it only once. */
  onRequest(callback: (bytes: Uint8Array) => void): void;
  /**
   * Writes one message and resolves when the transport has accepted all of it. Rejects with a
   * {@link StreamOverError} if the stream ends first. Only one write may be in progress. Calls
   * `taken` for each part that the transport accepts.
   */
  write(message: Message, taken?: (bytes: number) => void): Promise<void>;
  /** Sends the response headers before the first message. Does nothing on an outbound stream. */
  sendHeaders?(headers: Readonly<Record<string, string>>): void;
  /**
   * Sends the first byte of the first message ahead of the rest, which makes that message
   * uncompressed. Call it at most once, before any write. Does nothing on an outbound stream.
   */
  beginMessage?(): void;
  /** Finishes sending and keeps receiving. Call it between writes. Does nothing if inbound. */
  halfClose?(): void;
  /** Marks the last message as solicited, so that it does not count against `limits.requests`. */
  solicited?(): void;
  /** Ends the stream after the current write. The default status is OK. */
  end(status?: EndStatus): void;
  /** Aborts the stream and any write in progress. Used when the peer has stopped reading. */
  cut(reason: string): void;
}

/** A write failed because the stream has ended. */
export class StreamOverError extends Error {
  override readonly name = "StreamOverError";
}

/** Whether a stream failure means that a message exceeded the size limit, compressed or not. */
export function isTooLarge(failure: string | undefined): boolean {
  return /^Received message .*larger than/.test(failure ?? "");
}
