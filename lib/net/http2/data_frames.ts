/**
 * The DATA frames of one served connection, and the flow control that they are under (RFC 9113, sections
 * 6.1 and 6.9). The runtime's HTTP/2 does everything else, and never learns of these bytes (ADR 12).
 * Pure: it is told of frames, and fills the buffers that it is given.
 *
 * @module
 */
import {
  DEFAULT_MAX_FRAME_SIZE,
  FRAME_HEADER_LENGTH,
  FrameFlag,
  type FrameHeader,
  FrameType,
  writeHeader,
} from "./frames.ts";

/** Of a connection, and of a stream until SETTINGS say otherwise. Bytes. */
const INITIAL_WINDOW = 65_535;

/** Bytes to be sent on a stream. */
export interface Outgoing {
  readonly pieces: readonly Uint8Array[];
  /** Of all pieces; more than 0. */
  readonly length: number;
  /** Told as the socket takes them; no more once the stream is closed. */
  taken(bytes: number): void;
  /** Told that the stream is closed with some of them unsent. */
  dropped?(): void;
}

/** What was put into a buffer: bytes of frames, and how many of each writer's are in them. */
export interface Filled {
  readonly length: number;
  readonly shares: ReadonlyMap<Outgoing, number>;
}

class Window {
  /** What the peer granted beyond the initial window, less what was sent. */
  balance = 0;
  /** What was sent and not granted again: by so much the runtime takes the window to be wider. */
  #hidden = 0;

  spend(bytes: number): void {
    this.balance -= bytes;
    this.#hidden += bytes;
  }

  /** Gives what of the grant is news to the runtime, which so finds a window that overflows. */
  grant(bytes: number): number {
    const repaid = Math.min(bytes, this.#hidden);
    this.balance += bytes;
    this.#hidden -= repaid;
    return bytes - repaid;
  }
}

class Stream extends Window {
  /** Whether our HEADERS are on the wire. */
  begun = false;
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

  /** Moves the next bytes into `to`. */
  move(to: Uint8Array, at: number, length: number): void {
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

/** Frames what the streams of one connection have to send, in turns, as far as windows allow. */
export class DataFrames {
  readonly #connection = new Window();
  readonly #streams = new Map<number, Stream>();
  /** Those that have bytes and a window for them, in the order of their turns. */
  readonly #ready = new Set<Stream>();
  /** What each SETTINGS frame without ACK says of the initial window. */
  readonly #unacked: (number | undefined)[] = [];
  #initial = INITIAL_WINDOW;
  #lastStream = 0;
  #inHeaders = false;

  /** Whether {@link fill} would give anything. Nothing may come between the frames of a header block. */
  get ready(): boolean {
    return this.#ready.size > 0 && this.#limiter > 0 && !this.#inHeaders;
  }

  /** The peer sent a frame. */
  received({ type, flags, stream }: FrameHeader): void {
    if (type === FrameType.rstStream) this.close(stream);
    if (type === FrameType.settings && (flags & FrameFlag.ack) === 0) this.#unacked.push(undefined);
    if (type !== FrameType.headers || stream <= this.#lastStream) return;
    this.#lastStream = stream;
    this.#streams.set(stream, new Stream(stream));
  }

  /** The last SETTINGS frame of the peer names this initial window. It counts from our ACK on, as it does for the peer. */
  initialWindow(bytes: number): void {
    this.#unacked[this.#unacked.length - 1] = bytes;
  }

  /** The peer widens a window; gives by how much the runtime is to be told that it does. */
  granted(id: number, bytes: number): number {
    if (id === 0) return this.#connection.grant(bytes);
    const stream = this.#streams.get(id);
    // Of a stream that we ended the runtime may keep a window still, which is not to overflow.
    if (stream === undefined) return id > this.#lastStream ? bytes : 0;
    const news = stream.grant(bytes);
    this.#place(stream);
    return news;
  }

  /** The runtime sent a frame. */
  sent({ type, flags, stream: id }: FrameHeader): void {
    const { headers, continuation, data, rstStream, settings } = FrameType;
    if (type === settings && (flags & FrameFlag.ack) !== 0) {
      this.#initial = this.#unacked.shift() ?? this.#initial;
      for (const stream of this.#streams.values()) this.#place(stream);
    }
    if (type === headers || type === continuation) {
      this.#inHeaders = (flags & FrameFlag.endHeaders) === 0;
    }
    const ends = (type === headers || type === data) && (flags & FrameFlag.endStream) !== 0;
    if (ends || type === rstStream) return this.close(id);
    const stream = type === headers ? this.#streams.get(id) : undefined;
    if (stream === undefined) return;
    stream.begun = true;
    this.#place(stream);
  }

  /** Has bytes sent on a stream, unless that is closed. Those before them must all be taken. */
  send(id: number, outgoing: Outgoing): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return outgoing.dropped?.();
    stream.take(outgoing);
    this.#place(stream);
  }

  /** Nothing more is sent on a stream. */
  close(id: number): void {
    const stream = this.#streams.get(id);
    if (stream !== undefined) this.#ready.delete(stream);
    this.#streams.delete(id);
    stream?.outgoing?.dropped?.();
  }

  /** Fills a buffer from its start with whole frames. */
  fill(buffer: Uint8Array): Filled {
    const shares = new Map<Outgoing, number>();
    let at = 0;
    // A stream that is placed anew comes again in this loop, after the others.
    for (const stream of this.#ready) {
      const room = Math.min(buffer.length - at - FRAME_HEADER_LENGTH, this.#limiter);
      if (room <= 0) break;
      const length = Math.min(
        room,
        stream.left,
        this.#initial + stream.balance,
        DEFAULT_MAX_FRAME_SIZE,
      );
      shares.set(stream.outgoing!, (shares.get(stream.outgoing!) ?? 0) + length);
      writeHeader({ length, type: FrameType.data, flags: 0, stream: stream.id }, buffer, at);
      stream.move(buffer, at + FRAME_HEADER_LENGTH, length);
      at += FRAME_HEADER_LENGTH + length;
      this.#connection.spend(length);
      this.#ready.delete(stream);
      this.#place(stream);
    }
    return { length: at, shares };
  }

  get #limiter(): number {
    return INITIAL_WINDOW + this.#connection.balance;
  }

  #place(stream: Stream): void {
    const isReady = stream.begun && stream.left > 0 && this.#initial + stream.balance > 0;
    if (isReady) this.#ready.add(stream);
    else this.#ready.delete(stream);
  }
}
