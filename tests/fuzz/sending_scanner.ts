/**
 * A server connection that sends DATA, bypassing the runtime, on every stream that a fuzzed peer
 * opens.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { assert } from "@std/assert";
import { DataFrames } from "../../lib/core/net/http2/data_frames.ts";
import { FRAME_LIMITS, type Violation } from "../../lib/core/net/http2/frame_rules.ts";
import { FrameScanner } from "../../lib/core/net/http2/frame_scanner.ts";
import { ConnectionTraffic } from "../../lib/core/net/http2/traffic.ts";
import { concat, FrameFlag, FrameType, PREFACE } from "../core/net/http2/frames.ts";
import type { Frame, Log } from "./frame_log.ts";

/** A response larger than the initial flow-control window. */
const RESPONSE = { pieces: [new Uint8Array(70_000)], length: 70_000, taken: () => {} };
const batch = Buffer.alloc(40_000);

/** Throws if DATA is sent on a stream that is not open, or exceeds the connection window. */
export class SendingScanner {
  readonly #data = new DataFrames();
  readonly #traffic = new ConnectionTraffic(() => 0);
  readonly #scanner = new FrameScanner("server", FRAME_LIMITS, this.#data, this.#traffic);
  readonly #passed: Uint8Array[] = [];
  readonly #open = new Set<number>();
  readonly #log: Log;
  readonly #reads: boolean;
  readonly #direct: Uint8Array[] = [];
  /** The offsets at which DATA is sent. Fixing them makes the result independent of chunking. */
  readonly #turns: ReadonlySet<number>;
  #violation: Violation | undefined;
  #window = 65_535;
  #next = 0;

  /** With `reads`, it also takes over the inbound DATA of those streams, and answers PINGs. */
  constructor(log: Log, reads = false) {
    this.#log = log;
    this.#reads = reads;
    this.#turns = new Set([...log.marks.map(({ at }) => at), log.bytes.length]);
  }

  /** The bytes passed to the runtime and past it, the violation if any, and the remaining window. */
  get result(): {
    passed: Uint8Array;
    direct: Uint8Array;
    violation: Violation | undefined;
    window: number;
  } {
    const [passed, direct] = [concat(...this.#passed), concat(...this.#direct)];
    return { passed, direct, violation: this.#violation, window: this.#window };
  }

  /** Handles bytes written by the runtime. */
  outbound(bytes: Uint8Array): void {
    this.#scanner.outbound(bytes);
  }

  /** Handles inbound bytes. `to` is the total received so far. */
  inbound(bytes: Uint8Array, now: number, to: number): void {
    const { pass, direct, ping, violation } = this.#scanner.inbound(bytes, now, this.#reads);
    // A PING is taken only ahead of all that passes, so putting it back restores the order.
    this.#passed.push(...(ping === undefined ? [] : [ping]), ...pass);
    for (const { reader, bytes } of direct) reader.read(bytes);
    this.#violation = violation;
    if (violation !== undefined || !this.#turns.has(to)) return;
    for (const frame of this.#log.frames.slice(this.#next)) {
      if (frame.judged + frame.length > to) break;
      this.#answer(frame);
      this.#next++;
    }
    while (this.#data.ready) this.#send();
    for (const id of this.#open) {
      const { sent, delivered } = this.#traffic.of(id);
      assert(delivered >= 0 && delivered <= sent, "delivered bytes do not exceed sent bytes");
    }
  }

  #answer({ type, flags, stream, judged }: Frame): void {
    if (type === FrameType.rstStream) this.#open.delete(stream);
    if (type === FrameType.windowUpdate && stream === 0) {
      this.#window += new DataView(this.#log.bytes.buffer).getUint32(judged) & 0x7fff_ffff;
    }
    if (type === FrameType.settings && (flags & FrameFlag.ack) === 0) {
      this.#data.sent({ type, flags: FrameFlag.ack, stream, length: 0 });
    }
    if (type !== FrameType.headers || this.#open.has(stream)) return;
    this.#open.add(stream);
    this.#traffic.of(stream);
    if (this.#reads) {
      this.#data.inbound.attach(stream, { relayed: 0, read: (bytes) => this.#direct.push(bytes) });
    }
    this.#data.sent({ type, flags: FrameFlag.endHeaders, stream, length: 0 });
    this.#data.send(stream, RESPONSE);
  }

  #send(): void {
    const { length } = this.#data.fill(batch);
    assert(length > 0, "a ready sender produces bytes");
    for (const frame of framesIn(batch.subarray(0, length))) {
      if (this.#reads && frame[3] === FrameType.windowUpdate) continue;
      assert(frame.length > 9 && frame.length <= 9 + 16_384, "the DATA frame size is valid");
      assert(this.#open.has(frame.readUInt32BE(5)), "DATA goes to an open stream");
      this.#traffic.sent(frame.readUInt32BE(5), frame.length - 9);
      this.#window -= frame.length - 9;
      assert(this.#window >= 0, "the connection window is not exceeded");
    }
  }
}

/** Returns the frames after the preface, without those of the given types. */
export function withoutFrames(passed: Uint8Array, ...types: number[]): Uint8Array {
  const frames = framesIn(Buffer.from(passed.subarray(PREFACE.length)));
  return concat(...frames.filter((frame) => !types.includes(frame[3]!)));
}

function* framesIn(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length;) yield bytes.subarray(at, at += 9 + bytes.readUIntBE(at, 3));
}
