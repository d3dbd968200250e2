/**
 * What the main thread and the worker that watches for it say to each other.
 *
 * @module
 */

/** The last event of a file: it was written to, closed after writing (Linux only), or renamed over. */
export type WriteState = "open" | "closed" | "replaced";

/** Write states by real path. */
export type Writes = ReadonlyMap<string, WriteState>;

/** Something happened at these paths; none: somewhere. */
export interface FsEvent {
  readonly paths: readonly string[];
  readonly writes?: Writes | undefined;
}

/** To the worker. */
export type WatchRequest =
  /** Watch these folders, each for itself, absolute. Once in a worker's life. */
  | { readonly kind: "watch"; readonly paths: readonly string[] }
  /** Are you alive? */
  | { readonly kind: "ping" };

/** From the worker. */
export type WatchReply =
  /** From now on whatever happens is told. */
  | { readonly kind: "watching" }
  | ({ readonly kind: "event" } & FsEvent)
  | { readonly kind: "pong" }
  /** There will be no events. */
  | { readonly kind: "failed"; readonly message: string };
