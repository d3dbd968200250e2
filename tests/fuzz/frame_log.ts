/**
 * The oracle for the HTTP/2 filter. It parses a connection's complete input into frames and decides
 * which must and must not pass. It does not reimplement the filter, so it does not predict every
 * disconnect.
 *
 * @module
 */
import { assert } from "@std/assert";
import { FRAME_LIMITS } from "../../lib/core/net/http2/frame_rules.ts";
import type { Side } from "../../lib/core/net/http2/frame_rules.ts";
import { concat, FrameFlag, FrameType, PREFACE } from "../core/net/http2/frames.ts";
import type { Connection, Step } from "./frame_strings.ts";

/** An inbound frame. The last one may be truncated. */
export interface Frame {
  readonly start: number;
  /** The offset at which the header ends. */
  readonly judged: number;
  readonly end: number;
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly length: number;
  /** Whether the frame is an ACK of an outstanding PING or SETTINGS frame. */
  readonly asked: boolean;
  /** The maximum frame size in effect, in bytes. */
  readonly allowed: number;
}

/** An event that occurs after `at` inbound bytes. */
export interface Mark {
  readonly at: number;
  readonly sent: Uint8Array | undefined;
  /** In milliseconds. */
  readonly now: number;
}

/** A connection's inbound bytes, with its outbound writes and clock changes. */
export interface Log {
  readonly side: Side;
  readonly bytes: Uint8Array;
  readonly marks: readonly Mark[];
  /** Empty if the client did not start with the preface. */
  readonly frames: readonly Frame[];
  readonly hasPreface: boolean;
}

/** Parses a connection. */
export function logOf({ side, steps }: Connection): Log {
  const { bytes, marks } = flatten(steps);
  const preface = side === "server" ? PREFACE.length : 0;
  const hasPreface = bytes.length >= preface &&
    (preface === 0 || PREFACE.every((byte, at) => bytes[at] === byte));
  const all = hasPreface ? [...framesOf(bytes, preface, marks)] : [];
  // Everything after a server's GOAWAY is ignored.
  const last = side === "client" ? all.findIndex(({ type }) => type === FrameType.goaway) : -1;
  const frames = last < 0 ? all : all.slice(0, last + 1);
  return { side, bytes, marks, frames, hasPreface };
}

function flatten(steps: readonly Step[]): Pick<Log, "bytes" | "marks"> {
  const marks: Mark[] = [];
  let [at, now] = [0, 0];
  for (const step of steps) {
    if ("comes" in step) {
      now += step.after;
      marks.push({ at, now, sent: undefined });
      at += step.comes.length;
    } else marks.push({ at, now, sent: step.sent });
  }
  const bytes = concat(...steps.map((step) => "comes" in step ? step.comes : new Uint8Array()));
  return { bytes, marks };
}

function* framesOf(bytes: Uint8Array, from: number, marks: readonly Mark[]): Iterable<Frame> {
  const answered = { pings: 0, settings: 0 };
  for (let start = from; start + 9 <= bytes.length;) {
    const judged = start + 9;
    const header = headerAt(bytes, start);
    const { type, flags, length } = header;
    const asked = sentBefore(marks, judged);
    let isAsked = false;
    for (
      const [kind, of] of [["pings", FrameType.ping], ["settings", FrameType.settings]] as const
    ) {
      if (type !== of || (flags & FrameFlag.ack) === 0 || answered[kind] >= asked[kind]) continue;
      answered[kind]++;
      isAsked = true;
    }
    const end = Math.min(judged + length, bytes.length);
    yield { ...header, start, judged, end, asked: isAsked, allowed: asked.allowed };
    start = judged + length;
  }
}

function headerAt(bytes: Uint8Array, at: number) {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, 9);
  return {
    length: view.getUint32(0) >>> 8,
    type: view.getUint8(3),
    flags: view.getUint8(4),
    stream: view.getUint32(5) & 0x7fff_ffff,
  };
}

/**
 * Returns the PINGs and SETTINGS sent, and the frame size allowed, before inbound offset `judged`.
 */
function sentBefore(marks: readonly Mark[], judged: number) {
  let [pings, settings, allowed] = [0, 0, 16_384];
  for (const { at, sent } of marks) {
    if (sent === undefined || at >= judged) continue;
    const from = PREFACE.every((byte, i) => sent[i] === byte) ? PREFACE.length : 0;
    for (let start = from; start < sent.length;) {
      const { type, flags, length } = headerAt(sent, start);
      if ((flags & FrameFlag.ack) === 0 && type === FrameType.ping) pings++;
      if ((flags & FrameFlag.ack) === 0 && type === FrameType.settings) {
        settings++;
        if (length === 6 && sent[start + 10] === 5) allowed = 65_536;
      }
      start += 9 + length;
    }
  }
  return { pings, settings, allowed };
}

/**
 * Whether the frame must be dropped, because it is unsafe for the runtime (ADR 1) or of no use to
 * it.
 */
export function isDropped({ type, flags, asked }: Frame): boolean {
  if (type === FrameType.goaway || type === FrameType.pushPromise) return true;
  if (type === FrameType.ping || type === FrameType.settings) {
    return (flags & FrameFlag.ack) !== 0 && !asked;
  }
  return type > FrameType.continuation;
}

/** Whether the frame must end the connection. */
export function mustEnd({ type, length, allowed }: Frame): boolean {
  return type === FrameType.pushPromise || length > allowed;
}

/** The expected output of a connection that no frame ends. */
export interface ExpectedOutput {
  readonly bytes: Uint8Array;
  /** For each frame, the number of bytes that pass before it. */
  readonly before: readonly number[];
}

/**
 * Returns the expected output for the first `at` inbound bytes, assuming no frame ends the
 * connection.
 */
export function expectedOutput(log: Log, at = log.bytes.length): ExpectedOutput {
  const pieces = log.hasPreface && log.side === "server" && at >= PREFACE.length ? [PREFACE] : [];
  const before: number[] = [];
  let length = pieces.length * PREFACE.length;
  for (const frame of log.frames) {
    if (frame.judged > at) break;
    before.push(length);
    if (isDropped(frame)) continue;
    const piece = log.bytes.subarray(frame.start, Math.min(frame.end, at));
    pieces.push(piece);
    length += piece.length;
  }
  return { bytes: concat(...pieces), before };
}

const { data, headers, priority, rstStream, settings, ping, windowUpdate } = FrameType;
const ON_STREAMS = new Set<number>([data, headers, priority, rstStream]);
const LENGTHS = new Map<number, number>([
  [priority, 5],
  [rstStream, 4],
  [ping, 8],
  [windowUpdate, 4],
]);

/** Whether the connection has only a few frames, all valid, so that the filter must accept it. */
export function isOrdinary({ frames, hasPreface, side }: Log): boolean {
  if (!hasPreface || frames.length > 50) return false;
  if (side === "client" && (frames[0]?.type !== settings || (frames[0].flags & 1) !== 0)) {
    return false;
  }
  return frames.every((frame) => {
    const { type, flags, stream, length, allowed } = frame;
    if (isDropped(frame) || type > windowUpdate || length > allowed) return false;
    if (type === headers && (flags & FrameFlag.endHeaders) === 0) return false;
    if (type !== windowUpdate && ON_STREAMS.has(type) !== (stream !== 0)) return false;
    if (type === settings && (length % 6 !== 0 || ((flags & 1) !== 0 && length > 0))) return false;
    return (LENGTHS.get(type) ?? length) === length;
  });
}

/** Throws if more frames passed than the flood limits allow. */
export function checkFloods({ marks }: Log, passed: readonly Frame[]): void {
  const seconds = (marks.at(-1)?.now ?? 0) / 1000;
  const most = ({ burst, perSecond }: { burst: number; perSecond: number }) =>
    burst + perSecond * seconds;
  const count = (type: number) =>
    passed.filter((one) => one.type === type && (type === rstStream || (one.flags & 1) === 0))
      .length;
  assert(count(rstStream) <= most(FRAME_LIMITS.resets), "a flood of resets passed");
  assert(count(settings) <= most(FRAME_LIMITS.settings), "a flood of SETTINGS passed");
}
