/**
 * Measures the bytes that move on each stream of an HTTP/2 connection, so that timers can tell a
 * slow transfer from a dead link. A write alone is no evidence: buffers accept megabytes for a peer
 * that is gone. Sent bytes count once the peer confirms them.
 */

/** Confirming fewer bytes is not progress: a proxy confirms a heartbeat even for a dead backend. */
const MIN_PROGRESS = 512;

/** Bytes of DATA between two marker PINGs: about one full batch, or 8 s at 256 kbit/s. */
const MARKER_INTERVAL = 250_000;

/** No marker is sent while this many PINGs are unanswered. */
const MAX_PINGS = 64;

/** The counters of one stream. Sizes are bytes of DATA payload, times are milliseconds. */
export interface Traffic {
  readonly received: number;
  readonly sent: number;
  /** The part of `sent` that the peer has confirmed. */
  readonly delivered: number;
  /** Whether a message has arrived only in part. */
  readonly midMessage: boolean;
  /** Time since DATA last arrived; infinite if none has. */
  readonly receiveIdle: number;
  /** Time since sent bytes last made progress; infinite if none have. */
  readonly sendIdle: number;
  /** Called for each DATA frame that arrives. Must not throw. */
  onData?: (() => void) | undefined;
}

/** The writable form of {@link Traffic}. */
export class StreamTraffic implements Traffic {
  received = 0;
  sent = 0;
  delivered = 0;
  onData: (() => void) | undefined;
  readonly #now: () => number;
  #consumed = 0;
  #credited = 0;
  #receivedAt = -Infinity;
  #progressedAt = -Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  get midMessage(): boolean {
    return this.received > this.#consumed;
  }

  get receiveIdle(): number {
    return this.#now() - this.#receivedAt;
  }

  get sendIdle(): number {
    return this.#now() - this.#progressedAt;
  }

  /** Counts an inbound DATA frame. */
  receive(bytes: number): void {
    this.received += bytes;
    this.#receivedAt = this.#now();
    this.onData?.();
  }

  /** Counts a complete message, which may be larger than its compressed form on the wire. */
  consume(bytes: number): void {
    this.#consumed = Math.min(this.received, this.#consumed + bytes);
  }

  /** Counts a WINDOW_UPDATE for this stream. */
  credit(bytes: number): void {
    this.#credited = Math.min(this.sent, this.#credited + bytes);
    if (this.#credited - this.delivered >= MIN_PROGRESS) this.progress();
    this.delivered = Math.max(this.delivered, this.#credited);
  }

  /** Records that sent bytes moved just now. */
  progress(): void {
    this.#progressedAt = this.#now();
  }
}

/** Attributes the frames of one connection to its streams. An offset counts all DATA sent. */
export class ConnectionTraffic {
  readonly #now: () => number;
  readonly #streams = new Map<number, StreamTraffic>();
  /** Streams with unconfirmed bytes, and the offset at which their last frame ends. */
  readonly #unconfirmed = new Map<StreamTraffic, number>();
  /** The offset that each unanswered PING confirms, oldest first. */
  readonly #pings: number[] = [];
  #sent = 0;
  #credited = 0;
  #confirmed = 0;
  #marked = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns the counters of a stream. They run from the first call until {@link forget}. */
  of(id: number): StreamTraffic {
    const stream = this.#streams.get(id) ?? new StreamTraffic(this.#now);
    this.#streams.set(id, stream);
    return stream;
  }

  /** Stops counting for a closed stream. */
  forget(id: number): void {
    this.#unconfirmed.delete(this.of(id));
    this.#streams.delete(id);
  }

  /** Counts an inbound DATA frame. */
  received(id: number, bytes: number): void {
    if (bytes > 0) this.#streams.get(id)?.receive(bytes);
  }

  /** Counts an outbound DATA frame. */
  sent(id: number, bytes: number): void {
    this.#sent += bytes;
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    stream.sent += bytes;
    this.#unconfirmed.set(stream, this.#sent);
  }

  /** Counts a WINDOW_UPDATE. Credit beyond what was sent only enlarges the window. */
  credit(id: number, bytes: number): void {
    if (id !== 0) return this.#streams.get(id)?.credit(bytes);
    this.#credited = Math.min(this.#sent, this.#credited + bytes);
    this.#confirm(this.#credited);
  }

  /** Records that a full socket has room again, which takes TCP acknowledgements. */
  drained(): void {
    for (const stream of this.#unconfirmed.keys()) stream.progress();
  }

  /**
   * Returns true if the caller must send a PING ahead of the next DATA. A client with a large window
   * is otherwise silent throughout a download.
   */
  takeMarker(): boolean {
    if (this.#sent - this.#marked < MARKER_INTERVAL || this.#pings.length >= MAX_PINGS) {
      return false;
    }
    this.#pings.push(this.#marked = this.#sent);
    return true;
  }

  /** Records a keepalive PING. It confirms no offset, since those bytes moved long before. */
  pinged(): void {
    if (this.#pings.length < 2 * MAX_PINGS) this.#pings.push(0);
  }

  /** Counts a PING ACK. Returns false if no marker or keepalive awaits one. */
  pingAnswered(): boolean {
    const offset = this.#pings.shift();
    if (offset !== undefined) this.#confirm(offset);
    return offset !== undefined;
  }

  #confirm(offset: number): void {
    const gained = offset - this.#confirmed;
    if (gained > 0) this.#confirmed = offset;
    if (gained < MIN_PROGRESS) return;
    for (const [stream, end] of this.#unconfirmed) {
      if (end > offset - gained) stream.progress();
      stream.delivered = Math.max(stream.delivered, stream.sent - Math.max(0, end - offset));
      if (end <= offset) this.#unconfirmed.delete(stream);
    }
  }
}
