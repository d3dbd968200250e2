import { assert, assertEquals, assertRejects } from "@std/assert";
import http2 from "node:http2";
import { setImmediate } from "node:timers/promises";
import * as grpc from "@grpc/grpc-js";
import { type PushStream, StreamOverError } from "../../../../lib/core/net/grpc/push_stream.ts";
import {
  bytes,
  concat,
  frame,
  FrameType,
  grpcRequest,
  headers,
  PREFACE,
  settings,
  settingsAck,
} from "../http2/frames.ts";
import { Caller, messageOf, PATH, Serving } from "../../server/serving.ts";
import { RawPeer, until } from "../sockets.ts";

/** Opens a stream that is never read, so its flow-control window stays exhausted. */
function openUnreadStream(port: number) {
  const session = http2.connect(`http://127.0.0.1:${port}`);
  session.on("error", () => {});
  const request = session.request({
    ":method": "POST",
    ":path": PATH,
    "content-type": "application/grpc",
    te: "trailers",
  });
  request.on("error", () => {});
  request.pause();
  return { session, request };
}

Deno.test("server: a slow reader receives a large message without delaying others", async () => {
  await using serving = await Serving.start();
  await using slow = new Caller(serving.port);
  await using quick = new Caller(serving.port);
  const behind = slow.call();
  behind.raw.pause();
  await until(() => serving.streams.length === 1, "the first stream is open");
  const ahead = quick.call();
  await until(() => serving.streams.length === 2, "the second stream is open");
  const message = messageOf(...Array.from({ length: 100 }, (_, i) => bytes(60_000, i)));
  const [first, second] = serving.streams as [PushStream, PushStream];
  const writing = first.write(message).then(() => first.write(messageOf(bytes(10))));
  for (let i = 0; i < 3; i++) await second.write(message);
  await until(() => ahead.received.length === 3, "the fast reader has every message");
  behind.raw.resume();
  await writing;
  await until(() => behind.received.length === 2, "the slow reader has every message");
  assertEquals(behind.received[0]!.length, message.length);
});

Deno.test("server: bounds writes to an exhausted window, and a cut resets only the stream", async () => {
  await using serving = await Serving.start();
  const { session, request } = openUnreadStream(serving.port);
  await until(() => serving.streams.length === 1, "the stream is open");
  const stream = serving.streams[0]!;
  const write = stream.write(messageOf(new Uint8Array(5_000_000)));
  await new Promise((resolve) => setTimeout(resolve, 200));
  assert(stream.progress.taken < 1_000_000, `taken: ${stream.progress.taken}`);
  stream.cut("it took nothing");
  await assertRejects(() => write, StreamOverError, "it took nothing");
  assert(stream.signal.aborted);
  assertEquals(stream.failure, "it took nothing");
  await until(() => request.closed || request.destroyed, "the peer sees the reset");
  assertEquals(request.rstCode, http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
  assert(!session.destroyed, "the connection stays open");
  session.destroy();
});

Deno.test("server: cutting a stream closes a connection that accepts no data", async () => {
  await using serving = await Serving.start();
  await using peer = new RawPeer(serving.port);
  const window = new Uint8Array(4).fill(0x7f);
  peer.socket.write(concat(
    PREFACE,
    settings(concat(Uint8Array.of(0, 4), window)),
    frame(FrameType.windowUpdate, 0, 0, Uint8Array.of(0x7f, 0, 0, 0)),
    headers(1, grpcRequest(PATH)),
  ));
  await until(() => serving.streams.length === 1, "the stream is open");
  peer.socket.pause();
  const stream = serving.streams[0]!;
  const write = stream.write(messageOf(new Uint8Array(40_000_000)));
  for (let last = -1; last !== stream.progress.taken;) {
    last = stream.progress.taken;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  assert(stream.progress.taken < 30_000_000, `taken: ${stream.progress.taken}`);
  stream.cut("it took nothing");
  await assertRejects(() => write, StreamOverError);
  await until(() => serving.server.connections === 0, "the connection is closed");
});

Deno.test("server: cancellation by the peer ends the stream and its pending write", async () => {
  await using serving = await Serving.start();
  await using caller = new Caller(serving.port);
  const call = caller.call();
  call.raw.pause();
  await until(() => serving.streams.length === 1, "the stream is open");
  const stream = serving.streams[0]!;
  const write = stream.write(messageOf(new Uint8Array(20_000_000)));
  call.raw.cancel();
  await assertRejects(() => write, StreamOverError, "the peer disconnected");
  assertEquals([stream.signal.aborted, stream.failure], [true, undefined]);
  await until(() => serving.server.streams === 0, "the stream is released");
});

Deno.test("server: a connection reset ends its streams", async () => {
  await using serving = await Serving.start();
  const peer = new RawPeer(serving.port);
  peer.socket.write(concat(PREFACE, settings(), headers(1, grpcRequest(PATH))));
  await until(() => serving.streams.length === 1, "the stream is open");
  const write = serving.streams[0]!.write(messageOf(new Uint8Array(5_000_000)));
  peer.socket.resetAndDestroy();
  await assertRejects(() => write, StreamOverError);
  await until(() => serving.server.connections === 0, "the connection is released");
  assertEquals(serving.server.streams, 0);
});

Deno.test("server: drops only peers that miss a keepalive", async () => {
  await using serving = await Serving.start(() => {}, {
    keepaliveTime: 50,
    keepaliveTimeout: 150,
  });
  await using caller = new Caller(serving.port);
  const alive = caller.call();
  await using silent = new RawPeer(serving.port);
  silent.socket.write(concat(PREFACE, settings(), settingsAck(), headers(1, grpcRequest(PATH))));
  await until(() => serving.streams.length === 2, "both streams are open");
  await until(() => silent.closed, "the silent peer is dropped");
  await until(() => serving.server.connections === 1, "its connection is released");
  await new Promise((resolve) => setTimeout(resolve, 300));
  assertEquals(alive.status, undefined);
  assertEquals(serving.server.streams, 1);
});

Deno.test("server: closes an ended stream even if the peer keeps its half open", async () => {
  await using serving = await Serving.start((stream) => {
    stream.end({ code: "UNAUTHENTICATED", message: "who are you" });
  });
  const session = http2.connect(`http://127.0.0.1:${serving.port}`);
  session.on("error", () => {});
  const request = session.request({
    ":method": "POST",
    ":path": PATH,
    "content-type": "application/grpc",
    te: "trailers",
  });
  request.on("error", () => {}).resume();
  await until(() => serving.streams.length === 1, "the stream is open");
  await until(() => serving.server.streams === 0, "the stream is closed");
  assert(!session.destroyed);
  session.destroy();
});

Deno.test("server: draining ends every stream with UNAVAILABLE, then closes connections", async () => {
  await using serving = await Serving.start();
  await using caller = new Caller(serving.port);
  await using idle = new RawPeer(serving.port);
  idle.socket.write(concat(PREFACE, settings()));
  const call = caller.call();
  await until(() => serving.streams.length === 1, "the stream is open");
  let drained = false;
  serving.server.drain(60_000).then(() => drained = true);
  await until(() => drained, "draining ends before its deadline");
  assertEquals(await call.ended(), { code: grpc.status.UNAVAILABLE, details: "shutting down" });
  assertEquals([serving.server.connections, serving.server.streams], [0, 0]);
  await until(() => idle.closed, "the idle connection is closed");
  await using late = new RawPeer(serving.port);
  late.socket.write(concat(PREFACE, settings()));
  await until(() => late.closed, "a new connection is refused");
});

Deno.test("server: draining waits for a slow reader only until the deadline", async () => {
  await using serving = await Serving.start();
  const { session } = openUnreadStream(serving.port);
  await until(() => serving.streams.length === 1, "the stream is open");
  const write = assertRejects(
    () => serving.streams[0]!.write(messageOf(new Uint8Array(5_000_000))),
    StreamOverError,
    "shutting down",
  );
  const begun = performance.now();
  let drained = false;
  serving.server.drain(300).then(() => drained = true);
  await until(() => drained, "draining ends though the reader never reads");
  const took = performance.now() - begun;
  assert(took >= 250, `took ${took} ms`);
  await write;
  await until(() => serving.server.connections === 0, "every connection is closed");
  session.destroy();
});

Deno.test("server: sends the status even if the event loop blocks as a call ends", async () => {
  await using serving = await Serving.start();
  await using caller = new Caller(serving.port);
  const real = { setTimeout };
  using restore = new DisposableStack();
  restore.defer(() => void Object.assign(globalThis, real));
  /** Blocks once, until the timer that releases the stream is overdue. */
  const blocking = (callback: () => void, ms = 0) => {
    if (ms >= 100) {
      restore.dispose();
      queueMicrotask(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100));
    }
    return real.setTimeout.call(globalThis, callback, ms);
  };
  serving.server.addCall("/test.Service/Call", async (stream, request) => {
    await stream.write(messageOf(request));
    await setImmediate(); // as in the sender; overdue timers then run before the status is written
    Object.assign(globalThis, { setTimeout: blocking });
    stream.end();
  });
  const response = await caller.unary("/test.Service/Call", bytes(10));
  assertEquals(new Uint8Array(response), bytes(10));
  assert(restore.disposed, "the event loop was not blocked");
});
