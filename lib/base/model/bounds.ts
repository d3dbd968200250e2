/** The limits on peers: the keys of `limits` that docs/reference/limits.md describes. */

/** Times are in milliseconds, sizes in bytes, and rates per second and connection. */
export interface Bounds {
  readonly connections: number;
  readonly connectionsPerAddress: number;
  readonly handshakes: number;
  readonly handshakeTime: number;
  readonly firstRequest: number;
  readonly streams: number;
  readonly requests: number;
  readonly inbound: number;
  readonly resets: number;
  readonly settings: number;
  readonly pings: number;
  readonly emptyFrames: number;
  /** Milliseconds per second and client, over all its connections. 0 disables the limit. */
  readonly clientTime: number;
  readonly continuations: number;
  readonly headers: number;
  readonly types: number;
  readonly names: number;
  /** 0 disables the limit. */
  readonly unacked: number;
  readonly stalled: number;
  readonly adminConnections: number;
}

/** The defaults, which the configuration schema also uses. */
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
  clientTime: 100,
  continuations: 16,
  headers: 65_536,
  types: 200,
  names: 100_000,
  unacked: 600_000,
  stalled: 60_000,
  adminConnections: 256,
};

export const BOUND_NAMES = Object.keys(DEFAULT_BOUNDS) as readonly (keyof Bounds)[];

/** A key of `limits` that a peer can exceed. Used as a metric label. */
export type LimitName = keyof Bounds | "message";

/** Returns the given bounds with defaults for the rest. */
export function boundsOf(given: Partial<Bounds> = {}): Bounds {
  const bounds = { ...DEFAULT_BOUNDS };
  for (const name of BOUND_NAMES) bounds[name] = given[name] ?? bounds[name];
  return bounds;
}
