/** Types shared by the listener, the connection acceptor and the TLS handshake. */
import type { Socket } from "node:net";
import type { LimitName } from "../../../base/model/bounds.ts";
import type { Http2Filter, PeerIdentity } from "../http2/filter.ts";
import type { FrameLimits, Violation } from "../http2/frame_rules.ts";
import type { ClientScheduler } from "./client_scheduler.ts";
import type { ConnectionLimiter } from "./connection_limiter.ts";

/** Receives established connections. Implemented by {@link PushServer}. */
export interface ConnectionHandler {
  /** Takes over a connection whose preface is complete. */
  inject(filter: Http2Filter): void;
}

/** The ALPN name of a tunnel's connection. */
export const TUNNEL_PROTOCOL = "pinnace-tunnel/1";

export interface TunnelPeer {
  readonly address: string;
  /** Absent if the port does not require a certificate, and the peer has none. */
  readonly identity?: PeerIdentity;
}

/** Receives the tunnels of a TLS port. The port goes on counting and reverifying them. */
export interface PortTunnels {
  /** Must not throw. */
  accept(socket: Socket, peer: TunnelPeer): void;
}

/** Why a connection was refused before it reached a server. Used as a metric label. */
export type RefusalReason =
  | "connections"
  | "address"
  | "unfinished"
  | "deadline"
  | "handshake"
  | "allow";

/** The callbacks must not throw. */
export interface ListenerHooks {
  /**
   * Called when a connection is refused because of a limit, a timeout or a failed handshake. For a
   * failed handshake, `detail` gives the cause and the client's identity.
   */
  refused?(reason: RefusalReason, address: string, detail?: string): void;
  /** Called when a connection is closed for an HTTP/2 violation. */
  violation?(violation: Violation, address: string): void;
  /** Called when a peer hits a key of `limits` that neither `refused` nor `violation` reports. */
  limited?(limit: LimitName, address: string): void;
  /**
   * Called when the port stops accepting, as it does when the process runs out of file descriptors.
   * The port is reopened until it accepts again.
   */
  dead?(): void;
  /** Called when the port accepts connections again. */
  revived?(): void;
}

/** The result of a TLS handshake: the socket to use from then on, and the peer's identity. */
export interface SecuredSocket {
  readonly socket: Socket;
  readonly identity?: PeerIdentity;
}

/** Times are in milliseconds. */
export interface ListenOptions {
  /** Monotonic clock. */
  readonly now: () => number;
  /** Time allowed from connecting to the end of the client's preface. Default: 5 s. */
  readonly prefaceDeadline?: number;
  /** Maximum connections without a complete preface. Default: 1,000. */
  readonly maxUnfinished?: number;
  /**
   * The connection limit shared with other ports. Default: a separate limit of 20,000, or less if
   * the process's open file limit is lower.
   */
  readonly limiter?: ConnectionLimiter;
  /** Shares the thread among the clients of all ports. Default: input is processed on arrival. */
  readonly scheduler?: ClientScheduler | undefined;
  /** Maximum connections per IP address, or Infinity for no limit. Default: 10,000. */
  readonly maxPerAddress?: number;
  readonly limits?: FrameLimits;
  /** Maximum bytes per second read from one connection. Default: unlimited. */
  readonly inbound?: number;
  readonly hooks?: ListenerHooks;
  readonly tunnels?: PortTunnels | undefined;
  /** Interval for checking that the port still accepts, or Infinity for never. Default: 10 s. */
  readonly watchEvery?: number;
  /** The configured address, which is recorded as the `listener` of each peer. */
  readonly name?: string;
  /**
   * Performs the TLS handshake. Absent for plaintext. Rejects with a HandshakeError that gives the
   * reason, or with a ClientLeftError, which is not reported as a refusal.
   */
  readonly secure?: (socket: Socket) => Promise<SecuredSocket>;
}
