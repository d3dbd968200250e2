/**
 * Decides which stream sends next. Brief messages alternate with transfers, so a request does not
 * wait for a whole round of them, and neither kind can starve the other.
 */

import { LinkedQueue } from "../../../../core/net/http2/linked_queue.ts";
import type { Stream } from "./stream.ts";

/** In bytes. */
const MAX_BRIEF = 4096;

export class SendOrder {
  readonly #brief = new LinkedQueue<Stream>();
  readonly #transfers = new LinkedQueue<Stream>();
  #wasBrief = false;

  get isEmpty(): boolean {
    return this.#brief.first === undefined && this.#transfers.first === undefined;
  }

  /** A stream that already waits keeps its place. */
  add(stream: Stream): void {
    stream.waitsIn ??= stream.queue.length <= MAX_BRIEF ? this.#brief : this.#transfers;
    stream.waitsIn.add(stream);
  }

  delete(stream: Stream): void {
    stream.waitsIn?.delete(stream);
    stream.waitsIn = undefined;
  }

  take(): Stream | undefined {
    const brief = this.#brief.first;
    const transfer = this.#transfers.first;
    const stream = this.#wasBrief ? transfer ?? brief : brief ?? transfer;
    if (stream === undefined) return undefined;
    this.#wasBrief = stream === brief;
    this.delete(stream);
    return stream;
  }
}
