/** Queues of incoming messages that are processed in order, limited by message count and bytes. */

export interface InboxLimits {
  /** Maximum number of messages, including the one being processed. */
  readonly messages: number;
  /** Maximum total size of these messages, in bytes. A single message may be larger. */
  readonly bytes: number;
}

/**
 * A byte limit shared by the inboxes of many streams. When it is exceeded, the fullest inbox is
 * evicted. That spares peers that wait for responses, since they queue only one message per
 * collection.
 */
export class InboxPool {
  readonly #maxBytes: number;
  readonly #inboxes = new Set<Inbox>();
  #bytes = 0;

  /** `maxBytes` applies to all inboxes together. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Total bytes in all inboxes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Opens an inbox under this limit. `onEvicted` is called at most once, after it is closed. */
  open(limits: InboxLimits, onEvicted: () => void): Inbox {
    const inbox: Inbox = new Inbox(limits, {
      changed: (delta) => {
        this.#bytes += delta;
        if (inbox.bytes === 0) this.#inboxes.delete(inbox);
        else this.#inboxes.add(inbox);
        if (delta <= 0 || this.#bytes <= this.#maxBytes) return;
        const fullest = this.#fullest();
        fullest.close();
        fullest.notifyEvicted();
      },
      onEvicted,
    });
    return inbox;
  }

  #fullest(): Inbox {
    let fullest: Inbox | undefined;
    for (const one of this.#inboxes) {
      if (!one.closed && one.bytes > (fullest?.bytes ?? 0)) fullest = one;
    }
    return fullest!;
  }
}

/** Callbacks from an inbox to its pool. */
interface InboxHooks {
  readonly changed: (delta: number) => void;
  readonly onEvicted: () => void;
}

const NO_HOOKS: InboxHooks = { changed: () => {}, onEvicted: () => {} };

/** A bounded queue with a single consumer, which finishes each message before taking the next. */
export class Inbox {
  readonly #limits: InboxLimits;
  readonly #hooks: InboxHooks;
  readonly #queue: Uint8Array[] = [];
  #bytes = 0;
  #count = 0;
  #closed = false;
  #wake: (() => void) | undefined;

  constructor(limits: InboxLimits, hooks: InboxHooks = NO_HOOKS) {
    this.#limits = limits;
    this.#hooks = hooks;
  }

  /** Total size of the messages, including the one being processed. */
  get bytes(): number {
    return this.#bytes;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Notifies the inbox's owner that it has been evicted. */
  notifyEvicted(): void {
    this.#hooks.onEvicted();
  }

  /** Adds a message. Returns false if the inbox is full. */
  put(message: Uint8Array): boolean {
    const { messages, bytes } = this.#limits;
    if (this.#closed) return true;
    if (this.#count >= messages) return false;
    if (this.#count > 0 && this.#bytes + message.length > bytes) return false;
    this.#count++;
    this.#queue.push(message);
    this.#addBytes(message.length);
    this.#wake?.();
    return true;
  }

  /** Processes messages in order. Resolves once the inbox is closed and the current one is done. */
  async consume(work: (message: Uint8Array) => Promise<void>): Promise<void> {
    while (!this.#closed) {
      const message = this.#queue.shift();
      if (message === undefined) {
        await new Promise<void>((resolve) => this.#wake = resolve);
        continue;
      }
      const { length } = message; // `work` may transfer the buffer, which zeroes its length
      await work(message);
      this.#count--;
      this.#addBytes(-length);
    }
  }

  /** Discards queued messages and ends {@link consume}. */
  close(): void {
    this.#closed = true;
    const dropped = this.#queue.splice(0);
    this.#addBytes(-dropped.reduce((sum, { length }) => sum + length, 0));
    this.#wake?.();
  }

  #addBytes(bytes: number): void {
    this.#bytes += bytes;
    this.#hooks.changed(bytes);
  }
}
