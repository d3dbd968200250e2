/**
 * Takes over the inbound DATA of server streams from the runtime, together with its flow control
 * (RFC 9113, sections 6.1 and 6.9; ADR 12). A stream is taken over between two frames, once its
 * reader has received everything that went through the runtime, so the bytes stay in order.
 * This module does no I/O.
 */
import {
  FrameFlag,
  type FrameHeader,
  FrameType,
  RECEIVE_WINDOW,
  WINDOW_UPDATE_LENGTH,
  writeWindowUpdate,
} from "./frames.ts";

/**
 * Bytes taken at which a WINDOW_UPDATE is due. The runtime withholds up to half a window for the
 * bytes that it has read, so this must stay well below the other half.
 */
export const CREDIT_THRESHOLD = RECEIVE_WINDOW / 16;

/** The receiver of a stream's payload. */
export interface PayloadReader {
  /** Payload bytes that the reader has received through the runtime. */
  readonly relayed: number;
  /** Receives the next bytes of a stream that was taken over. Must not throw or keep `bytes`. */
  read(bytes: Uint8Array): void;
}

interface Stream {
  readonly id: number;
  reader: PayloadReader | undefined;
  /** Bytes of DATA that went to the runtime. */
  forwarded: number;
  /** Bytes taken and not yet returned to the peer's window. */
  owed: number;
}

/** Routes the inbound DATA of one connection. */
export class InboundData {
  /** The streams that are open in both directions. */
  readonly #streams = new Map<number, Stream>();
  /** Streams that are due a WINDOW_UPDATE. */
  #due: Set<Stream> | undefined;
  #lastStream = 0;
  #owed = 0;

  /** Whether {@link fill} has anything to write. */
  get ready(): boolean {
    return this.#owed >= CREDIT_THRESHOLD || this.#due !== undefined;
  }

  /** Whether the peer has sent more than its window allows. */
  get overrun(): boolean {
    return this.#owed > RECEIVE_WINDOW;
  }

  /** Offers a reader for a stream. Does nothing if the stream has ended. */
  attach(id: number, reader: PayloadReader): void {
    const stream = this.#streams.get(id);
    if (stream !== undefined) stream.reader = reader;
  }

  /** Records an inbound frame. Returns the reader of a DATA frame that bypasses the runtime. */
  received({ type, flags, stream: id, length }: FrameHeader): PayloadReader | undefined {
    const ends = (flags & FrameFlag.endStream) !== 0;
    if (type === FrameType.headers && id > this.#lastStream) {
      this.#lastStream = id;
      if (!ends) this.#streams.set(id, { id, reader: undefined, forwarded: 0, owed: 0 });
    } else if (type === FrameType.headers || type === FrameType.rstStream) this.close(id);
    const stream = type === FrameType.data ? this.#streams.get(id) : undefined;
    if (stream === undefined) return undefined;
    const reader = stream.reader?.relayed === stream.forwarded ? stream.reader : undefined;
    if (reader === undefined) stream.forwarded += length;
    else {
      this.#owed += length;
      stream.owed += length;
      if (stream.owed >= CREDIT_THRESHOLD) (this.#due ??= new Set()).add(stream);
    }
    if (ends) this.close(id);
    return reader;
  }

  /** Leaves any further frames of a stream to the runtime, which discards or rejects them. */
  close(id: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    this.#streams.delete(id);
    this.#clearDue(stream);
  }

  /** Writes the WINDOW_UPDATEs that are due and fit from `at` to `end`. Returns the next offset. */
  fill(buffer: Uint8Array, at: number, end: number): number {
    if (this.#owed >= CREDIT_THRESHOLD && at + WINDOW_UPDATE_LENGTH <= end) {
      at = writeWindowUpdate(0, this.#owed, buffer, at);
      this.#owed = 0;
    }
    if (this.#due === undefined) return at;
    for (const stream of this.#due) {
      if (at + WINDOW_UPDATE_LENGTH > end) break;
      at = writeWindowUpdate(stream.id, stream.owed, buffer, at);
      stream.owed = 0;
      this.#clearDue(stream);
    }
    return at;
  }

  #clearDue(stream: Stream): void {
    this.#due?.delete(stream);
    if (this.#due?.size === 0) this.#due = undefined;
  }
}
