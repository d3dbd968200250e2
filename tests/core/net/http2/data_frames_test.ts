import { Buffer } from "node:buffer";
import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { DataFrames } from "../../../../lib/core/net/http2/data_frames.ts";
import { FRAME_LIMITS } from "../../../../lib/core/net/http2/frame_rules.ts";
import { FrameScanner } from "../../../../lib/core/net/http2/frame_scanner.ts";
import {
  FrameFlag,
  FrameType,
  PREFACE,
  writeHeader,
} from "../../../../lib/core/net/http2/frames.ts";

const { headers, continuation, settings, windowUpdate, rstStream } = FrameType;

function frame(type: number, flags: number, stream: number, hex = ""): Buffer {
  const bytes = Buffer.from("00".repeat(9) + hex, "hex");
  writeHeader({ length: hex.length / 2, type, flags, stream }, bytes, 0);
  return bytes;
}

const word = (value: number) => value.toString(16).padStart(8, "0");
const grant = (stream: number, bytes: number) => frame(windowUpdate, 0, stream, word(bytes));
const initial = (bytes: number) => frame(settings, 0, 0, `0004${word(bytes)}`);
const ACK = frame(settings, FrameFlag.ack, 0);

/** A server connection that receives its inbound bytes in chunks of `cut` bytes. */
class Connection {
  readonly data = new DataFrames();
  readonly scanner = new FrameScanner("server", FRAME_LIMITS, this.data);

  constructor(readonly cut = 1) {
    this.receive(PREFACE);
  }

  /** Feeds inbound bytes to the scanner and returns those that it passes to the runtime. */
  receive(bytes: Uint8Array): Buffer {
    const seen: Uint8Array[] = [];
    for (let at = 0; at < bytes.length; at += this.cut) {
      seen.push(...this.scanner.inbound(bytes.subarray(at, at + this.cut), 0).pass);
    }
    return Buffer.concat(seen);
  }

  open(stream: number, pieces: readonly Uint8Array[], answer = true): void {
    this.receive(frame(headers, FrameFlag.endHeaders, stream));
    if (answer) this.scanner.outbound(frame(headers, FrameFlag.endHeaders, stream));
    this.data.send(stream, { pieces, length: Buffer.concat(pieces).length, taken: () => {} });
  }

  /** Yields every DATA frame that flow control allows. */
  *sendable(): Generator<{ stream: number; payload: Buffer }> {
    while (this.data.ready) {
      const buffer = Buffer.alloc(40_000);
      for (let at = 0, { length } = this.data.fill(buffer); at < length;) {
        const stream = buffer.readUInt32BE(at + 5);
        yield { stream, payload: buffer.subarray(at + 9, at += 9 + buffer.readUIntBE(at, 3)) };
      }
    }
  }

  get sent(): number {
    return this.sendable().reduce((sum, { payload }) => sum + payload.length, 0);
  }
}

Deno.test("data frames: sends none before END_HEADERS or after RST_STREAM", () => {
  const connection = new Connection();
  connection.open(1, [new Uint8Array(70_000)], false);
  assertEquals(connection.sent, 0);
  connection.scanner.outbound(frame(headers, 0, 1));
  assertEquals(connection.sent, 0);
  connection.scanner.outbound(frame(continuation, FrameFlag.endHeaders, 1));
  assertEquals(connection.sent, 65_535);
  connection.receive(Buffer.concat([grant(0, 9), grant(1, 9), frame(rstStream, 0, 1, word(8))]));
  assertEquals(connection.sent, 0);
});

Deno.test("data frames: applies a new initial window size once it is acknowledged", () => {
  const connection = new Connection();
  connection.receive(Buffer.concat([initial(3), initial(10)]));
  connection.scanner.outbound(ACK);
  connection.open(1, [new Uint8Array(100)]);
  assertEquals(connection.sent, 3);
  connection.scanner.outbound(ACK);
  assertEquals(connection.sent, 7);
});

Deno.test("data frames: forwards only surplus or invalid WINDOW_UPDATEs to the runtime", () => {
  const connection = new Connection();
  connection.open(1, [new Uint8Array(100)]);
  assertEquals([connection.sent, connection.receive(grant(0, 60)).length], [100, 0]);
  assertEquals(connection.receive(grant(0, 60)), grant(0, 20));
  for (const wrong of [grant(1, 0), grant(9, 5)]) assertEquals(connection.receive(wrong), wrong);
});

Deno.test("data frames: uses each window exactly and keeps the byte order, for any updates", async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 40_000 }), { minLength: 1, maxLength: 5 });
  const step = fc.tuple(fc.constantFrom(-1, 0, 1, 3), fc.integer({ min: 1, max: 70_000 }));
  const last = [0, 1, 3].map((id) => [id, 1e6] as const);
  await fc.assert(
    fc.property(fc.tuple(sizes, sizes), fc.array(step), fc.nat(20), (both, steps, cut) => {
      const connection = new Connection(cut + 1);
      const windows: Record<number, number> = { 0: 65_535, 1: 65_535, 3: 65_535 };
      const left = new Map(both.map((lengths, at) => {
        const pieces = lengths.map((length) => crypto.getRandomValues(new Uint8Array(length)));
        connection.open(2 * at + 1, pieces);
        return [2 * at + 1, Buffer.concat(pieces)];
      }));
      let set = 65_535;
      for (const [id, bytes] of [...steps, ...last]) {
        connection.receive(id < 0 ? initial(bytes) : grant(id, bytes));
        if (id < 0) {
          connection.scanner.outbound(ACK);
          for (const stream of left.keys()) windows[stream]! += bytes - set;
          set = bytes;
        } else windows[id]! += bytes;
        for (const { stream, payload, payload: { length } } of connection.sendable()) {
          assert(
            length <= 16_384 && (windows[0]! -= length) >= 0 && (windows[stream]! -= length) >= 0,
          );
          assert(payload.equals(left.get(stream)!.subarray(0, length)));
          left.set(stream, left.get(stream)!.subarray(length));
        }
        for (const [stream, { length }] of left) {
          assert(Math.min(length, windows[0]!, windows[stream]!) <= 0);
        }
      }
    }),
  );
});
