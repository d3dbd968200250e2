/**
 * Receives file system events through a worker. The native thread behind `Deno.watchFs` opens new
 * entries in a folder, so a FIFO without a writer blocks it forever, and closing the watch then
 * blocks too. A blocked worker can simply be abandoned.
 */
import { describeCrash } from "../../../base/util/worker_client.ts";
import type { FsEvents } from "./watch.ts";
import type { FsEvent, WatchReply, WatchRequest } from "./watch_messages.ts";

export interface WatchWorkerOptions {
  /** Creates a worker that runs `startWatching`. */
  readonly createWorker: () => Worker;
}

/** Interval between pings, in milliseconds. */
const PING_INTERVAL = 5000;

/** Number of unanswered pings after which a worker is considered dead. */
const MAX_MISSED_PINGS = 2;

/** Maximum number of queued events. Beyond it, they collapse into one event without paths. */
const MAX_QUEUED = 100;

/** Returns a `WatcherOptions.watchFs` function. Each call runs a new worker until `close`. */
export function watchInWorker(options: WatchWorkerOptions): (folders: string[]) => FsEvents {
  return (folders) => new WorkerEvents(folders, options);
}

class WorkerEvents implements FsEvents {
  readonly ready: Promise<boolean>;
  readonly #worker: Worker;
  readonly #resolveReady: (isReady: boolean) => void;
  readonly #timer: ReturnType<typeof setInterval>;
  #queue: FsEvent[] = [];
  #wake: () => void = () => {};
  #unanswered = 0;
  #end: { readonly error?: Error } | undefined;

  constructor(folders: string[], { createWorker }: WatchWorkerOptions) {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.ready = promise;
    this.#resolveReady = resolve;
    const worker = this.#worker = createWorker();
    worker.addEventListener("message", ({ data }: MessageEvent<WatchReply>) => this.#onReply(data));
    worker.addEventListener("error", (event) => {
      event.preventDefault(); // an unhandled worker error would end the process
      this.#finish(new Error(describeCrash(event)));
    });
    this.#post({ kind: "watch", paths: folders });
    this.#timer = setInterval(() => this.#ping(), PING_INTERVAL);
  }

  /** Terminates the worker, even if it is blocked. */
  close(): void {
    this.#finish();
  }

  async *[Symbol.asyncIterator](): AsyncIterator<FsEvent> {
    while (true) {
      const events = this.#queue;
      this.#queue = [];
      yield* events;
      if (this.#queue.length > 0) continue;
      if (this.#end?.error !== undefined) throw this.#end.error;
      if (this.#end !== undefined) return;
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
  }

  #onReply(reply: WatchReply): void {
    if (this.#end !== undefined) return;
    this.#unanswered = 0;
    if (reply.kind === "watching") this.#resolveReady(true);
    else if (reply.kind === "failed") this.#finish(new Error(reply.message));
    else if (reply.kind === "event") {
      const { kind: _, ...event } = reply;
      if (this.#queue.length < MAX_QUEUED) this.#queue.push(event);
      else this.#queue = [{ paths: [] }];
      this.#wake();
    }
  }

  /**
   * Pings the worker. Counts intervals instead of elapsed time, because a reply may still be unread
   * if this thread was blocked.
   */
  #ping(): void {
    if (this.#unanswered >= MAX_MISSED_PINGS) {
      this.#finish(new Error("the file watch worker is not responding"));
      return;
    }
    this.#unanswered++;
    this.#post({ kind: "ping" });
  }

  #post(request: WatchRequest): void {
    this.#worker.postMessage(request);
  }

  #finish(error?: Error): void {
    if (this.#end !== undefined) return;
    this.#end = error === undefined ? {} : { error };
    clearInterval(this.#timer);
    this.#worker.terminate();
    this.#resolveReady(false);
    this.#wake();
  }
}
