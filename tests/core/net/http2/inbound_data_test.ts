import { Buffer } from "node:buffer";
import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { MessageReader } from "../../../../lib/core/net/grpc/message_reader.ts";
import { grpcPrefix } from "../../../../lib/core/net/grpc/pieces.ts";
import { DataFrames } from "../../../../lib/core/net/http2/data_frames.ts";
import { FRAME_LIMITS, type Violation } from "../../../../lib/core/net/http2/frame_rules.ts";
import { FrameScanner } from "../../../../lib/core/net/http2/frame_scanner.ts";
import { RECEIVE_WINDOW } from "../../../../lib/core/net/http2/frames.ts";
import { CREDIT_THRESHOLD } from "../../../../lib/core/net/http2/inbound_data.ts";
import { runs } from "../../../scale.ts";
import * as f from "./frames.ts";

const { endStream, padded } = f.FrameFlag;

const framed = (body: Uint8Array) =>
  f.concat(grpcPrefix({ pieces: [], length: body.length }), body);

const pad = (payload: Uint8Array, padding: number) =>
  f.concat(Uint8Array.of(padding), payload, new Uint8Array(padding));

/** A server connection on which stream 1 is open and has a reader. */
class Connection {
  readonly data = new DataFrames();
  readonly scanner = new FrameScanner("server", FRAME_LIMITS, this.data);
  readonly messages: string[] = [];
  readonly refusals: string[] = [];
  readonly reader: MessageReader;
  violation: Violation | undefined;

  constructor({ maxLength = 100_000, before = new Uint8Array() as Uint8Array } = {}) {
    this.reader = new MessageReader(
      maxLength,
      (bytes) => this.messages.push(bytes.toHex()),
      (reason) => this.refusals.push(reason),
    );
    this.receive(f.concat(f.PREFACE, f.headers(1, new Uint8Array()), before));
    this.data.inbound.attach(1, this.reader);
  }

  /** Feeds bytes in chunks of `cut`, and returns those that pass to the runtime. */
  receive(bytes: Uint8Array, cut = bytes.length): Uint8Array {
    const passed: Uint8Array[] = [];
    for (let at = 0; at < bytes.length; at += cut) {
      const chunk = bytes.slice(at, at + cut);
      const { pass, direct, violation } = this.scanner.inbound(chunk, 0);
      this.violation = violation;
      for (const { reader, bytes } of direct) reader.read(bytes);
      passed.push(f.concat(...pass));
      chunk.fill(0xee); // exposes a reader that retains the input
    }
    return f.concat(...passed);
  }

  /** Returns the increments of the WINDOW_UPDATEs that are due, by stream. */
  credit(): Record<number, number> {
    const buffer = Buffer.alloc(100);
    const { length } = this.data.fill(buffer);
    const credit: Record<number, number> = {};
    for (let at = 0; at < length; at += 13) {
      credit[buffer.readUInt32BE(at + 5)] = buffer.readUInt32BE(at + 9);
    }
    assert(!this.data.ready);
    return credit;
  }
}

Deno.test("inbound data: delivers the same messages however they are framed, padded and split", async () => {
  const shape = fc.record({
    size: fc.integer({ min: 1, max: 16_000 }),
    padding: fc.option(fc.nat(255), { freq: 2 }),
  });
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(fc.nat(10), fc.nat(50_000)), { minLength: 1, maxLength: 6 }),
      fc.array(shape, { minLength: 1, maxLength: 4 }),
      fc.integer({ min: 7, max: 20_000 }),
      (lengths, shapes, cut) => {
        const bodies = lengths.map((length, index) => f.bytes(length, index));
        const payload = f.concat(...bodies.map(framed));
        const frames: Uint8Array[] = [];
        for (let at = 0; at < payload.length;) {
          const { size, padding } = shapes[frames.length % shapes.length]!;
          const part = payload.subarray(at, at += size + (frames.length >> 3));
          const end = at >= payload.length ? endStream : 0;
          frames.push(
            padding === null ? f.data(1, part, end) : f.data(1, pad(part, padding), end | padded),
          );
        }
        const connection = new Connection();
        const passed = connection.receive(f.concat(...frames), cut);
        assertEquals(connection.violation, undefined);
        assertEquals(connection.messages, bodies.map((body) => body.toHex()));
        assertEquals(passed, f.data(1, new Uint8Array(), endStream));
        const total = frames.reduce((sum, { length }) => sum + length - 9, 0);
        assertEquals(connection.credit(), total < CREDIT_THRESHOLD ? {} : { 0: total });
      },
    ),
    runs(600),
  );
});

Deno.test("inbound data: takes over only when the runtime has relayed all that it got", () => {
  const [one, two] = [Uint8Array.of(1), Uint8Array.of(2, 2)];
  const connection = new Connection({ before: f.data(1, framed(one)) });
  const [head, tail] = [f.data(1, framed(two).subarray(0, 6)), f.data(1, framed(two).subarray(6))];
  assertEquals(connection.receive(head), head);
  connection.reader.relay(framed(one));
  assertEquals(connection.receive(tail), tail);
  connection.reader.relay(framed(two));
  assertEquals(connection.receive(f.data(1, framed(Uint8Array.of(3)))).length, 0);
  assertEquals(connection.messages, ["01", "0202", "03"]);
});

Deno.test("inbound data: leaves the frames of an ended stream to the runtime", () => {
  const late = f.data(1, framed(Uint8Array.of(1)));
  const empty = new Uint8Array();
  for (const end of [f.reset(1), f.data(1, empty, endStream), f.headers(1, empty, 5), empty]) {
    const connection = new Connection();
    if (end === empty) connection.scanner.outbound(f.reset(1));
    assertEquals(connection.receive(f.concat(end, late)), f.concat(end, late));
    assertEquals(connection.messages, []);
  }
});

Deno.test("inbound data: returns the window, and rejects a peer that overruns it", () => {
  const connection = new Connection();
  const frame = f.data(1, framed(new Uint8Array(16_384 - 5)));
  const send = (bytes: number) => {
    for (let sent = 0; sent < bytes; sent += 16_384) connection.receive(frame);
  };
  send(CREDIT_THRESHOLD - 16_384);
  assertEquals(connection.credit(), {});
  send(16_384);
  assertEquals(connection.credit(), { 0: CREDIT_THRESHOLD, 1: CREDIT_THRESHOLD });
  send(RECEIVE_WINDOW);
  assertEquals(connection.violation, undefined);
  send(1);
  assertEquals(connection.violation?.detail, "DATA beyond the flow-control window");
});

Deno.test("inbound data: rejects padding that is longer than its frame", () => {
  for (const payload of [new Uint8Array(), Uint8Array.of(1), Uint8Array.of(3, 0, 0)]) {
    const connection = new Connection();
    connection.receive(f.data(1, payload, padded));
    assertEquals(connection.violation?.reason, "protocol");
  }
});

Deno.test("inbound data: refuses a message above the limit by its prefix, and discards the rest", () => {
  const connection = new Connection({ maxLength: 2 });
  connection.receive(
    f.data(1, f.concat(framed(Uint8Array.of(1, 2)), Uint8Array.of(0, 0, 0, 0, 3))),
  );
  assertEquals(connection.refusals, ["Received message larger than max (3 vs 2)"]);
  connection.receive(f.data(1, f.concat(f.bytes(3), framed(Uint8Array.of(1)))));
  assertEquals([connection.messages, connection.refusals.length], [["0102"], 1]);
});

Deno.test("inbound data: takes a whole PING from the runtime unless it would overtake a frame", () => {
  const scan = (bytes: Uint8Array, mayAnswer = true) => {
    const { ping, pass } = new Connection().scanner.inbound(bytes, 0, mayAnswer);
    return [ping, f.concat(...pass)];
  };
  assertEquals(scan(f.concat(f.ping(1), f.ping(2))), [f.ping(1), f.ping(2)]);
  for (const bytes of [f.concat(f.settings(), f.ping()), f.ping().subarray(0, 16)]) {
    assertEquals(scan(bytes), [undefined, bytes]);
  }
  assertEquals(scan(f.ping(), false), [undefined, f.ping()]);
});

Deno.test("inbound data: takes over within a message", () => {
  const message = framed(Uint8Array.of(1, 2, 3));
  for (let at = 1; at < message.length; at++) {
    const connection = new Connection({ before: f.data(1, message.subarray(0, at)) });
    connection.reader.relay(message.subarray(0, at));
    assertEquals(connection.receive(f.data(1, message.subarray(at))).length, 0);
    assertEquals(connection.messages, ["010203"]);
  }
});
