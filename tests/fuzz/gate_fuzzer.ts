/**
 * Bytes into the gate. Of any connection, however its bytes are cut: nothing is thrown; what the runtime's
 * HTTP/2 must never see does not pass (docs/adr/0001); the rest passes unchanged and in order, as soon as it
 * is known what it is; sound peers are let alone; and each way to cut the bytes comes to the same.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers";
import { FrameScanner, type ScanResult } from "../../lib/net/http2/frame_scanner.ts";
import { Http2Filter } from "../../lib/net/http2/filter.ts";
import { Chance } from "../interop/validation/chance.ts";
import { concat, FrameType } from "../net/http2/frames.ts";
import { shorter } from "./byte_mutation.ts";
import {
  checkFloods,
  isLeftOut,
  isOrdinary,
  type Log,
  logOf,
  mustEnd,
  type Passing,
  passingOf,
} from "./frame_log.ts";
import { type Connection, connectionOf } from "./frame_strings.ts";
import { SendingScanner, withoutGrants } from "./gate_sending.ts";
import type { CaseFuzzer } from "./fuzzer.ts";

/** What became of a connection. */
interface Result {
  readonly passed: Uint8Array;
  readonly dropped: number;
  readonly end: Pick<ScanResult, "drain" | "violation">;
}

/** A connection longer than this is not fed byte by byte (bytes), and of the others one in so many is. */
const MOST_SINGLE = 1500;
const SINGLES = 5;

/** Of so many connections one is sent through a whole gate, with a socket. */
const WHOLE_GATES = 21;

/** The fuzzer of the gate. */
export const gateFuzzer: CaseFuzzer<Connection> = {
  name: "gate",
  count: 1_000_000,
  make: connectionOf,

  async check(one) {
    const log = logOf(one);
    const passing = passingOf(log);
    const uncut = scan(log, [], passing);
    judge(log, passing, uncut);
    const chance = new Chance(one.cuts);
    const cuts = Array.from(
      { length: 1 + chance.below(8) },
      () => chance.below(log.bytes.length + 1),
    );
    assertEquals(scan(log, cuts, passing), uncut, `cut at ${cuts}`);
    if (one.cuts % SINGLES === 0 && log.bytes.length <= MOST_SINGLE) {
      assertEquals(scan(log, [...log.bytes.keys()], passing), uncut, "cut everywhere");
    }
    if (log.side === "server" && log.hasPreface) checkSending(log, cuts, uncut);
    if (one.cuts % WHOLE_GATES === 0) await checkGate(log, cuts, uncut);
    const { violation, drain } = uncut.end;
    return violation?.reason ?? (drain !== undefined ? "drained" : "open");
  },

  *shrink(one) {
    for (const [index, step] of one.steps.entries()) {
      yield { ...one, steps: one.steps.toSpliced(index, 1) };
      if (!("comes" in step)) continue;
      for (const comes of shorter(step.comes)) {
        yield { ...one, steps: one.steps.with(index, { ...step, comes }) };
      }
    }
  },

  show({ side, steps, cuts }) {
    const lines = steps.map((step) =>
      "comes" in step
        ? `  comes after ${step.after} ms: ${step.comes.toHex()}`
        : `  sent: ${step.sent.toHex()}`
    );
    return [`${side}, cuts ${cuts}`, ...lines].join("\n");
  },
};

/** Bytes that come, `to` in all by then, or that we send. */
interface Chunk {
  readonly bytes: Uint8Array;
  readonly comes: boolean;
  readonly now: number;
  readonly to: number;
}

/** A copy of the bytes in chunks that end at these places and wherever else something happens. */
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

function scan(log: Log, cuts: readonly number[], passing: Passing): Result {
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
    assert(!isOver || scanned.pass.length === 0, "nothing passes behind the end");
    dropped += scanned.dropped;
    const { drain, violation } = scanned;
    if (drain !== undefined) end = { drain };
    if (violation !== undefined) end = { violation };
    if (drain === undefined && violation === undefined && cuts.length < 10) {
      assertEquals(
        length,
        passingOf(log, to).bytes.length,
        "what is sound passes as soon as it comes",
      );
    }
    bytes.fill(0xee); // whoever keeps bytes of it keeps them no longer
  }
  assert(length <= passing.bytes.length, "no more passes than came");
  return { passed: concat(...passed), dropped, end };
}

/** Where the gate sends DATA itself all is the same, but for the grants that the runtime sees. */
function checkSending(log: Log, cuts: readonly number[], uncut: Result): void {
  const [whole, cut] = [[], cuts].map((places) => {
    const scanner = new SendingScanner(log);
    for (const { bytes, comes, now, to } of chunksOf(log, places)) {
      if (comes) scanner.inbound(bytes, now, to);
      else scanner.outbound(bytes);
    }
    return scanner.result;
  });
  assertEquals(cut, whole, `sending, cut at ${cuts}`);
  assertEquals(whole!.violation, uncut.end.violation, "sending ends as not sending does");
  assertEquals(withoutGrants(whole!.passed), withoutGrants(uncut.passed), "only grants differ");
}

/** What passed, and how it ended, against what came. */
function judge(log: Log, passing: Passing, { passed, dropped, end }: Result): void {
  const { bytes, before } = passing;
  assertEquals(passed, bytes.subarray(0, passed.length), "what passed is what came");
  const { drain, violation } = end;
  const ended = before.filter((length) => length < passed.length).length;
  const passedFrames = log.frames.slice(0, ended).filter((frame) => !isLeftOut(frame));
  checkFloods(log, passedFrames);
  for (const [index, frame] of log.frames.entries()) {
    if (!mustEnd(frame)) continue;
    assert(
      violation !== undefined && passed.length <= before[index]!,
      "a frame that ends it passed",
    );
  }
  if (violation === undefined && log.hasPreface) {
    assertEquals(passed.length, bytes.length, "everything sound passes");
    assertEquals(dropped, log.frames.filter(isLeftOut).length, "what is left out is counted");
  }
  if (violation !== undefined && log.hasPreface) {
    assert(before.includes(passed.length), "what passed ends with a frame");
    assert(!isOrdinary(log), `a sound peer is refused: ${violation.reason}, ${violation.detail}`);
  }
  if (!log.hasPreface) assertEquals(passed.length, 0, "nothing passes without the preface");
  checkDrain(log, end);
  assert(violation === undefined || drain === undefined);
}

function isFarewell({ side }: Log, { type }: { readonly type: number }): boolean {
  return side === "client" && type === FrameType.goaway;
}

function checkDrain(log: Log, { drain, violation }: Result["end"]): void {
  const last = log.frames.at(-1);
  const isWhole = last !== undefined && isFarewell(log, last) &&
    last.end === last.judged + last.length;
  if (violation !== undefined) return;
  assertEquals(drain !== undefined, isWhole, "a server's farewell is told");
  if (drain === undefined || last === undefined) return;
  const view = new DataView(log.bytes.buffer, last.judged);
  assertEquals([drain.lastStream, drain.code], [
    view.getUint32(0) & 0x7fff_ffff,
    view.getUint32(4),
  ]);
}

/** A socket of no network. */
class FakeSocket extends Duplex {
  override _read(): void {}
  override _write(_chunk: unknown, _encoding: string, callback: () => void): void {
    callback();
  }
}

const turn = () => new Promise<void>((resolve) => setImmediate(resolve));

/** The same through a whole gate: it hands on what the scanner lets pass, tells the end once, and closes. */
async function checkGate(log: Log, cuts: readonly number[], uncut: Result): Promise<void> {
  const socket = new FakeSocket();
  const said: unknown[] = [];
  let now = 0;
  const gate = new Http2Filter(socket as unknown as Socket, {
    side: log.side,
    now: () => now,
    hooks: {
      drain: (drain) => void said.push({ drain }),
      violation: (violation) => void said.push({ violation }),
    },
  });
  const passed: Uint8Array[] = [];
  gate.on("data", (bytes: Uint8Array) => void passed.push(bytes));
  for (const step of chunksOf(log, cuts)) {
    now = step.now;
    if (step.comes) socket.push(step.bytes);
    else gate.write(step.bytes);
    await turn();
  }
  const { drain, violation } = uncut.end;
  const all = concat(...passed);
  // What has not been read by the time that a peer breaks the rules is not handed on any more.
  const expected = violation === undefined ? uncut.passed : uncut.passed.subarray(0, all.length);
  assertEquals(all, expected, "the gate hands on what may pass");
  assertEquals(said, [drain && { drain }, violation && { violation }].filter((one) => one));
  if (violation !== undefined) {
    // A client that reached a limit is told which: its socket stays for a moment, ended and unread.
    const told = log.side === "server" && violation.limit !== undefined && socket.writableEnded &&
      socket.isPaused();
    assert(gate.destroyed && (socket.destroyed || told), "the gate is closed");
  }
  gate.destroy();
  socket.destroy();
}
