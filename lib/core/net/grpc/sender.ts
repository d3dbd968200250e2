/**
 * Schedules the writes of all streams. Streams share a budget of in-flight bytes and are served in
 * FIFO order. A message is built only when it can be written, so a slow peer gets the newest state
 * instead of a backlog.
 */
import { nextTick } from "node:process";
import { setImmediate } from "node:timers";
import { errorMessage } from "../../../base/util/error_message.ts";
import { DEFAULT_BOUNDS } from "../../../base/model/bounds.ts";
import type { Message } from "../../../base/wire/compose.ts";
import { type Linked, LinkedQueue } from "../http2/linked_queue.ts";
import type { PushStream } from "./push_stream.ts";

/** Times are in milliseconds. */
export interface SenderOptions {
  /** Must be the same clock that the streams use. */
  readonly now: () => number;
  /**
   * Maximum in-flight bytes across all peers. A write starts whenever the total is below the
   * budget, so one message of any size can exceed it. Default: 64 MiB.
   */
  readonly budget?: number;
  /** A stream is aborted if its write makes no progress for this long. Default: 60 s. */
  readonly cutAfter?: number;
  /**
   * A write stops counting against the budget after this long, so that a slow peer does not delay
   * others. Default: 1 s.
   */
  readonly slowAfter?: number;
  /** Runs a callback every `ms` milliseconds until disposed. Default: `setInterval`. */
  readonly every?: (ms: number, check: () => void) => Disposable;
}

/** Callbacks for the writes of one stream. They must not throw. */
export interface SendHooks {
  /** Called when the transport has accepted a whole message. */
  onSent?(bytes: number): void;
  /** Called when the stream is aborted because its write stalled. */
  onCut?(reason: string): void;
}

/** A stream's sender registration. Disposing it stops new writes, but not one in progress. */
export interface Attachment extends Disposable {
  /** Signals that the stream may have a message to send. */
  wake(): void;
}

/** Interval for checking writes in progress, in milliseconds. */
const CHECK_INTERVAL = 1000;

/**
 * Time spent starting writes per event loop turn, in milliseconds. A longer slice lets a push to
 * thousands of peers block everything else. A shorter one makes the last peers wait while the ACKs
 * of the first are read.
 */
export const TIME_SLICE = 200;

/**
 * Writes after which their completion callbacks run, without a turn of the event loop. Until then
 * each write retains its buffers and closures, which the garbage collector would have to promote.
 */
const WRITES_PER_TICK = 32;

/** Maximum bytes charged for a slow peer's write, which will not complete soon. */
const SLOW_CHARGE = 65_536;

/** The process-wide write scheduler. Disposing it stops scheduling and leaves the streams open. */
export class Sender implements Disposable {
  readonly #now: () => number;
  readonly #budget: number;
  #cutAfter: number;
  readonly #slowAfter: number;
  readonly #waiting = new LinkedQueue<StreamSlot>();
  readonly #writing = new Set<StreamSlot>();
  readonly #every: (ms: number, check: () => void) => Disposable;
  #inFlight = 0;
  #progressedAt = 0;
  #scheduled = false;
  #pumping = false;
  #stopped = false;
  #checkTimer: Disposable | undefined; // runs while any write is in progress

  constructor(options: SenderOptions) {
    this.#now = options.now;
    this.#progressedAt = options.now();
    this.#budget = options.budget ?? 64 * 1024 * 1024;
    this.#cutAfter = options.cutAfter ?? DEFAULT_BOUNDS.stalled;
    this.#slowAfter = options.slowAfter ?? 1000;
    this.#every = options.every ?? systemInterval;
  }

  /**
   * Whether any stream is queued, and when a write last started or progressed (milliseconds on
   * `now`).
   */
  get state(): { readonly waiting: boolean; readonly progressedAt: number } {
    return { waiting: this.#waiting.first !== undefined, progressedAt: this.#progressedAt };
  }

  /** In-flight bytes that count against the budget. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Changes {@link SenderOptions.cutAfter}. */
  cutAfter(ms: number): void {
    this.#cutAfter = ms;
  }

  /** Registers a stream. `next` is called only when its result can be written immediately. */
  attach(stream: PushStream, next: () => Message | undefined, hooks: SendHooks = {}): Attachment {
    const slot = new StreamSlot(stream, next, hooks);
    return {
      wake: () => this.#wake(slot),
      [Symbol.dispose]: () => {
        slot.detached = true;
        this.#waiting.delete(slot);
      },
    };
  }

  [Symbol.dispose](): void {
    this.#stopped = true;
    while (this.#waiting.first !== undefined) this.#waiting.delete(this.#waiting.first);
    this.#stopChecking();
  }

  #wake(slot: StreamSlot): void {
    if (slot.detached || this.#stopped || slot.stream.signal.aborted) return;
    if (slot.write !== undefined) return; // woken again when the write completes
    if (this.#waiting.first === undefined) this.#progressedAt = this.#now(); // idle until now
    this.#waiting.add(slot);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#scheduled || this.#waiting.first === undefined) return;
    this.#scheduled = true;
    setImmediate(async () => {
      this.#pumping = true;
      await this.#pump();
      this.#pumping = this.#scheduled = false;
      this.#stopCheckingIfIdle();
      if (this.#inFlight < this.#budget) this.#schedule(); // otherwise when bytes are released
    });
  }

  async #pump(): Promise<void> {
    let writes = 0;
    const until = this.#now() + TIME_SLICE;
    for (let slot = this.#waiting.first; slot !== undefined; slot = this.#waiting.first) {
      if (this.#inFlight >= this.#budget || this.#now() >= until) return;
      this.#waiting.delete(slot);
      if (slot.detached || slot.stream.signal.aborted) continue;
      const message = this.#nextMessage(slot);
      if (message === undefined) continue;
      this.#begin(slot, message);
      if (++writes % WRITES_PER_TICK === 0) await new Promise((resolve) => nextTick(resolve));
    }
  }

  /** Builds the next message. An exception ends only that stream, not the process. */
  #nextMessage(slot: StreamSlot): Message | undefined {
    try {
      return slot.nextMessage();
    } catch (error) {
      const why = errorMessage(error);
      slot.stream.end({ code: "INTERNAL", message: `cannot build the response: ${why}` });
      return undefined;
    }
  }

  #begin(slot: StreamSlot, message: Message): void {
    const now = this.#progressedAt = this.#now();
    const charge = slot.slow ? Math.min(message.length, SLOW_CHARGE) : message.length;
    const write: Write = { charge, began: now, progressed: now, late: false };
    slot.write = write;
    this.#inFlight += charge;
    this.#writing.add(slot);
    this.#checkTimer ??= this.#every(CHECK_INTERVAL, () => this.#checkWrites());
    slot.stream.write(message, (bytes) => {
      write.progressed = this.#progressedAt = this.#now();
      this.#release(write, bytes);
    }).then(
      () => {
        slot.slow = write.late;
        this.#settle(slot, write);
        slot.hooks.onSent?.(message.length);
        this.#wake(slot); // it may have more to send, so requeue it
      },
      () => this.#settle(slot, write), // the owner learns of the end from the stream
    );
  }

  #settle(slot: StreamSlot, write: Write): void {
    if (slot.write !== write) return;
    slot.write = undefined;
    this.#writing.delete(slot);
    this.#release(write, write.charge);
    this.#stopCheckingIfIdle();
  }

  /** A push completes its first writes before it starts the last, and keeps one timer for all. */
  #stopCheckingIfIdle(): void {
    if (this.#writing.size === 0 && !this.#pumping) this.#stopChecking();
  }

  #stopChecking(): void {
    this.#checkTimer?.[Symbol.dispose]();
    this.#checkTimer = undefined;
  }

  #release(write: Write, bytes: number): void {
    const released = Math.min(write.charge, bytes);
    write.charge -= released;
    this.#inFlight -= released;
    if (!this.#stopped && this.#inFlight < this.#budget) this.#schedule();
  }

  #checkWrites(): void {
    const now = this.#now();
    for (const slot of [...this.#writing]) {
      const write = slot.write!;
      const progressed = Math.max(write.progressed, slot.stream.progress.at);
      if (now - progressed >= this.#cutAfter) this.#cut(slot, write);
      else if (now - write.began >= this.#slowAfter) {
        write.late = true;
        this.#release(write, write.charge);
      }
    }
  }

  #cut(slot: StreamSlot, write: Write): void {
    const reason = `the peer accepted no data for ${this.#cutAfter / 1000} s`;
    this.#settle(slot, write);
    slot.hooks.onCut?.(reason);
    slot.stream.cut(reason);
  }
}

function systemInterval(ms: number, check: () => void): Disposable {
  const timer = setInterval(check, ms);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

/** A write in progress. */
interface Write {
  /** Bytes still charged against the budget. */
  charge: number;
  readonly began: number;
  progressed: number;
  late: boolean;
}

/** The sender's state for one attached stream. */
class StreamSlot implements Linked<StreamSlot> {
  previous: StreamSlot | undefined;
  next: StreamSlot | undefined;
  readonly stream: PushStream;
  readonly nextMessage: () => Message | undefined;
  readonly hooks: SendHooks;
  write: Write | undefined;
  slow = false;
  detached = false;

  constructor(stream: PushStream, next: () => Message | undefined, hooks: SendHooks) {
    this.stream = stream;
    this.nextMessage = next;
    this.hooks = hooks;
  }
}
