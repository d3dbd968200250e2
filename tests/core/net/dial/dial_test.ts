import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { DialError, dialStream } from "../../../../lib/core/net/dial/dial.ts";
import { MAX_WRITE_SIZE } from "../../../../lib/core/net/grpc/pieces.ts";
import { type PushStream, StreamOverError } from "../../../../lib/core/net/grpc/push_stream.ts";
import {
  bytes,
  concat,
  data,
  frame,
  FrameType,
  goaway,
  pingAck,
  settings,
  settingsAck,
} from "../http2/frames.ts";
import { messageOf, PATH, Serving } from "../../server/serving.ts";
import { now, until } from "../sockets.ts";

/** Dials a loopback port. */
function dial(
  port: number,
  options: Partial<Parameters<typeof dialStream>[2]> = {},
): Promise<PushStream> {
  return dialStream({ host: "127.0.0.1", port }, PATH, {
    metadata: {},
    signal: new AbortController().signal,
    now,
    ...options,
  });
}

/** A raw TCP server that sends `hello` on each connection and discards its input. */
class RawServer implements AsyncDisposable {
  readonly sockets: net.Socket[] = [];
  readonly #server = net.createServer();
  port = 0;

  static async start(hello: Uint8Array): Promise<RawServer> {
    const raw = new RawServer();
    raw.#server.on("connection", (socket) => {
      raw.sockets.push(socket);
      socket.on("error", () => {}).on("data", () => {});
      socket.write(hello);
    });
    raw.#server.listen(0, "127.0.0.1");
    await once(raw.#server, "listening");
    raw.port = (raw.#server.address() as net.AddressInfo).port;
    return raw;
  }

  async [Symbol.asyncDispose]() {
    for (const socket of this.sockets) socket.destroy();
    this.#server.close();
    await until(() => this.sockets.every((socket) => socket.closed), "every socket is closed");
  }
}

Deno.test("dial: carries messages of many pieces intact in both directions", async () => {
  const received: Uint8Array[] = [];
  await using serving = await Serving.start((stream) => {
    stream.onRequest((request) => {
      received.push(request);
      void stream.write(messageOf(request.subarray(0, 100_000)));
    });
  });
  const stream = await dial(serving.port);
  assertEquals([stream.path, stream.peer], [PATH, { address: "127.0.0.1", port: serving.port }]);
  const answers: Uint8Array[] = [];
  stream.onRequest((answer) => answers.push(answer));
  const pieces = Array.from({ length: 300 }, (_, i) => bytes(i * 40, i));
  const message = messageOf(...pieces, bytes(700_000));
  const taken: number[] = [];
  await stream.write(message, (count) => taken.push(count));
  assert(taken.every((count) => count <= MAX_WRITE_SIZE));
  assertEquals(taken.reduce((sum, count) => sum + count, 0), message.length + 5);
  await until(() => answers.length === 1, "the first response arrives");
  await stream.write(messageOf(bytes(3)));
  await until(() => answers.length === 2, "the second response arrives");
  assertEquals(Uint8Array.from(received[0]!), concat(...message.pieces));
  assertEquals(Uint8Array.from(answers[0]!), concat(...message.pieces).subarray(0, 100_000));
  assertEquals(Uint8Array.from(answers[1]!), bytes(3));
  stream.end();
  await until(() => serving.server.connections === 0, "the connection is closed");
  assertEquals(stream.failure, undefined);
});

Deno.test("dial: sends text and binary metadata", async () => {
  await using serving = await Serving.start();
  const stream = await dial(serving.port, {
    metadata: { authorization: "Bearer x", "trace-bin": "AP8D" },
  });
  await until(() => serving.streams.length === 1, "the stream is open");
  const { metadata } = serving.streams[0]!;
  assertEquals(metadata["authorization"], ["Bearer x"]);
  assertEquals(metadata["trace-bin"], ["AP8D"]);
  stream.cut("enough");
});

Deno.test("dial: rejects an invalid header instead of dropping it", async () => {
  const error = await assertRejects(
    () => dial(1, { metadata: { "x-name": "Ünïcode\n" } }),
    DialError,
    "invalid request headers",
  );
  assert(error.cause instanceof Error);
});

Deno.test("dial: reports a refused connection", async () => {
  const server = net.createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as net.AddressInfo;
  server.close();
  await assertRejects(() => dial(port), DialError, `connect ECONNREFUSED 127.0.0.1:${port}`);
});

Deno.test("dial: waits for a silent server until the signal aborts, then disconnects", async () => {
  await using mute = await RawServer.start(new Uint8Array());
  const controller = new AbortController();
  const rejected = assertRejects(() => dial(mute.port, { signal: controller.signal }));
  await until(() => mute.sockets.length === 1, "the client connects");
  controller.abort(new DOMException("too late", "TimeoutError"));
  assertEquals((await rejected as Error).name, "TimeoutError");
  await until(() => mute.sockets[0]!.closed, "the connection is closed");
});

Deno.test("dial: rejects a server that does not speak HTTP/2", async () => {
  await using other = await RawServer.start(
    new TextEncoder().encode("HTTP/1.1 400 Bad Request\r\n"),
  );
  await assertRejects(() => dial(other.port), DialError, "the peer does not speak HTTP/2");
});

Deno.test("dial: rejects if the signal is already aborted", async () => {
  const signal = AbortSignal.abort(new Error("not now"));
  await assertRejects(() => dial(1, { signal }), Error, "not now");
});

Deno.test("dial: aborting the signal ends the open stream", async () => {
  await using serving = await Serving.start();
  const abort = new AbortController();
  const stream = await dial(serving.port, { signal: abort.signal });
  await until(() => serving.streams.length === 1, "the stream is open");
  abort.abort();
  assert(stream.signal.aborted);
  await assertRejects(() => stream.write(messageOf(bytes(1))), StreamOverError);
  await until(() => serving.server.connections === 0, "the connection is closed");
});

Deno.test("dial: reports the server's error status as the stream's failure", async () => {
  await using serving = await Serving.start((stream) => {
    stream.end({ code: "UNAUTHENTICATED", message: "no token" });
  });
  const stream = await dial(serving.port);
  await until(() => stream.signal.aborted, "the stream ends");
  assertEquals(stream.failure, "UNAUTHENTICATED: no token");
  await until(() => serving.server.connections === 0, "the connection is closed");
});

Deno.test("dial: fails with UNIMPLEMENTED for an unknown method", async () => {
  await using serving = await Serving.start();
  const stream = await dialStream(
    { host: "127.0.0.1", port: serving.port },
    "/test.Service/Other",
    { metadata: {}, signal: new AbortController().signal, now },
  );
  await until(() => stream.signal.aborted, "the stream ends");
  assertMatch(stream.failure!, /^UNIMPLEMENTED: .*\/test\.Service\/Other$/);
});

Deno.test("dial: reports no failure if the server ends the stream with OK", async () => {
  await using serving = await Serving.start((stream) => stream.end());
  const stream = await dial(serving.port);
  await until(() => stream.signal.aborted, "the stream ends");
  assertEquals(stream.failure, undefined);
});

const HELLO = concat(settings(), settingsAck());

Deno.test("dial: GOAWAY ends the stream with its debug data and closes the connection", async () => {
  await using raw = await RawServer.start(HELLO);
  const stream = await dial(raw.port);
  raw.sockets[0]!.write(goaway(0, 11, "too_many_pings"));
  await until(() => stream.signal.aborted, "the stream ends");
  assertEquals(stream.failure, "the peer is going away (GOAWAY, code 11: too_many_pings)");
  await until(() => raw.sockets[0]!.closed, "the connection is closed");
  const again = await dial(raw.port);
  assertEquals(raw.sockets.length, 2);
  again.cut("enough");
});

Deno.test("dial: ignores unsolicited ACKs, and fails on a protocol violation", async () => {
  await using raw = await RawServer.start(HELLO);
  const stream = await dial(raw.port);
  raw.sockets[0]!.write(concat(pingAck(), settingsAck(), pingAck(), settingsAck()));
  await new Promise((resolve) => setTimeout(resolve, 50));
  assert(!stream.signal.aborted);
  raw.sockets[0]!.write(frame(FrameType.pushPromise, 4, 1, bytes(30)));
  await until(() => stream.signal.aborted, "the stream ends");
  assertEquals(stream.failure, "the peer violated the HTTP/2 protocol: PUSH_PROMISE");
});

Deno.test("dial: a connection reset ends the stream and its pending write", async () => {
  await using raw = await RawServer.start(HELLO);
  const stream = await dial(raw.port);
  const write = stream.write(messageOf(bytes(300_000))); // exceeds the flow-control window
  await new Promise((resolve) => setTimeout(resolve, 50));
  raw.sockets[0]!.resetAndDestroy();
  await assertRejects(() => write, StreamOverError);
  assert(stream.failure !== undefined);
});

Deno.test("dial: bounds writes to a server that does not read, and can cut the stream", async () => {
  const huge = frame(FrameType.windowUpdate, 0, 0, Uint8Array.of(0x7f, 0, 0, 0));
  const window = settings(Uint8Array.of(0, 4, 0x7f, 0xff, 0xff, 0xff));
  await using raw = await RawServer.start(concat(window, settingsAck(), huge));
  const stream = await dial(raw.port);
  raw.sockets[0]!.pause();
  const write = stream.write(messageOf(new Uint8Array(60_000_000)));
  for (let last = -1; last !== stream.progress.taken;) {
    last = stream.progress.taken;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  assert(stream.progress.taken < 30_000_000, `taken: ${stream.progress.taken}`);
  stream.cut("it took nothing");
  await assertRejects(() => write, StreamOverError, "it took nothing");
  assertEquals(stream.failure, "it took nothing");
});

Deno.test("dial: ending or aborting a stream interrupts a blocked write", async () => {
  for (const how of ["signal", "end"] as const) {
    await using raw = await RawServer.start(HELLO);
    const abort = new AbortController();
    const stream = await dial(raw.port, { signal: abort.signal });
    const write = assertRejects(
      () => stream.write(messageOf(bytes(300_000))), // exceeds the flow-control window
      StreamOverError,
      "enough",
    );
    await new Promise((resolve) => setTimeout(resolve, 20));
    if (how === "end") stream.end({ code: "CANCELLED", message: "enough" });
    else abort.abort(new Error("enough"));
    await write;
    await until(() => raw.sockets[0]!.closed, "the connection is closed");
  }
});

Deno.test("dial: a message over maxReceive ends the stream", async () => {
  await using serving = await Serving.start((stream) => void stream.write(messageOf(bytes(2000))));
  const stream = await dial(serving.port, { maxReceive: 1000 });
  stream.onRequest(() => {});
  await until(() => stream.signal.aborted, "the stream ends");
  assertMatch(stream.failure!, /^RESOURCE_EXHAUSTED: .*2000 vs 1000/);
});

Deno.test("dial: DATA before HEADERS does not hang or crash", async () => {
  await using raw = await RawServer.start(HELLO);
  const stream = await dial(raw.port);
  stream.onRequest(() => {});
  raw.sockets[0]!.write(data(1, concat(Uint8Array.of(0, 0, 0, 0, 3), bytes(3))));
  await new Promise((resolve) => setTimeout(resolve, 50));
  raw.sockets[0]!.destroy();
  await until(() => stream.signal.aborted, "the stream ends");
});
