/**
 * Runs a process's first watch on the calling thread, which saves the 9 MB of a worker for as long
 * as the folders stay the same.
 *
 * A FIFO can block the native thread behind `Deno.watchFs`, and with it every later call that opens
 * or closes a watch on this thread. So this watch is never closed, only ignored, and later ones run
 * in workers. The process must end with `Deno.exit`, because the runtime's own shutdown closes it.
 */
import type { FsEvents } from "./watch.ts";
import type { FsEvent } from "./watch_messages.ts";
import { EventBatcher } from "./watch_thread.ts";

type WatchFs = (folders: string[]) => FsEvents;

/** Opening a watch holds up the thread for each folder, and an ignored watch keeps its folders. */
const MAX_FOLDERS = 8;

/** More events than this in one second end the watch, so that a worker takes over. */
const MAX_EVENTS_PER_SECOND = 1000;

export interface FirstWatchOptions {
  /** Opens the watches that this thread does not run. */
  readonly inWorker: WatchFs;
  /** Default: `Deno.watchFs`. */
  readonly open?: (folders: string[]) => AsyncIterable<Deno.FsEvent>;
  /** Returns milliseconds on a monotonic clock. */
  readonly now?: () => number;
}

/** Returns a `WatcherOptions.watchFs` function. Call it at most once in a process. */
export function watchFirstHere({
  inWorker,
  open = (folders) => Deno.watchFs(folders, { recursive: false }),
  now = () => performance.now(),
}: FirstWatchOptions): WatchFs {
  let calls = 0;
  return (folders) =>
    ++calls === 1 && folders.length <= MAX_FOLDERS
      ? new LocalEvents(open(folders)[Symbol.asyncIterator](), now)
      : inWorker(folders);
}

class LocalEvents implements FsEvents {
  /** Stays short, because the consumer runs on this thread and does not wait. */
  readonly #queue: FsEvent[] = [];
  #wake: () => void = () => {};
  #end: { readonly error?: unknown } | undefined;

  constructor(source: AsyncIterator<Deno.FsEvent>, now: () => number) {
    this.#read(source, now).catch((error) => this.#finish({ error }));
  }

  close(): void {
    this.#finish({});
  }

  async *[Symbol.asyncIterator](): AsyncIterator<FsEvent> {
    while (true) {
      if (this.#queue.length > 0) yield this.#queue.shift()!;
      else if (this.#end === undefined) await new Promise<void>((wake) => this.#wake = wake);
      else if ("error" in this.#end) throw this.#end.error;
      else return;
    }
  }

  /** Does not use `for await`, because leaving such a loop closes the watch. */
  async #read(source: AsyncIterator<Deno.FsEvent>, now: () => number): Promise<void> {
    const batcher = new EventBatcher((event) => this.#add(event));
    let second = { start: now(), events: 0 };
    while (this.#end === undefined) {
      const { done, value } = await source.next();
      if (done) throw new Error("the file system watch ended");
      if (now() - second.start >= 1000) second = { start: now(), events: 0 };
      if (++second.events <= MAX_EVENTS_PER_SECOND) batcher.add(value.kind, value.paths);
      else {
        this.#add({ paths: [] }); // events are lost until the next watch opens
        this.close();
      }
    }
  }

  #add(event: FsEvent): void {
    if (this.#end === undefined) this.#queue.push(event);
    this.#wake();
  }

  #finish(end: { readonly error?: unknown }): void {
    this.#end ??= end;
    this.#wake();
  }
}
