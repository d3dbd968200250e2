/**
 * Types shared by the listener, the connection acceptor and the TLS handshake.
 *
 * @module
 */
import type { Socket } from "node:net";
import type { LimitName } from "../../model/bounds.ts";
import type { Http2Filter, PeerIdentity } from "../http2/filter.ts";
import type { FrameLimits, Violation } from "../http2/frame_rules.ts";
import type { ConnectionLimiter } from "./connection_limiter.ts";

/** Where connections go. {@link PushServer} is one. */
export interface ConnectionTaker {
  /** Takes over a connection whose preface is complete. */
  inject(gate: Http2Filter): void;
}

/** Why a connection was turned away before it was anybody's; a label for metrics. */
export type RefusalReason =
  | "connections"
  | "address"
  | "unfinished"
  | "deadline"
  | "handshake"
  | "allow";

/** Told what happens. None of it may throw. */
export interface ListenerHooks {
  /**
   * A connection was turned away: a cap was reached, it did not get ready in time, or its handshake
   * failed, of which `detail` says why, and who it was.
   */
  refused?(reason: RefusalReason, address: string, detail?: string): void;
  /** A connection was ended since its peer broke the rules of HTTP/2. */
  violation?(violation: Violation, address: string): void;
  /** A peer reached this key of `limits`, in a way that neither `refused` nor `violation` tells of. */
  limited?(limit: LimitName, address: string): void;
  /** The port accepts nobody any more, as it is when the process has run out of files; it is opened anew until it does. */
  dead?(): void;
  /** The port accepts again. */
  revived?(): void;
}

/** A raw connection made secure: what to read and write instead, and who the peer proved to be. */
export interface Secured {
  readonly socket: Socket;
  readonly identity?: PeerIdentity;
}

/** How connections are accepted. Times in milliseconds. */
export interface ListenOptions {
  /** Only differences count. */
  readonly now: () => number;
  /** How long a client may take from connecting to the end of its preface. Default 5 s. */
  readonly prefaceDeadline?: number;
  /** Connections without a complete preface. Default 1,000. */
  readonly maxUnfinished?: number;
  /**
   * How many connections this port and others take together. Default: a room of its own, of 20,000, or
   * fewer where the process may not have as many files open and that can be found out.
   */
  readonly room?: ConnectionLimiter;
  /** Connections of one IP address. Default 10,000; Infinity: no cap. */
  readonly maxPerAddress?: number;
  readonly limits?: FrameLimits;
  /** Bytes a second that are read of one connection. Default: any number. */
  readonly inbound?: number;
  readonly hooks?: ListenerHooks;
  /** How often it is tried whether the port still accepts. Default 10 s; Infinity: never. */
  readonly watchEvery?: number;
  /** The address as configured; what its peers are known to have dialled. */
  readonly name?: string;
  /**
   * Turns a raw connection into a secured one. Absent: plaintext. Rejects where the handshake fails:
   * with a HandshakeError that knows the reason, or a ClientLeftError where nobody is to be refused.
   */
  readonly secure?: (socket: Socket) => Promise<Secured>;
}
