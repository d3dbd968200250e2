/**
 * Tracks the frame boundaries of one HTTP/2 connection in both directions, across arbitrary chunks.
 * It drops or rejects the frames that must not reach the runtime's HTTP/2, and does no I/O.
 */
import type { DataFrames } from "./data_frames.ts";
import {
  FRAME_HEADER_LENGTH,
  FrameFlag,
  type FrameHeader,
  FrameType,
  HeaderReader,
  INITIAL_WINDOW_SETTING,
  PING_FRAME,
  PREFACE,
  settingReader,
  uint32,
  WINDOW_UPDATE_LENGTH,
  writeHeader,
  writeWindowUpdate,
} from "./frames.ts";
import {
  FRAME_LIMITS,
  type FrameLimits,
  FrameRules,
  type Side,
  type Violation,
  violation,
} from "./frame_rules.ts";
import type { PayloadReader } from "./inbound_data.ts";
import { OutboundScanner } from "./outbound_scanner.ts";
import type { ConnectionTraffic } from "./traffic.ts";

/** The content of a server's GOAWAY frame (RFC 9113, section 6.8). */
export interface DrainNotice {
  /** HTTP/2 error code; 0 is a graceful shutdown. */
  readonly code: number;
  /** The last stream that the server may have processed. */
  readonly lastStream: number;
  /** The debug data as a string, truncated to {@link DEBUG_BYTES} bytes. */
  readonly debug: string;
}

/** Payload bytes of a stream that was taken over from the runtime. */
export interface DirectData {
  readonly reader: PayloadReader;
  readonly bytes: Uint8Array;
}

/** The result of scanning an inbound chunk. */
export interface ScanResult {
  /** The bytes to forward, in order. */
  readonly pass: readonly Uint8Array[];
  /** The DATA payload that bypasses the runtime, in order. */
  readonly direct: readonly DirectData[];
  /** A PING frame that the caller must answer, because the runtime will not see it. */
  readonly ping?: Uint8Array | undefined;
  /** Number of dropped frames. */
  readonly dropped: number;
  /** Client only. Set if the server sent GOAWAY; no later bytes are forwarded. */
  readonly drain?: DrainNotice | undefined;
  /** Set if the connection must be closed; no later bytes are forwarded. */
  readonly violation?: Violation | undefined;
}

/** Maximum bytes of GOAWAY debug data to keep. */
export const DEBUG_BYTES = 512;

const BAD_PADDING = { violation: violation("protocol", "the padding of a DATA frame is too long") };
const OVERRUN = { violation: violation("protocol", "DATA beyond the flow-control window") };

interface DirectFrame {
  readonly header: FrameHeader;
  readonly reader: PayloadReader;
  /** Bytes of padding at the end of the frame. Undefined until the Pad Length field arrives. */
  padding: number | undefined;
}

export class FrameScanner {
  readonly #rules: FrameRules;
  readonly #header = new HeaderReader();
  readonly #outbound: OutboundScanner;
  readonly #data: DataFrames | undefined;
  readonly #traffic: ConnectionTraffic | undefined;
  /** Parses the payload of the SETTINGS frame that is arriving. */
  #settings: ((bytes: Uint8Array) => void) | undefined;
  /** The WINDOW_UPDATE that is arriving. If `#data` is set, it is withheld until complete. */
  #update: FrameHeader | undefined;
  #increment = 0;
  /** The DATA frame that is arriving, if it bypasses the runtime. */
  #direct: DirectFrame | undefined;
  #preface: number;
  #payload = 0;
  #frames = 0;
  #mode: "pass" | "drop" | "goaway" = "pass";
  #goaway: number[] = [];
  #terminal: Pick<ScanResult, "drain" | "violation"> | undefined;
  /** Client only. A graceful GOAWAY that leaves this stream open is dropped, and ends nothing. */
  onlyStream: number | undefined;

  /** Pass `data` if it sends this connection's DATA in place of the runtime. */
  constructor(
    side: Side,
    limits: FrameLimits = FRAME_LIMITS,
    data?: DataFrames,
    traffic?: ConnectionTraffic,
  ) {
    this.#traffic = traffic;
    this.#data = data;
    this.#rules = new FrameRules(side, limits, () => traffic?.pingAnswered() ?? false);
    this.#outbound = new OutboundScanner(
      this.#rules,
      side === "client" ? PREFACE.length : 0,
      data,
      traffic,
    );
    this.#preface = side === "server" ? PREFACE.length : 0;
  }

  /** Whether the client's preface is still incomplete. Always false on the client side. */
  get awaitsPreface(): boolean {
    return this.#preface > 0;
  }

  /** Bytes still to come of a frame that is being forwarded. */
  get unfinished(): number {
    return this.#mode === "pass" ? this.#payload : 0;
  }

  /** Number of frames received. */
  get frames(): number {
    return this.#frames;
  }

  /** Whether the output is at a frame boundary outside a header block, so any frame may follow. */
  get atFrameBoundary(): boolean {
    return this.#outbound.atFrameBoundary;
  }

  /** Records outbound bytes. */
  outbound(chunk: Uint8Array): void {
    this.#outbound.scan(chunk);
  }

  /**
   * Filters inbound bytes. `now` is in milliseconds. Returns views of `chunk` if possible.
   * `mayAnswer` says that the caller can answer a PING at once.
   */
  inbound(chunk: Uint8Array, now: number, mayAnswer = false): ScanResult {
    const out = new ForwardedBytes(chunk, mayAnswer);
    if (this.#terminal === undefined) this.#read(chunk, now, out);
    const { pieces: pass, direct, ping, dropped } = out;
    return { pass, direct, ping, dropped, ...this.#terminal };
  }

  #read(chunk: Uint8Array, now: number, out: ForwardedBytes): void {
    let at = 0;
    if (this.#preface > 0) {
      at = this.#readPreface(chunk);
      if (this.#preface > 0) return;
      out.insert(PREFACE, at);
    }
    while (at < chunk.length) {
      const start = at;
      if (this.#payload > 0) {
        at += this.#readPayload(chunk, at);
        if (this.#mode !== "pass") out.skipTo(at);
        if (this.#direct !== undefined) this.#readDirect(this.#direct, chunk, start, at, out);
      } else {
        at += this.#header.take(chunk, at);
        this.#readHeader(now, start, at, out);
      }
      if (this.#terminal !== undefined) return;
      if (this.#payload > 0) continue;
      if (this.#update !== undefined) this.#passUpdate(this.#update, at, out);
      if (this.#direct !== undefined) this.#passEnd(this.#direct.header, at, out);
    }
    if (this.#header.held === 0) out.passUntil(at);
  }

  #readPreface(chunk: Uint8Array): number {
    const count = Math.min(this.#preface, chunk.length);
    const start = PREFACE.length - this.#preface;
    if (!chunk.subarray(0, count).every((byte, i) => byte === PREFACE[start + i])) {
      this.#terminal = { violation: violation("preface", "no HTTP/2 preface") };
      return 0;
    }
    this.#preface -= count;
    return count;
  }

  #readPayload(chunk: Uint8Array, at: number): number {
    const count = Math.min(this.#payload, chunk.length - at);
    this.#payload -= count;
    this.#settings?.(chunk.subarray(at, at + count));
    for (let i = 0; this.#update !== undefined && i < count; i++) {
      this.#increment = (this.#increment << 8) | chunk[at + i]!;
    }
    if (this.#mode === "goaway") {
      const missing = 8 + DEBUG_BYTES - this.#goaway.length;
      this.#goaway.push(...chunk.subarray(at, at + Math.min(count, missing)));
      if (this.#payload === 0) this.#goneAway(readGoaway(this.#goaway.splice(0)));
    }
    return count;
  }

  #goneAway(drain: DrainNotice): void {
    const isSpared = drain.code === 0 && drain.lastStream >= (this.onlyStream ?? Infinity);
    if (!isSpared) this.#terminal = { drain };
  }

  /** Handles a frame header. The bytes from `start` to `end` are its part in this chunk. */
  #readHeader(now: number, start: number, end: number, out: ForwardedBytes): void {
    const header = this.#header.read();
    if (header === undefined) { // withhold a partial header until it is complete
      out.passUntil(start);
      return;
    }
    this.#frames++;
    const action = this.#rules.check(header, now);
    if (typeof action === "object") {
      out.passUntil(start);
      this.#terminal = { violation: action };
      return;
    }
    if (this.#data !== undefined) this.#trackFlowControl(header, this.#data);
    if (header.type === FrameType.data) this.#traffic?.received(header.stream, header.length);
    if (header.type === FrameType.windowUpdate) this.#update = header;
    const isWithheld = this.#direct !== undefined ||
      (this.#update !== undefined && this.#data !== undefined) ||
      (header.type === FrameType.ping && (header.flags & FrameFlag.ack) === 0 &&
        out.takePing(start, end));
    this.#mode = isWithheld ? "drop" : action;
    this.#payload = header.length;
    if (this.#mode !== "pass") {
      out.passUntil(start);
      out.drop(end);
    } else if (end - start < FRAME_HEADER_LENGTH) {
      out.insert(this.#header.bytes, end); // its first bytes were in an earlier chunk
    }
  }

  #trackFlowControl(header: FrameHeader, data: DataFrames): void {
    data.received(header);
    this.#settings = header.type === FrameType.settings
      ? settingReader(INITIAL_WINDOW_SETTING, (bytes) => data.initialWindow(bytes))
      : undefined;
    const reader = data.inbound.received(header);
    if (reader === undefined) return;
    const isPadded = (header.flags & FrameFlag.padded) !== 0;
    this.#direct = { header, reader, padding: isPadded ? undefined : 0 };
    if (isPadded && header.length === 0) this.#terminal = BAD_PADDING;
    if (data.inbound.overrun) this.#terminal = OVERRUN;
  }

  /** Collects the payload bytes from `start` to `end`, without any padding. */
  #readDirect(
    frame: DirectFrame,
    chunk: Uint8Array,
    start: number,
    end: number,
    out: ForwardedBytes,
  ): void {
    frame.padding ??= chunk[start++]!;
    if (frame.padding > 0 && frame.padding >= frame.header.length) this.#terminal = BAD_PADDING;
    end -= Math.max(0, frame.padding - this.#payload);
    if (end > start) out.direct.push({ reader: frame.reader, bytes: chunk.subarray(start, end) });
  }

  /** Finishes a DATA frame that bypassed the runtime, which must still see the end of a stream. */
  #passEnd({ type, flags, stream }: FrameHeader, end: number, out: ForwardedBytes): void {
    this.#direct = undefined;
    if ((flags & FrameFlag.endStream) === 0) return;
    const frame = new Uint8Array(FRAME_HEADER_LENGTH);
    writeHeader({ length: 0, type, flags: FrameFlag.endStream, stream }, frame, 0);
    out.insert(frame, end);
  }

  /**
   * Forwards the part of a WINDOW_UPDATE that the runtime needs. A zero increment is also
   * forwarded, because it is a protocol error that the runtime must handle.
   */
  #passUpdate(header: FrameHeader, end: number, out: ForwardedBytes): void {
    this.#update = undefined;
    const granted = this.#increment & 0x7fff_ffff;
    this.#traffic?.credit(header.stream, granted);
    if (this.#data === undefined) return; // the frame passes unchanged
    const increment = this.#data.granted(header.stream, granted);
    if (increment === 0 && granted > 0) return;
    const frame = new Uint8Array(WINDOW_UPDATE_LENGTH);
    writeWindowUpdate(header.stream, increment, frame, 0);
    out.insert(frame, end);
  }
}

/** Collects the parts of a chunk to forward, in as few pieces as possible. */
class ForwardedBytes {
  readonly pieces: Uint8Array[] = [];
  readonly direct: DirectData[] = [];
  ping: Uint8Array | undefined;
  dropped = 0;
  readonly #chunk: Uint8Array;
  readonly #mayAnswer: boolean;
  #from = 0;

  constructor(chunk: Uint8Array, mayAnswer: boolean) {
    this.#chunk = chunk;
    this.#mayAnswer = mayAnswer;
  }

  /**
   * Takes the PING whose header lies between `start` and `end`, if the chunk holds all of it.
   * A PING that follows forwarded frames is left to the runtime, which answers them first.
   */
  takePing(start: number, end: number): boolean {
    if (!this.#mayAnswer || this.ping !== undefined) return false;
    if (this.pieces.length > 0 || this.#from < start) return false;
    const frameEnd = start + PING_FRAME.length;
    if (end - start < FRAME_HEADER_LENGTH || frameEnd > this.#chunk.length) return false;
    this.ping = this.#chunk.subarray(start, frameEnd);
    return true;
  }

  passUntil(at: number): void {
    if (at > this.#from) this.pieces.push(this.#chunk.subarray(this.#from, at));
    this.#from = at;
  }

  skipTo(at: number): void {
    this.#from = at;
  }

  drop(end: number): void {
    this.dropped++;
    this.#from = end;
  }

  /** Forwards `bytes` in place of the chunk's bytes up to `end`. */
  insert(bytes: Uint8Array, end: number): void {
    this.pieces.push(bytes);
    this.#from = end;
  }
}

function readGoaway(bytes: readonly number[]): DrainNotice {
  return {
    lastStream: uint32(bytes, 0) & 0x7fff_ffff,
    code: uint32(bytes, 4),
    debug: new TextDecoder().decode(Uint8Array.from(bytes.slice(8))),
  };
}
