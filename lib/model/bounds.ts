/**
 * What peers may take of this process: the keys of `limits` that docs/limits.md explains.
 *
 * @module
 */

/** Bounds on peers. Times in milliseconds, sizes in bytes; rates are a second, of one connection. */
export interface Bounds {
  /** Connections of all listeners and the receiver together. */
  readonly connections: number;
  /** Connections of one IP address to one port. */
  readonly connectionsPerAddress: number;
  /** Connections of one port that are not through TLS and the HTTP/2 preface yet. */
  readonly handshakes: number;
  /** How long that may take. */
  readonly handshakeTime: number;
  /** From there to the first stream, and from a stream's start to its first message. */
  readonly firstRequest: number;
  /** Streams of one connection. */
  readonly streams: number;
  /** Rate of new streams and messages. */
  readonly requests: number;
  /** Rate of bytes that are read. */
  readonly inbound: number;
  /** Rate of RST_STREAM frames. */
  readonly resets: number;
  /** Rate of SETTINGS frames. */
  readonly settings: number;
  /** Rate of PING frames. */
  readonly pings: number;
  /** Rate of frames that carry nothing. */
  readonly emptyFrames: number;
  /** CONTINUATION frames of one header block. */
  readonly continuations: number;
  /** Size of the headers of one request. */
  readonly headers: number;
  /** Subscriptions of one stream. */
  readonly types: number;
  /** Names of one subscription. */
  readonly names: number;
  /** How long a push may go without ACK or NACK; 0: for ever. */
  readonly unacked: number;
  /** How long a peer may take nothing of what is being written to it. */
  readonly stalled: number;
  /** Connections of the admin listener. */
  readonly adminConnections: number;
}

/** Where the configuration says nothing. */
export const DEFAULT_BOUNDS: Bounds = {
  connections: 20_000,
  connectionsPerAddress: 10_000,
  handshakes: 1000,
  handshakeTime: 5000,
  firstRequest: 30_000,
  streams: 1000,
  requests: 1000,
  inbound: 8 * 1024 * 1024,
  resets: 100,
  settings: 10,
  pings: 20,
  emptyFrames: 200,
  continuations: 16,
  headers: 65_536,
  types: 200,
  names: 100_000,
  unacked: 600_000,
  stalled: 60_000,
  adminConnections: 256,
};

/** The keys of {@link Bounds}. */
export const BOUND_NAMES = Object.keys(DEFAULT_BOUNDS) as readonly (keyof Bounds)[];

/** A key of `limits` that a peer can reach; a label for metrics. */
export type LimitName = keyof Bounds | "message";

/** The bounds in effect: those given, and defaults for the rest. */
export function boundsOf(given: Partial<Bounds> = {}): Bounds {
  const bounds = { ...DEFAULT_BOUNDS };
  for (const name of BOUND_NAMES) bounds[name] = given[name] ?? bounds[name];
  return bounds;
}
