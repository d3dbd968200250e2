import { assert, assertEquals } from "@std/assert";
import type { Side, Violation } from "../../../../lib/core/net/http2/frame_rules.ts";
import type { DrainNotice } from "../../../../lib/core/net/http2/frame_scanner.ts";
import { Http2Filter } from "../../../../lib/core/net/http2/filter.ts";
import {
  bytes,
  concat,
  data,
  goaway,
  headers,
  ping,
  pingAck,
  PREFACE,
  settings,
} from "./frames.ts";
import { now, type SocketPair, socketPair, until } from "../sockets.ts";

/** A filter on one end of a loopback connection. Records its hook calls and events. */
class Bench implements AsyncDisposable {
  readonly filter: Http2Filter;
  readonly far: SocketPair["far"];
  readonly near: SocketPair["near"];
  readonly events: string[] = [];
  readonly #pair: SocketPair;
  readonly #received: Uint8Array[] = [];
  readonly #passed: Uint8Array[] = [];

  private constructor(pair: SocketPair, side: Side) {
    this.#pair = pair;
    this.far = pair.far;
    this.near = pair.near;
    this.filter = new Http2Filter(pair.near, {
      side,
      now,
      hooks: {
        preface: () => void this.events.push("preface"),
        drain: ({ code, lastStream }: DrainNotice) =>
          void this.events.push(`drain ${code} ${lastStream}`),
        violation: ({ reason }: Violation) => void this.events.push(`violation ${reason}`),
      },
    });
    for (const event of ["end", "close"]) this.filter.on(event, () => this.events.push(event));
  }

  static async open(side: Side): Promise<Bench> {
    return new Bench(await socketPair(), side);
  }

  /** Starts reading on both ends. */
  flow(): this {
    this.filter.on("data", (chunk: Uint8Array) => this.#passed.push(chunk));
    this.far.on("data", (chunk: Uint8Array) => this.#received.push(chunk));
    return this;
  }

  get passed(): Uint8Array {
    return concat(...this.#passed);
  }

  get received(): Uint8Array {
    return concat(...this.#received);
  }

  async [Symbol.asyncDispose]() {
    await this.#pair[Symbol.asyncDispose]();
    await until(() => this.filter.closed, "the filter closes with its socket");
  }
}

Deno.test("HTTP/2 filter: passes bytes in both directions", async () => {
  await using bench = (await Bench.open("server")).flow();
  const session = concat(PREFACE, headers(1, bytes(30)), data(1, bytes(2000)));
  bench.far.write(session.subarray(0, 100));
  await until(() => bench.passed.length === 100, "the first part arrives");
  bench.far.write(session.subarray(100));
  bench.filter.write(data(1, bytes(5000)));
  await until(() => bench.passed.length === session.length, "all inbound bytes arrive");
  await until(() => bench.received.length === 5009, "all outbound bytes arrive");
  assertEquals(bench.passed, session);
  assertEquals(bench.received, data(1, bytes(5000)));
  assertEquals(bench.events, ["preface"]);
});

Deno.test("HTTP/2 filter: a server drops GOAWAY and keeps the connection", async () => {
  await using bench = (await Bench.open("server")).flow();
  bench.far.write(concat(PREFACE, goaway(0, 0), data(1, bytes(10))));
  await until(() => bench.passed.length === 24 + 19, "the remaining frames arrive");
  assertEquals(bench.passed, concat(PREFACE, data(1, bytes(10))));
  assertEquals(bench.events, ["preface"]);
});

Deno.test("HTTP/2 filter: a client reports GOAWAY, passes earlier frames and closes", async () => {
  await using bench = (await Bench.open("client")).flow();
  bench.far.write(concat(settings(), data(1, bytes(10)), goaway(5, 2), data(1, bytes(10))));
  await until(() => bench.filter.closed && bench.near.closed, "the filter and socket are closed");
  assertEquals(bench.passed, concat(settings(), data(1, bytes(10))));
  assertEquals(bench.events[0], "drain 2 5");
});

Deno.test("HTTP/2 filter: passes one PING ACK per PING sent", async () => {
  for (const side of ["server", "client"] as const) {
    await using bench = (await Bench.open(side)).flow();
    const head = side === "server" ? PREFACE : settings();
    bench.filter.write(side === "server" ? ping() : concat(PREFACE, ping()));
    await until(() => bench.received.length > 0, "the PING is sent");
    bench.far.write(concat(head, pingAck(), pingAck(), pingAck(), data(1, bytes(3))));
    const expected = concat(head, pingAck(), data(1, bytes(3)));
    await until(() => bench.passed.length >= expected.length, "the remaining frames arrive");
    assertEquals(bench.passed, expected);
  }
});

Deno.test("HTTP/2 filter: closes on a protocol violation and reports it once", async () => {
  await using bench = (await Bench.open("server")).flow();
  bench.far.write(concat(PREFACE, data(0, bytes(10))));
  bench.far.write(data(0, bytes(10)));
  await until(() => bench.filter.closed && bench.near.closed, "the filter and socket are closed");
  assertEquals(bench.events, ["violation protocol", "close"]);
});

Deno.test("HTTP/2 filter: closes a connection with an invalid preface", async () => {
  await using bench = (await Bench.open("server")).flow();
  bench.far.write("GET / HTTP/1.1\r\n\r\n");
  await until(() => bench.filter.closed, "the filter is closed");
  assertEquals([bench.events, bench.passed.length], [["violation preface", "close"], 0]);
});

Deno.test("HTTP/2 filter: applies outbound backpressure without losing data", async () => {
  await using bench = await Bench.open("server");
  bench.far.pause();
  const total = 32 * 1024 * 1024;
  const piece = data(1, bytes(16_000));
  let taken = 0;
  let stalled = false;
  const write = () => {
    if (taken >= total) return;
    bench.filter.write(piece, () => {
      taken += piece.length;
      write();
    });
  };
  write();
  for (let last = -1; last !== taken;) {
    last = taken;
    await new Promise((resolve) => setTimeout(resolve, 100));
    stalled = bench.filter.blocked;
  }
  assert(stalled, "the filter reports that it is blocked");
  assert(taken < total, `the kernel buffers only part of the data: ${taken}`);
  assert(bench.filter.writableLength <= piece.length);
  let received = 0;
  bench.far.on("data", (chunk: Uint8Array) => received += chunk.length);
  bench.far.resume();
  await until(() => taken >= total && received === taken, "all bytes arrive", 10_000);
  assert(!bench.filter.blocked);
});

Deno.test("HTTP/2 filter: whenWritable runs callbacks in order, on drain or on close", async () => {
  await using bench = await Bench.open("server");
  bench.far.pause();
  const order: number[] = [];
  bench.filter.whenWritable(() => order.push(0));
  assertEquals(order, [0]); // called synchronously while writable
  // More than the kernel buffers, so that the write cannot finish while the peer is paused.
  bench.filter.write(new Uint8Array(16_000_000));
  assert(bench.filter.writableNeedDrain && bench.filter.blocked);
  for (const i of [1, 2, 3]) bench.filter.whenWritable(() => order.push(i));
  await new Promise((resolve) => setTimeout(resolve, 50));
  assertEquals(order, [0]);
  bench.far.resume();
  await until(() => order.length === 4, "every callback has run");
  assertEquals(order, [0, 1, 2, 3]);
  bench.far.pause();
  while (!bench.filter.writableNeedDrain || !bench.filter.blocked) {
    bench.filter.write(new Uint8Array(100_000));
    await new Promise((resolve) => setTimeout(resolve, 0));
  }
  bench.filter.whenWritable(() => order.push(4));
  bench.filter.destroy();
  await until(() => order.length === 5, "the waiting callback runs on close");
  bench.filter.whenWritable(() => order.push(5));
  assertEquals(order.at(-1), 5);
});

Deno.test("HTTP/2 filter: disconnects a peer that sends PINGs without reading", async () => {
  await using bench = await Bench.open("server");
  bench.far.pause();
  bench.far.write(PREFACE);
  bench.filter.resume();
  await until(() => bench.events.length === 1, "the preface arrives");
  bench.filter.write(new Uint8Array(25_000_000));
  await until(() => bench.filter.blocked, "the filter is blocked");
  bench.far.write(ping());
  await until(() => bench.filter.closed, "the filter is closed");
  assertEquals(bench.events, ["preface", "violation unread", "close"]);
});

Deno.test("HTTP/2 filter: applies inbound backpressure without losing data", async () => {
  await using bench = await Bench.open("server");
  const piece = data(1, bytes(16_000));
  const count = 1500; // 24 MB, more than the kernel buffers
  let sent = 0;
  const send = () => {
    if (sent++ < count) bench.far.write(piece, send);
  };
  bench.far.write(PREFACE, send);
  let last = -1;
  while (last !== sent) {
    last = sent;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  assert(sent < count, `the peer is blocked: ${sent} of ${count}`);
  assert(
    bench.filter.readableLength < 256 * 1024,
    `buffered: ${bench.filter.readableLength} bytes`,
  );
  let received = 0;
  bench.filter.on("data", (chunk: Uint8Array) => received += chunk.length);
  const expected = PREFACE.length + count * piece.length;
  await until(() => received === expected, "all bytes arrive", 10_000);
});

Deno.test("HTTP/2 filter: closes the connection when the peer half-closes", async () => {
  await using bench = (await Bench.open("server")).flow();
  bench.far.write(concat(PREFACE, data(1, bytes(10))));
  bench.far.end();
  await until(() => bench.filter.closed && bench.near.closed, "the filter and socket are closed");
  assertEquals(bench.passed.length, 24 + 19);
  assertEquals(bench.events, ["preface", "end", "close"]); // "end" first, for a clean session end
  await until(() => bench.far.readableEnded, "the peer sees the end");
});

Deno.test("HTTP/2 filter: a socket reset closes the filter and settles pending writes", async () => {
  await using bench = await Bench.open("server");
  bench.far.pause();
  let settled = 0;
  let written = 0;
  const write = () => {
    written++;
    bench.filter.write(bytes(64_000), () => {
      settled++;
      if (!bench.filter.destroyed) write();
    });
  };
  write();
  await until(() => bench.filter.blocked, "the filter is blocked");
  bench.far.resetAndDestroy();
  await until(() => bench.filter.closed && bench.near.closed, "the filter and socket are closed");
  await until(() => settled === written, "every write is settled");
});

Deno.test("HTTP/2 filter: destroy() closes the connection", async () => {
  await using bench = (await Bench.open("client")).flow();
  bench.filter.destroy();
  await until(() => bench.far.readableEnded || bench.far.closed, "the peer sees the close");
  assert(bench.near.destroyed);
});

Deno.test("HTTP/2 filter: exposes both addresses and the peer's identity", async () => {
  await using pair = await socketPair();
  const identity = { uris: ["spiffe://example.org/ns/a/sa/b"], dnsNames: [] };
  const filter = new Http2Filter(pair.near, { side: "server", now, identity });
  assertEquals(filter.remoteAddress, "127.0.0.1");
  assertEquals(filter.remotePort, pair.far.localPort);
  assertEquals(filter.localAddress, "127.0.0.1");
  assertEquals(filter.localPort, pair.far.remotePort);
  assertEquals(filter.identity, identity);
  await using plain = await socketPair();
  assertEquals(new Http2Filter(plain.near, { side: "server", now }).identity, undefined);
});

Deno.test("filter: a write after the end closes a server connection without an error", async () => {
  await using bench = (await Bench.open("server")).flow();
  bench.filter.end();
  assertEquals(bench.filter.write(settings()), false);
  await until(() => bench.events.includes("close"), "the filter closes");
  assertEquals([bench.filter.errored, bench.received.length], [null, 0]);
});
