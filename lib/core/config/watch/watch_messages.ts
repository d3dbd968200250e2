/** Messages between the main thread and the file watch worker. */

/**
 * A file's last event: a write or removal (`open`), a close after writing (Linux only), or a rename
 * over it. For a rename, the suffix says whether the writer had closed the file, if that is known.
 * `adjusted` is a write or a change of metadata, which look alike, after a rename over the file.
 */
export type WriteState =
  | "open"
  | "closed"
  | "adjusted"
  | "replaced"
  | "replacedClosed"
  | "replacedOpen";

/** Returns whether the events show that a file's writer has not closed it yet. */
export function isOpen(state: WriteState | undefined): boolean {
  return state === "open" || state === "adjusted" || state === "replacedOpen";
}

/** Write states by real path. */
export type Writes = ReadonlyMap<string, WriteState>;

/** The events since the last load. */
export interface Events {
  readonly writes: Writes;
  /** False if more than the paths of `writes` may have changed, so that every file must be read. */
  readonly isComplete: boolean;
}

/** A change at these paths. An empty list means that any path may have changed. */
export interface FsEvent {
  readonly paths: readonly string[];
  readonly writes?: Writes | undefined;
}

export type WatchRequest =
  /** Watches these absolute folders non-recursively. Sent once per worker. */
  | { readonly kind: "watch"; readonly paths: readonly string[] }
  /** A liveness check. */
  | { readonly kind: "ping" };

export type WatchReply =
  /** The watch is active, and every later change is reported. */
  | { readonly kind: "watching" }
  | ({ readonly kind: "event" } & FsEvent)
  | { readonly kind: "pong" }
  /** No further events will follow. */
  | { readonly kind: "failed"; readonly message: string };
