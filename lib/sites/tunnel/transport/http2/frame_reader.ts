/** Splits a tunnel's input into frames, and applies the rules of the frame filter to each. */

import {
  FRAME_LIMITS,
  type FrameLimits,
  FrameRules,
} from "../../../../core/net/http2/frame_rules.ts";
import {
  FrameFlag,
  type FrameHeader,
  FrameType,
  HeaderReader,
  PREFACE,
} from "../../../../core/net/http2/frames.ts";

/** The peer broke the protocol, which ends the tunnel. */
export class ProtocolError extends Error {
  override readonly name = "ProtocolError";
}

export interface FrameHandler {
  /** Receives the payload of DATA frames in parts, as it arrives. */
  data(stream: number, bytes: Uint8Array): void;
  /** Receives each complete frame. For DATA, the payload is empty. */
  frame(header: FrameHeader, payload: Uint8Array): void;
}

/** The largest DATA frame, and the largest of any other type, in bytes. */
export const MAX_DATA_FRAME = 262_144;
const MAX_OTHER_FRAME = 4096;

const LIMITS: FrameLimits = {
  ...FRAME_LIMITS,
  // Every aborted client is a reset, so a limit would let clients end the tunnel.
  resets: { perSecond: 0, burst: Infinity },
  continuations: 0,
};

const PRIORITY_FLAG = 0x20;
const EMPTY: Uint8Array = new Uint8Array(0);

export class FrameReader {
  /** Number of frames received. */
  frames = 0;
  /** Both ends take a client's rules, because both read GOAWAY and expect SETTINGS first. */
  readonly #rules = new FrameRules("client", LIMITS);
  readonly #headers = new HeaderReader();
  readonly #handler: FrameHandler;
  #prefaceRead: number;
  #header: FrameHeader | undefined;
  #payload = EMPTY;
  #missing = 0;

  constructor(handler: FrameHandler, expectsPreface: boolean) {
    this.#handler = handler;
    this.#prefaceRead = expectsPreface ? 0 : PREFACE.length;
    this.#rules.allowFrameSize(MAX_DATA_FRAME);
  }

  /** Throws a {@link ProtocolError}. `now` is in milliseconds. */
  read(chunk: Uint8Array, now: number): void {
    let at = this.#readPreface(chunk);
    while (at < chunk.length) {
      if (this.#header === undefined) {
        at += this.#headers.take(chunk, at);
        this.#header = this.#headers.read();
        if (this.#header === undefined) return;
        this.#begin(this.#header, now);
      }
      const header = this.#header;
      const part = chunk.subarray(at, at + this.#missing);
      if (header.type !== FrameType.data) this.#payload.set(part, header.length - this.#missing);
      else if (part.length > 0) this.#handler.data(header.stream, part);
      at += part.length;
      this.#missing -= part.length;
      if (this.#missing > 0) return;
      this.#header = undefined;
      this.#handler.frame(header, this.#payload);
    }
  }

  #readPreface(chunk: Uint8Array): number {
    // A refusal is a GOAWAY without a preface. Its length starts with a zero.
    if (this.#prefaceRead === 0 && chunk[0] === 0) this.#prefaceRead = PREFACE.length;
    let at = 0;
    while (this.#prefaceRead < PREFACE.length && at < chunk.length) {
      if (chunk[at++] !== PREFACE[this.#prefaceRead++]) {
        throw new ProtocolError("no HTTP/2 preface");
      }
    }
    return at;
  }

  #begin(header: FrameHeader, now: number): void {
    const { type, flags, length } = header;
    this.frames++;
    const action = this.#rules.check(header, now);
    if (typeof action === "object") throw new ProtocolError(action.detail);
    const isData = type === FrameType.data;
    if (
      (isData || type === FrameType.headers) && (flags & (FrameFlag.padded | PRIORITY_FLAG)) !== 0
    ) {
      throw new ProtocolError("a frame with padding or a priority");
    }
    if (!isData && length > MAX_OTHER_FRAME) {
      throw new ProtocolError(`a frame of type ${type} has ${length} bytes`);
    }
    this.#payload = isData ? EMPTY : new Uint8Array(length);
    this.#missing = length;
  }
}
