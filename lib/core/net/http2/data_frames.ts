/**
 * DATA framing and outbound flow control for one server connection (RFC 9113, sections 6.1 and
 * 6.9). The runtime's HTTP/2 handles everything else and never sees these bytes (ADR 12).
 * This module does no I/O: the caller reports frames and supplies the buffers to fill.
 */
import {
  DEFAULT_MAX_FRAME_SIZE,
  FRAME_HEADER_LENGTH,
  FrameFlag,
  type FrameHeader,
  FrameType,
  writeHeader,
} from "./frames.ts";
import { InboundData } from "./inbound_data.ts";
import { type Linked, LinkedQueue } from "./linked_queue.ts";

/** Initial window of a connection, and of a stream until SETTINGS changes it. In bytes. */
const INITIAL_WINDOW = 65_535;

/** Bytes to send on a stream. */
export interface Outgoing {
  readonly pieces: readonly Uint8Array[];
  /** Total length of the pieces. Must be positive. */
  readonly length: number;
  /** Called as the socket accepts bytes. Not called after the stream closes. */
  taken(bytes: number): void;
  /** Called if the stream closes with bytes unsent. */
  dropped?(): void;
}

/** The result of filling a buffer: the offset after the frames, and the payload bytes of each write. */
export interface Filled {
  readonly length: number;
  readonly shares: readonly Share[];
}

interface Share {
  readonly outgoing: Outgoing;
  bytes: number;
}

class Window {
  /** Bytes that the peer granted beyond the initial window, minus bytes sent. */
  balance = 0;
  /** Bytes sent and not yet granted again. The runtime overestimates the window by this amount. */
  #unreported = 0;

  spend(bytes: number): void {
    this.balance -= bytes;
    this.#unreported += bytes;
  }

  /** Returns the part of a grant to forward to the runtime, so it can still detect an overflow. */
  grant(bytes: number): number {
    const repaid = Math.min(bytes, this.#unreported);
    this.balance += bytes;
    this.#unreported -= repaid;
    return bytes - repaid;
  }
}

class Stream extends Window implements Linked<Stream> {
  previous: Stream | undefined;
  next: Stream | undefined;
  /** Whether the response HEADERS have been written. */
  headersSent = false;
  outgoing: Outgoing | undefined;
  left = 0;
  #piece = 0;
  #offset = 0;

  constructor(readonly id: number) {
    super();
  }

  take(outgoing: Outgoing): void {
    this.outgoing = outgoing;
    this.left = outgoing.length;
    this.#piece = this.#offset = 0;
  }

  /** Copies the next `length` bytes into `to` and deducts them from the window. */
  copyTo(to: Uint8Array, at: number, length: number): void {
    for (const end = at + length; at < end;) {
      const piece = this.outgoing!.pieces[this.#piece]!;
      const count = Math.min(piece.length - this.#offset, end - at);
      to.set(
        count === piece.length ? piece : piece.subarray(this.#offset, this.#offset + count),
        at,
      );
      at += count;
      this.#offset += count;
      if (this.#offset < piece.length) continue;
      this.#piece++;
      this.#offset = 0;
    }
    this.spend(length);
    this.left -= length;
    if (this.left === 0) this.outgoing = undefined;
  }
}

/** Frames a connection's pending stream data round-robin, within the flow-control windows. */
export class DataFrames {
  /** The other direction, whose WINDOW_UPDATEs are sent with the DATA. */
  readonly inbound = new InboundData();
  readonly #connection = new Window();
  readonly #streams = new Map<number, Stream>();
  /** Streams with both pending bytes and an open window, in round-robin order. */
  readonly #ready = new LinkedQueue<Stream>();
  /** The initial window, if any, in each SETTINGS frame that is not acknowledged yet. */
  readonly #unacked: (number | undefined)[] = [];
  #initial = INITIAL_WINDOW;
  #lastStream = 0;
  #inHeaders = false;

  /** Whether {@link fill} has anything to write. No frame may interrupt a header block. */
  get ready(): boolean {
    if (this.#inHeaders) return false;
    return (this.#ready.first !== undefined && this.#connectionWindow > 0) || this.inbound.ready;
  }

  /** Whether a stream has been opened, and the runtime has acknowledged all SETTINGS. */
  get isEstablished(): boolean {
    return this.#lastStream > 0 && this.#unacked.length === 0;
  }

  /** Records an inbound frame. */
  received({ type, flags, stream }: FrameHeader): void {
    if (type === FrameType.rstStream) this.close(stream);
    if (type === FrameType.settings && (flags & FrameFlag.ack) === 0) this.#unacked.push(undefined);
    if (type !== FrameType.headers || stream <= this.#lastStream) return;
    this.#lastStream = stream;
    this.#streams.set(stream, new Stream(stream));
  }

  /** Records the peer's SETTINGS initial window. As for the peer, it takes effect with the ACK. */
  initialWindow(bytes: number): void {
    this.#unacked[this.#unacked.length - 1] = bytes;
  }

  /** Records a WINDOW_UPDATE and returns the increment to forward to the runtime. */
  granted(id: number, bytes: number): number {
    if (id === 0) return this.#connection.grant(bytes);
    const stream = this.#streams.get(id);
    // The runtime may still keep a window for a stream that we ended, and it must not overflow.
    if (stream === undefined) return id > this.#lastStream ? bytes : 0;
    const increment = stream.grant(bytes);
    this.#updateReady(stream);
    return increment;
  }

  /** Records a frame that the runtime sent. */
  sent({ type, flags, stream: id }: FrameHeader): void {
    const { headers, continuation, data, rstStream, settings } = FrameType;
    if (type === settings && (flags & FrameFlag.ack) !== 0) {
      this.#initial = this.#unacked.shift() ?? this.#initial;
      for (const stream of this.#streams.values()) this.#updateReady(stream);
    }
    if (type === headers || type === continuation) {
      this.#inHeaders = (flags & FrameFlag.endHeaders) === 0;
    }
    const ends = (type === headers || type === data) && (flags & FrameFlag.endStream) !== 0;
    if (ends || type === rstStream) return this.close(id);
    const stream = type === headers ? this.#streams.get(id) : undefined;
    if (stream === undefined) return;
    stream.headersSent = true;
    this.#updateReady(stream);
  }

  /** Queues bytes on a stream, or drops them if it is closed. The last write must be complete. */
  send(id: number, outgoing: Outgoing): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return outgoing.dropped?.();
    stream.take(outgoing);
    this.#updateReady(stream);
  }

  /** Stops sending on a stream and drops its unsent bytes. */
  close(id: number): void {
    const stream = this.#streams.get(id);
    if (stream !== undefined) this.#ready.delete(stream);
    this.#streams.delete(id);
    this.inbound.close(id);
    stream?.outgoing?.dropped?.();
  }

  /** Fills a buffer with whole frames, from offset `start` up to `end` at most. */
  fill(buffer: Uint8Array, start = 0, end = buffer.length): Filled {
    const shares: Share[] = [];
    let at = this.inbound.fill(buffer, start, end);
    // A requeued stream is visited again in this loop, after the others.
    for (let stream = this.#ready.first; stream !== undefined; stream = this.#ready.first) {
      const available = Math.min(end - at - FRAME_HEADER_LENGTH, this.#connectionWindow);
      if (available <= 0) break;
      const length = Math.min(
        available,
        stream.left,
        this.#initial + stream.balance,
        DEFAULT_MAX_FRAME_SIZE,
      );
      const last = shares.at(-1);
      if (last?.outgoing === stream.outgoing) last!.bytes += length;
      else shares.push({ outgoing: stream.outgoing!, bytes: length });
      writeHeader({ length, type: FrameType.data, flags: 0, stream: stream.id }, buffer, at);
      stream.copyTo(buffer, at + FRAME_HEADER_LENGTH, length);
      at += FRAME_HEADER_LENGTH + length;
      this.#connection.spend(length);
      this.#ready.delete(stream);
      this.#updateReady(stream);
    }
    return { length: at, shares };
  }

  get #connectionWindow(): number {
    return INITIAL_WINDOW + this.#connection.balance;
  }

  #updateReady(stream: Stream): void {
    const isReady = stream.headersSent && stream.left > 0 && this.#initial + stream.balance > 0;
    if (isReady) this.#ready.add(stream);
    else this.#ready.delete(stream);
  }
}
