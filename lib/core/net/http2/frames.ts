/** The parts of HTTP/2 framing that `Http2Filter` needs (RFC 9113, sections 4 and 6). */
import { Buffer } from "node:buffer";

/** Bytes of a frame header: length (3), type (1), flags (1), stream (4). */
export const FRAME_HEADER_LENGTH = 9;

/** The client connection preface (RFC 9113, section 3.4). */
export const PREFACE: Uint8Array = new TextEncoder().encode("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

export const FrameType = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goaway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

/** `ack` and `endStream` share a bit, but no frame type uses both. */
export const FrameFlag = { ack: 1, endStream: 1, endHeaders: 4, padded: 8 } as const;

/** Identifier of `SETTINGS_INITIAL_WINDOW_SIZE`. */
export const INITIAL_WINDOW_SETTING = 4;

/** Identifier of `SETTINGS_MAX_FRAME_SIZE`. */
export const MAX_FRAME_SIZE_SETTING = 5;

/** The initial value of `SETTINGS_MAX_FRAME_SIZE`, in bytes. */
export const DEFAULT_MAX_FRAME_SIZE = 16_384;

/** Receive window per stream and per connection, in bytes: about 1 MB/s at a 600 ms round trip. */
export const RECEIVE_WINDOW = 1_048_576;

/** A complete PING frame with a payload of zeros. */
export const PING_FRAME: Uint8Array = Uint8Array.of(0, 0, 8, FrameType.ping, ...new Uint8Array(13));

/** Returns the answer to a complete PING frame. */
export function pingAck(ping: Uint8Array): Uint8Array {
  const ack = Buffer.allocUnsafe(PING_FRAME.length);
  ack.set(ping);
  writeHeader({ length: 8, type: FrameType.ping, flags: FrameFlag.ack, stream: 0 }, ack, 0);
  return ack;
}

export interface FrameHeader {
  /** Payload length in bytes. */
  readonly length: number;
  readonly type: number;
  readonly flags: number;
  /** Stream ID, or 0 for the connection. */
  readonly stream: number;
}

/** Writes a frame header at offset `at`. */
export function writeHeader(header: FrameHeader, to: Uint8Array, at: number): void {
  writeUint32(header.length * 256 + header.type, to, at);
  to[at + 4] = header.flags;
  writeUint32(header.stream, to, at + 5);
}

/** Bytes of a WINDOW_UPDATE frame, with its header. */
export const WINDOW_UPDATE_LENGTH = FRAME_HEADER_LENGTH + 4;

/** Writes a WINDOW_UPDATE frame at offset `at`. Returns the offset after it. */
export function writeWindowUpdate(
  stream: number,
  increment: number,
  to: Uint8Array,
  at: number,
): number {
  writeHeader({ length: 4, type: FrameType.windowUpdate, flags: 0, stream }, to, at);
  writeUint32(increment, to, at + FRAME_HEADER_LENGTH);
  return at + WINDOW_UPDATE_LENGTH;
}

/** Writes a big-endian 32-bit integer at offset `at`. */
export function writeUint32(value: number, to: Uint8Array, at: number): void {
  for (let i = 0; i < 4; i++) to[at + i] = value >>> (24 - 8 * i);
}

/** Reads a big-endian 32-bit integer at offset `at`. */
export function uint32(bytes: ArrayLike<number>, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>>
    0;
}

/** Returns an incremental parser for a SETTINGS payload that reports each value of setting `id`. */
export function settingReader(
  id: number,
  onValue: (value: number) => void,
): (bytes: Uint8Array) => void {
  const entry: number[] = [];
  return (bytes) => {
    for (const byte of bytes) {
      if (entry.push(byte) < 6) continue;
      if (((entry[0]! << 8) | entry[1]!) === id) onValue(uint32(entry, 2));
      entry.length = 0;
    }
  };
}

/** Assembles a nine-byte frame header that may span chunks. */
export class HeaderReader {
  readonly #bytes = new Uint8Array(FRAME_HEADER_LENGTH);
  #length = 0;

  /** Number of bytes buffered for an incomplete header. */
  get held(): number {
    return this.#length;
  }

  /** A copy of the bytes of the header last read. */
  get bytes(): Uint8Array {
    return this.#bytes.slice();
  }

  /** Consumes up to the rest of the header from `chunk` at `at`. Returns the byte count. */
  take(chunk: Uint8Array, at: number): number {
    const count = Math.min(FRAME_HEADER_LENGTH - this.#length, chunk.length - at);
    for (let i = 0; i < count; i++) this.#bytes[this.#length + i] = chunk[at + i]!;
    this.#length += count;
    return count;
  }

  /** Returns the header if it is complete, and resets the reader for the next one. */
  read(): FrameHeader | undefined {
    if (this.#length < FRAME_HEADER_LENGTH) return undefined;
    this.#length = 0;
    const b = this.#bytes;
    return {
      length: (b[0]! << 16) | (b[1]! << 8) | b[2]!,
      type: b[3]!,
      flags: b[4]!,
      stream: ((b[5]! & 0x7f) << 24) | (b[6]! << 16) | (b[7]! << 8) | b[8]!,
    };
  }
}
