/**
 * HTTP/2 frames as far as the gate looks at them (RFC 9113, sections 4 and 6).
 *
 * @module
 */

/** Bytes of a frame header: length (3), type (1), flags (1), stream (4). */
export const FRAME_HEADER_LENGTH = 9;

/** What a client sends before its first frame (RFC 9113, section 3.4). */
export const PREFACE: Uint8Array = new TextEncoder().encode("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

/** Frame types. */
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

/** Flags; `ack` and `endStream` share a bit and never a frame type. */
export const FrameFlag = { ack: 1, endStream: 1, endHeaders: 4 } as const;

/** Identifier of `SETTINGS_INITIAL_WINDOW_SIZE`. */
export const INITIAL_WINDOW_SETTING = 4;

/** Identifier of `SETTINGS_MAX_FRAME_SIZE`. */
export const MAX_FRAME_SIZE_SETTING = 5;

/** `SETTINGS_MAX_FRAME_SIZE` until told otherwise. Bytes. */
export const DEFAULT_MAX_FRAME_SIZE = 16_384;

/** Our receive window, per stream and per connection: about 1 MB/s at a 600 ms round trip. Bytes. */
export const RECEIVE_WINDOW = 1_048_576;

/** A complete PING frame with a payload of zeros. */
export const PING_FRAME: Uint8Array = Uint8Array.of(0, 0, 8, FrameType.ping, ...new Uint8Array(13));

/** A frame header. */
export interface FrameHeader {
  /** Length of the payload. Bytes. */
  readonly length: number;
  readonly type: number;
  readonly flags: number;
  /** 0: the connection. */
  readonly stream: number;
}

/** Writes a frame header at `at`. */
export function writeHeader(header: FrameHeader, to: Uint8Array, at: number): void {
  writeUint32(header.length * 256 + header.type, to, at);
  to[at + 4] = header.flags;
  writeUint32(header.stream, to, at + 5);
}

/** Writes four bytes at `at`, the highest first. */
export function writeUint32(value: number, to: Uint8Array, at: number): void {
  for (let i = 0; i < 4; i++) to[at + i] = value >>> (24 - 8 * i);
}

/** Reads four bytes at `at`, the highest first. */
export function uint32(bytes: readonly number[], at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>>
    0;
}

/** Takes the payload of a SETTINGS frame, however it is cut, and tells each value of one setting. */
export function settingReader(
  id: number,
  tell: (value: number) => void,
): (bytes: Uint8Array) => void {
  const entry: number[] = [];
  return (bytes) => {
    for (const byte of bytes) {
      if (entry.push(byte) < 6) continue;
      if (((entry[0]! << 8) | entry[1]!) === id) tell(uint32(entry, 2));
      entry.length = 0;
    }
  };
}

/** Collects the nine bytes of a frame header, however they come. */
export class HeaderReader {
  readonly #bytes = new Uint8Array(FRAME_HEADER_LENGTH);
  #length = 0;

  /** How many bytes of an unfinished header are held. */
  get held(): number {
    return this.#length;
  }

  /** A copy of the bytes of the header last read. */
  get bytes(): Uint8Array {
    return this.#bytes.slice();
  }

  /** Takes bytes of `chunk` from `at`; gives how many, at most what is missing. */
  take(chunk: Uint8Array, at: number): number {
    const count = Math.min(FRAME_HEADER_LENGTH - this.#length, chunk.length - at);
    for (let i = 0; i < count; i++) this.#bytes[this.#length + i] = chunk[at + i]!;
    this.#length += count;
    return count;
  }

  /** The header, once complete; reading it makes room for the next. */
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
