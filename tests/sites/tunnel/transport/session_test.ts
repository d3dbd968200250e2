import { assert, assertEquals, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import http2 from "node:http2";
import { Http2Filter } from "../../../../lib/core/net/http2/filter.ts";
import { FrameType, PING_FRAME, writeHeader } from "../../../../lib/core/net/http2/frames.ts";
import { ProtocolError } from "../../../../lib/sites/tunnel/transport/http2/frame_reader.ts";
import {
  decodeHeaders,
  encodeHeaders,
} from "../../../../lib/sites/tunnel/transport/http2/header_block.ts";
import {
  BASE_WINDOW,
  ReceiveWindow,
  WindowBudget,
} from "../../../../lib/sites/tunnel/transport/http2/receive_window.ts";
import { Session } from "../../../../lib/sites/tunnel/transport/http2/session.ts";
import fc from "../../../fast_check.ts";
import { now, socketPair, until } from "../../../core/net/sockets.ts";
import { runs } from "../../../scale.ts";
import { SITE, TunnelPair } from "./tunnel_pair.ts";
import { ByteQueue } from "../../../../lib/sites/tunnel/transport/http2/byte_queue.ts";

const { data, headers, settings, pushPromise, windowUpdate, rstStream } = FrameType;
const EVENTS = { established() {}, goAway() {} };
const CONNECT = encodeHeaders({ ":method": "CONNECT", ":authority": "db:1" });

function frame(
  type: number,
  flags: number,
  stream: number,
  payload: ArrayLike<number> = [],
): Uint8Array {
  const bytes = new Uint8Array(9 + payload.length);
  writeHeader({ length: payload.length, type, flags, stream }, bytes, 0);
  bytes.set(payload, 9);
  return bytes;
}

/** Both ends, with stream 1 accepted and stream 3 unanswered. `step` splits the bytes between them. */
function connected(step = 8192) {
  const hub = new Session("hub", EVENTS);
  const site: Session = new Session("site", {
    ...EVENTS,
    request: (stream) => stream.id === 1 && site.accept(stream),
  });
  const streams = [hub.open("db:1")!, hub.open("db:1")!];
  const buffer = new Uint8Array(8192);
  for (const [from, to] of [[hub, site], [site, hub], [hub, site]] as const) {
    const bytes = buffer.subarray(0, from.fill(buffer));
    for (let at = 0; at < bytes.length; at += step) to.receive(bytes.subarray(at, at + step), 0);
  }
  return { hub, site, streams };
}

Deno.test("tunnel session: reads frames however they are split", () => {
  for (let step = 1; step < 30; step++) {
    const { hub, site, streams } = connected(step);
    assert(hub.isEstablished && site.isEstablished);
    assertEquals(streams.map(({ isAccepted }) => isAccepted), [true, false]);
  }
});

Deno.test("tunnel session: ends when a site breaks a rule", () => {
  for (
    const [error, ...frames] of [
      ["did not open", frame(headers, 4, 2, CONNECT)],
      ["did not open", frame(headers, 4, 5, CONNECT)],
      ["PUSH_PROMISE", frame(pushPromise, 4, 1, [0, 0, 0, 2])],
      ["flow-control", frame(data, 0, 1, new Uint8Array(BASE_WINDOW)), frame(data, 0, 1, [1])],
      ["after the end", frame(data, 1, 1), frame(data, 0, 1, [1])],
      ["before the response", frame(data, 0, 3, [1])],
      ["second response", frame(headers, 4, 1, [0x88])],
      ["unreadable", frame(headers, 4, 3, [0, 9, 1])],
      ["5000 bytes", frame(headers, 4, 3, new Uint8Array(5000))],
      ["WINDOW_UPDATE", frame(windowUpdate, 0, 0, [127, 0, 0, 0])],
      ["SETTINGS", frame(settings, 0, 0, [0, 5, 0, 0, 0, 0])],
      ["PINGs", ...Array(5000).fill(PING_FRAME)],
      ["idle", ...Array(5000).fill(frame(data, 0, 1))],
    ] as [string, ...Uint8Array[]][]
  ) {
    assertThrows(() => connected().hub.receive(Buffer.concat(frames), 0), ProtocolError, error);
  }
});

Deno.test("tunnel session: takes any number of resets, but not a peer that never reads", () => {
  const { hub, site } = connected();
  site.receive(Buffer.concat(Array(5000).fill(frame(rstStream, 0, 3, [0, 0, 0, 8]))), 0);
  assertEquals(site.streams, 1);
  assertThrows(
    () => {
      for (let second = 0; second < 60_000; second++) hub.receive(PING_FRAME, 1000 * second);
    },
    ProtocolError,
    "does not read",
  );
});

Deno.test("tunnel session: arbitrary frames cause at most a protocol error", async () => {
  const payload = fc.oneof(
    fc.constantFrom(CONNECT, Uint8Array.of(0x88)),
    ...[0, 4, 6, 8].map((length) =>
      fc.uint8Array({ minLength: length, maxLength: length, max: 6 })
    ),
  );
  const frames = fc.array(
    fc.tuple(fc.nat(10), fc.constantFrom(0, 1, 4, 5, 8), fc.constantFrom(0, 1, 2, 3, 5), payload),
    { minLength: 20 },
  );
  await fc.assert(
    fc.property(fc.constantFrom("hub", "site"), frames, (role, all) => {
      // A frame that ends the session is left out, so that later ones meet a live session.
      const accepted: Uint8Array[] = [];
      for (const parts of all) {
        const ends = connected();
        const session = ends[role];
        ends.hub.write(ends.streams[0]!, new Uint8Array(100));
        try {
          session.receive(Buffer.concat([...accepted, frame(...parts)]), 0);
          accepted.push(frame(...parts));
        } catch (error) {
          if (!(error instanceof ProtocolError)) throw error;
        }
        session.fill(new Uint8Array(8192));
        assert(!session.hasOutput && ends.hub.streams <= 2);
      }
    }),
    runs(1000),
  );
});

Deno.test("tunnel session: encodes headers of every length", () => {
  for (const length of [0, 124, 125, 126, 252, 253, 2000]) {
    const value = "é" + "x".repeat(length);
    assertEquals(decodeHeaders(encodeHeaders({ value })), new Map([["value", value]]));
  }
});

Deno.test("tunnel windows: grow within the budget, shrink for a slow reader, and are returned", () => {
  const budget = new WindowBudget(48e6);
  let time = 0;
  const streams = Array.from(
    { length: 60 },
    () => ({ window: new ReceiveWindow(budget), size: BASE_WINDOW }),
  );
  const read = (stream: typeof streams[number], delay: number) => {
    for (let count = 0; count < 100; count++) {
      const bytes = Math.ceil(stream.size / 4);
      stream.size += stream.window.read(bytes, { now: () => time += delay }) - bytes;
    }
  };
  for (const stream of streams) read(stream, 25);
  assert(streams[0]!.size > 4e6 && streams.at(-1)!.size >= BASE_WINDOW && budget.free >= 0);
  assertEquals(streams.reduce((sum, { size }) => sum + size - BASE_WINDOW, budget.free), 48e6);
  read(streams[0]!, 5000);
  assertEquals(streams[0]!.size, BASE_WINDOW);
  for (const { window } of streams) window.release();
  assertEquals(budget.free, 48e6);
});

Deno.test("tunnel session: the hub works with nghttp2 as its site", async () => {
  await using sockets = await socketPair();
  await using pair = await TunnelPair.start();
  const server = http2.createServer().on("stream", (stream, fields) => {
    stream.respond({ ":status": 200 }, { sendDate: false });
    stream.write(`${fields[":method"]} ${fields[":authority"]} `);
    stream.pipe(stream);
  });
  new Http2Filter(sockets.near, {
    side: "server",
    now,
    hooks: { preface: (filter) => server.emit("connection", filter) },
  });
  pair.hub.accept(sockets.far, { address: "", identity: { uris: [SITE], dnsNames: [] } });
  await until(() => pair.changes.length > 0, "the tunnel is up");
  const target = `${"long.".repeat(49)}example:5432`;
  const caller = pair.connect(await pair.route(target));
  const text = "0123456".repeat(50_000);
  caller.socket.end(text);
  assertEquals(await caller.outcome(), "end");
  assert(caller.text === `CONNECT ${target} ${text}`);
});

Deno.test("tunnel queues: return their own bytes in order", async () => {
  const size = fc.oneof(fc.nat(40_000), fc.constantFrom(0, 1, 16_384));
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(1), size, size)), (steps) => {
      const all = [0, 1].map(() => ({ queue: new ByteQueue(), expected: Buffer.alloc(0) }));
      for (const [step, [index, pushed, taken]] of steps.entries()) {
        const one = all[index]!;
        const bytes = Buffer.alloc(pushed, `step ${step}.`);
        one.queue.push(bytes);
        const held = Buffer.concat([one.expected, bytes]);
        const moved = Buffer.alloc(Math.min(taken, held.length));
        one.queue.moveTo(moved, 0, moved.length);
        one.expected = held.subarray(moved.length);
        assert(moved.equals(held.subarray(0, moved.length)));
        assertEquals(one.queue.length, one.expected.length);
      }
    }),
    runs(1000),
  );
});

Deno.test("tunnel session: returns the connection's window, also for a closed stream", () => {
  const { hub, streams } = connected();
  const buffer = new Uint8Array(8192);
  hub.reset(streams[0]!);
  hub.fill(buffer);
  const largest = frame(data, 0, 1, new Uint8Array(2 ** 18));
  for (let count = 0; count < 2 ** 12; count++) hub.receive(largest, 0);
  assertEquals(buffer.subarray(0, hub.fill(buffer)), frame(windowUpdate, 0, 0, [64, 0, 0, 0]));
});
