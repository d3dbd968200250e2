/**
 * The worker's side of file watching. Watches the requested folders and posts their events.
 *
 * @module
 */
import { errorMessage } from "../../base/error_message.ts";
import type { FsEvent, WatchReply, WatchRequest, WriteState } from "./watch_messages.ts";

/** The subset of a worker's global scope that this module uses. */
export interface WatchScope {
  addEventListener(type: "message", listener: (event: MessageEvent) => void): void;
  postMessage(message: WatchReply, transfer: Transferable[]): void;
}

/** Minimum interval between event messages, in milliseconds. Events in between are merged. */
const GATHER = 5;

/** Maximum number of paths per message. Beyond it, the message has none, meaning any path. */
const MAX_PATHS = 1000;

/** Deno reports inotify's IN_CLOSE_WRITE as `access`, and does not report reads. */
const WRITE_STATES: Partial<Record<Deno.FsEvent["kind"], WriteState>> = {
  access: "closed",
  rename: "replaced",
};

/**
 * Handles {@link WatchRequest}s until the main thread terminates the worker, and ignores other
 * messages. Call it once, when the worker starts.
 */
export function startWatching(scope: WatchScope): void {
  scope.addEventListener("message", ({ data }: MessageEvent<{ readonly kind: string }>) => {
    const request = data as WatchRequest;
    if (request.kind === "watch") void watch(scope, request.paths);
    else if (request.kind === "ping") scope.postMessage({ kind: "pong" }, []);
  });
}

async function watch(scope: WatchScope, folders: readonly string[]): Promise<void> {
  const told = new Gathered((event) => scope.postMessage({ kind: "event", ...event }, []));
  try {
    const events = Deno.watchFs([...folders], { recursive: false });
    scope.postMessage({ kind: "watching" }, []);
    for await (const { paths, kind } of events) told.add(paths, WRITE_STATES[kind] ?? "open");
    scope.postMessage({ kind: "failed", message: "the file system watch ended" }, []);
  } catch (error) {
    const message = errorMessage(error);
    scope.postMessage({ kind: "failed", message }, []);
  }
}

/** Batches events, so that a busy folder cannot flood the main thread. */
class Gathered {
  readonly #paths = new Map<string, WriteState>();
  readonly #tell: (event: FsEvent) => void;
  #isWaiting = false;
  #isSomewhere = false;
  #toldAt = -Infinity;

  constructor(tell: (event: FsEvent) => void) {
    this.#tell = tell;
  }

  add(paths: readonly string[], state: WriteState): void {
    if (paths.length === 0) this.#isSomewhere = true; // events were lost
    for (const path of paths) if (!this.#isSomewhere) this.#paths.set(path, state);
    if (this.#paths.size > MAX_PATHS) this.#isSomewhere = true;
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    setTimeout(() => this.#flush(), Math.max(0, this.#toldAt + GATHER - performance.now()));
  }

  #flush(): void {
    const writes = new Map(this.#isSomewhere ? [] : this.#paths);
    this.#isWaiting = this.#isSomewhere = false;
    this.#paths.clear();
    this.#toldAt = performance.now();
    this.#tell({ paths: [...writes.keys()], writes });
  }
}
