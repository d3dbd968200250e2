/**
 * Fuzzes the HTTP/2 filter. For any input it must not throw, must drop frames that are unsafe for
 * the runtime (ADR 1), and must forward the rest unchanged, in order and without delay. It must
 * accept well-behaved peers, and its result must not depend on how the input is split.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers";
import { FrameScanner, type ScanResult } from "../../lib/core/net/http2/frame_scanner.ts";
import { Http2Filter } from "../../lib/core/net/http2/filter.ts";
import { Chance } from "../interop/validation/chance.ts";
import { concat, FrameType } from "../core/net/http2/frames.ts";
import { shrinkBytes } from "./byte_mutation.ts";
import {
  checkFloods,
  type ExpectedOutput,
  expectedOutput,
  isDropped,
  isOrdinary,
  type Log,
  logOf,
  mustEnd,
} from "./frame_log.ts";
import { type Connection, randomConnection } from "./frame_strings.ts";
import { SendingScanner, withoutFrames } from "./sending_scanner.ts";
import type { CaseFuzzer } from "./fuzzer.ts";

/** The result of filtering a connection. */
interface Result {
  readonly passed: Uint8Array;
  readonly dropped: number;
  readonly end: Pick<ScanResult, "drain" | "violation">;
}

/** One in `SINGLES` connections of at most this many bytes is also fed byte by byte. */
const MAX_BYTEWISE = 1500;
const SINGLES = 5;

/** One in this many connections also goes through the complete filter with a socket. */
const FULL_FILTER_EVERY = 21;

export const http2FilterFuzzer: CaseFuzzer<Connection> = {
  name: "gate",
  count: 1_000_000,
  make: randomConnection,

  async check(one) {
    const log = logOf(one);
    const passing = expectedOutput(log);
    const uncut = scan(log, [], passing);
    checkOutput(log, passing, uncut);
    const chance = new Chance(one.cuts);
    const cuts = Array.from(
      { length: 1 + chance.below(8) },
      () => chance.below(log.bytes.length + 1),
    );
    assertEquals(scan(log, cuts, passing), uncut, `split at ${cuts}`);
    if (one.cuts % SINGLES === 0 && log.bytes.length <= MAX_BYTEWISE) {
      assertEquals(scan(log, [...log.bytes.keys()], passing), uncut, "split into bytes");
    }
    if (log.side === "server" && log.hasPreface) {
      for (const reads of [false, true]) checkSending(log, cuts, uncut, reads);
    }
    if (one.cuts % FULL_FILTER_EVERY === 0) await checkFilter(log, cuts, uncut);
    const { violation, drain } = uncut.end;
    return violation?.reason ?? (drain !== undefined ? "drained" : "open");
  },

  *shrink(one) {
    for (const [index, step] of one.steps.entries()) {
      yield { ...one, steps: one.steps.toSpliced(index, 1) };
      if (!("comes" in step)) continue;
      for (const comes of shrinkBytes(step.comes)) {
        yield { ...one, steps: one.steps.with(index, { ...step, comes }) };
      }
    }
  },

  show({ side, steps, cuts }) {
    const lines = steps.map((step) =>
      "comes" in step
        ? `  received after ${step.after} ms: ${step.comes.toHex()}`
        : `  sent: ${step.sent.toHex()}`
    );
    return [`${side}, cuts ${cuts}`, ...lines].join("\n");
  },
};

/** Inbound or outbound bytes. `to` is the total number of inbound bytes so far. */
interface Chunk {
  readonly bytes: Uint8Array;
  readonly comes: boolean;
  readonly now: number;
  readonly to: number;
}

/** Yields a copy of the traffic, split at `cuts` and at every mark. */
function* chunksOf(log: Log, cuts: readonly number[]): Iterable<Chunk> {
  const own = log.bytes.slice();
  const places = [...new Set([...cuts, ...log.marks.map(({ at }) => at), log.bytes.length])];
  let [from, next, now] = [0, 0, 0];
  for (const to of places.sort((a, b) => a - b)) {
    if (to > from) yield { bytes: own.subarray(from, to), comes: true, now, to };
    from = to;
    for (; log.marks[next] !== undefined && log.marks[next]!.at <= to; next++) {
      now = log.marks[next]!.now;
      const bytes = log.marks[next]!.sent;
      if (bytes !== undefined) yield { bytes, comes: false, now, to };
    }
  }
}

function scan(log: Log, cuts: readonly number[], passing: ExpectedOutput): Result {
  const scanner = new FrameScanner(log.side);
  const passed: Uint8Array[] = [];
  let [dropped, length] = [0, 0];
  let end: Result["end"] = {};
  for (const { bytes, comes, now, to } of chunksOf(log, cuts)) {
    if (!comes) {
      scanner.outbound(bytes);
      continue;
    }
    const scanned = scanner.inbound(bytes, now);
    const isOver = end.drain !== undefined || end.violation !== undefined;
    for (const piece of scanned.pass) {
      passed.push(piece.slice());
      length += piece.length;
    }
    assert(!isOver || scanned.pass.length === 0, "nothing passes after the connection ends");
    dropped += scanned.dropped;
    const { drain, violation } = scanned;
    if (drain !== undefined) end = { drain };
    if (violation !== undefined) end = { violation };
    if (drain === undefined && violation === undefined && cuts.length < 10) {
      assertEquals(
        length,
        expectedOutput(log, to).bytes.length,
        "valid frames pass without delay",
      );
    }
    bytes.fill(0xee); // exposes a scanner that retains the input buffer
  }
  assert(length <= passing.bytes.length, "the output is no longer than expected");
  return { passed: concat(...passed), dropped, end };
}

/**
 * Checks that when the filter sends DATA itself, the runtime sees the same frames except
 * WINDOW_UPDATE, and except DATA if the filter reads that too.
 */
function checkSending(log: Log, cuts: readonly number[], uncut: Result, reads: boolean): void {
  const [whole, cut] = [[], cuts].map((places) => {
    const scanner = new SendingScanner(log, reads);
    for (const { bytes, comes, now, to } of chunksOf(log, places)) {
      if (comes) scanner.inbound(bytes, now, to);
      else scanner.outbound(bytes);
    }
    return scanner.result;
  });
  assertEquals(cut, whole, `while sending, split at ${cuts}`);
  const { passed, violation } = whole!;
  if (reads && violation?.detail.includes("padding")) return; // otherwise the runtime's check
  assertEquals(violation, uncut.end.violation, "sending does not change the violation");
  const changed = [FrameType.windowUpdate, ...(reads ? [FrameType.data] : [])];
  assertEquals(
    withoutFrames(passed, ...changed),
    withoutFrames(uncut.passed, ...changed),
    "no other frames differ",
  );
}

/** Checks the output and the end of the connection against the input. */
function checkOutput(log: Log, passing: ExpectedOutput, { passed, dropped, end }: Result): void {
  const { bytes, before } = passing;
  assertEquals(passed, bytes.subarray(0, passed.length), "the output matches the input");
  const { drain, violation } = end;
  const ended = before.filter((length) => length < passed.length).length;
  const passedFrames = log.frames.slice(0, ended).filter((frame) => !isDropped(frame));
  checkFloods(log, passedFrames);
  for (const [index, frame] of log.frames.entries()) {
    if (!mustEnd(frame)) continue;
    assert(
      violation !== undefined && passed.length <= before[index]!,
      "a fatal frame passed",
    );
  }
  if (violation === undefined && log.hasPreface) {
    assertEquals(passed.length, bytes.length, "every valid frame passes");
    assertEquals(dropped, log.frames.filter(isDropped).length, "dropped frames are counted");
  }
  if (violation !== undefined && log.hasPreface) {
    assert(before.includes(passed.length), "the output ends at a frame boundary");
    assert(!isOrdinary(log), `a valid peer is rejected: ${violation.reason}, ${violation.detail}`);
  }
  if (!log.hasPreface) assertEquals(passed.length, 0, "nothing passes without the preface");
  checkDrain(log, end);
  assert(violation === undefined || drain === undefined);
}

function isServerGoaway({ side }: Log, { type }: { readonly type: number }): boolean {
  return side === "client" && type === FrameType.goaway;
}

function checkDrain(log: Log, { drain, violation }: Result["end"]): void {
  const last = log.frames.at(-1);
  const isWhole = last !== undefined && isServerGoaway(log, last) &&
    last.end === last.judged + last.length;
  if (violation !== undefined) return;
  assertEquals(drain !== undefined, isWhole, "a server's GOAWAY is reported");
  if (drain === undefined || last === undefined) return;
  const view = new DataView(log.bytes.buffer, last.judged);
  assertEquals(
    [drain.lastStream, drain.code],
    [view.getUint32(0) & 0x7fff_ffff, view.getUint32(4)],
  );
}

class FakeSocket extends Duplex {
  override _read(): void {}
  override _write(_chunk: unknown, _encoding: string, callback: () => void): void {
    callback();
  }
}

const turn = () => new Promise<void>((resolve) => setImmediate(resolve));

/**
 * Checks that the complete filter forwards the scanner's output, reports the end once, and closes.
 */
async function checkFilter(log: Log, cuts: readonly number[], uncut: Result): Promise<void> {
  const socket = new FakeSocket();
  const events: unknown[] = [];
  let now = 0;
  const http2Filter = new Http2Filter(socket as unknown as Socket, {
    side: log.side,
    now: () => now,
    hooks: {
      drain: (drain) => void events.push({ drain }),
      violation: (violation) => void events.push({ violation }),
    },
  });
  const passed: Uint8Array[] = [];
  http2Filter.on("data", (bytes: Uint8Array) => void passed.push(bytes));
  for (const step of chunksOf(log, cuts)) {
    now = step.now;
    if (step.comes) socket.push(step.bytes);
    else http2Filter.write(step.bytes);
    await turn();
  }
  const { drain, violation } = uncut.end;
  const all = concat(...passed);
  // Data that is still unread at the time of a violation is discarded.
  const expected = violation === undefined ? uncut.passed : uncut.passed.subarray(0, all.length);
  assertEquals(all, expected, "the filter forwards the scanner's output");
  assertEquals(events, [drain && { drain }, violation && { violation }].filter((one) => one));
  if (violation !== undefined) {
    // A client that hits a limit is told which one, so its socket lingers, ended and paused.
    const lingers = log.side === "server" && violation.limit !== undefined &&
      socket.writableEnded &&
      socket.isPaused();
    assert(http2Filter.destroyed && (socket.destroyed || lingers), "the filter is closed");
  }
  http2Filter.destroy();
  socket.destroy();
}
