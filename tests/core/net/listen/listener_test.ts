import { assert, assertEquals, assertRejects } from "@std/assert";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import type { Http2Filter } from "../../../../lib/core/net/http2/filter.ts";
import {
  listen,
  type Listener,
  ListenError,
  type ListenOptions,
} from "../../../../lib/core/net/listen/listener.ts";
import { bytes, concat, data, PREFACE } from "../http2/frames.ts";
import { now, RawPeer, until } from "../sockets.ts";
import { HeldTimers } from "../../../held_timers.ts";

/** A listener that collects its connections without serving them, and records hook calls. */
class Bench implements AsyncDisposable {
  readonly events: string[] = [];
  readonly filters: Http2Filter[] = [];
  readonly #listener: Promise<Listener>;
  #port = 0;

  constructor(options: Partial<ListenOptions> = {}) {
    this.#listener = listen(
      { host: "127.0.0.1", port: 0 },
      { inject: (filter) => void this.filters.push(filter) },
      {
        now,
        hooks: {
          refused: (reason, address) => void this.events.push(`refused ${reason} ${address}`),
          violation: ({ reason }, address) =>
            void this.events.push(`violation ${reason} ${address}`),
        },
        ...options,
      },
    );
  }

  async dial(head: Uint8Array = new Uint8Array()): Promise<RawPeer> {
    const { address } = await this.#listener;
    this.#port = address.port;
    const peer = new RawPeer(this.#port);
    await until(() => !peer.socket.connecting, "connected");
    if (head.length > 0) peer.socket.write(head);
    return peer;
  }

  async [Symbol.asyncDispose]() {
    const listener = await this.#listener;
    await listener[Symbol.asyncDispose]();
    for (const filter of this.filters) filter.destroy();
    await until(() => this.filters.every((filter) => filter.closed), "every filter is closed");
  }
}

Deno.test("listener: hands over a connection with its buffered bytes after the preface", async () => {
  await using bench = new Bench();
  await using peer = await bench.dial(PREFACE.subarray(0, 10));
  peer.socket.write(concat(PREFACE.subarray(10), data(1, bytes(20))));
  await until(() => bench.filters.length === 1, "the connection is accepted");
  const received: Uint8Array[] = [];
  bench.filters[0]!.on("data", (chunk: Uint8Array) => received.push(chunk));
  await until(() => concat(...received).length === 24 + 29, "all bytes arrive");
  assertEquals(bench.filters[0]!.remotePort, peer.socket.localPort);
  assertEquals(bench.events, []);
});

Deno.test("listener: drops clients that miss the preface deadline, but not idle ones", async () => {
  using deadlines = new HeldTimers(60);
  await using bench = new Bench({ prefaceDeadline: 60 });
  await using idle = await bench.dial(PREFACE);
  await until(() => bench.filters.length === 1, "the idle connection is accepted");
  assertEquals(deadlines.pending, 0);
  await using silent = await bench.dial();
  await using slow = await bench.dial(PREFACE.subarray(0, 23));
  await deadlines.expire(2);
  await until(() => silent.closed && slow.closed, "both are dropped");
  assert(!idle.closed);
  assertEquals(bench.events, ["refused deadline 127.0.0.1", "refused deadline 127.0.0.1"]);
});

Deno.test("listener: drops a client that does not speak HTTP/2", async () => {
  await using bench = new Bench();
  await using peer = await bench.dial(new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"));
  await until(() => peer.closed, "dropped");
  assertEquals([bench.events, bench.filters.length], [["violation preface 127.0.0.1"], 0]);
});

Deno.test("listener: limits connections without a preface separately", async () => {
  await using bench = new Bench({ maxUnfinished: 2 });
  await using _ready = await bench.dial(PREFACE);
  await until(() => bench.filters.length === 1, "the first connection is accepted");
  await using first = await bench.dial();
  await using _second = await bench.dial();
  await using third = await bench.dial();
  await until(() => third.closed, "the connection over the limit is refused");
  assertEquals(bench.events, ["refused unfinished 127.0.0.1"]);
  first.socket.write(PREFACE); // frees a slot
  await until(() => bench.filters.length === 2, "the waiting connection is accepted");
  await using fourth = await bench.dial(PREFACE);
  await until(() => bench.filters.length === 3, "the freed slot is used");
  assert(!fourth.closed);
});

for (const reason of ["connections", "address"] as const) {
  Deno.test(`listener: enforces the ${reason} limit on open connections`, async () => {
    await using bench = new Bench(
      reason === "connections" ? { limiter: new ConnectionLimiter(2) } : { maxPerAddress: 2 },
    );
    await using first = await bench.dial(PREFACE);
    await using _second = await bench.dial(PREFACE);
    await until(() => bench.filters.length === 2, "two connections are accepted");
    await using third = await bench.dial(PREFACE);
    await until(() => third.closed, "the third connection is refused");
    assertEquals(bench.events, [`refused ${reason} 127.0.0.1`]);
    first.socket.destroy();
    await until(() => bench.filters[0]!.closed, "the first connection is closed");
    await using fourth = await bench.dial(PREFACE);
    await until(() => bench.filters.length === 3, "the freed slot is used");
    assert(!fourth.closed);
  });
}

Deno.test("listener: ports share one connection limit, with slots reserved for each", async () => {
  const limiter = new ConnectionLimiter(8); // each port reserves a quarter of its half: 1 slot
  await using one = new Bench({ limiter });
  await using other = new Bench({ limiter });
  await using peers = new AsyncDisposableStack();
  for (let i = 0; i < 7; i++) peers.use(await one.dial(PREFACE));
  await until(() => one.filters.length === 7, "seven connections are accepted");
  await using late = await one.dial(PREFACE);
  await until(() => late.closed, "the eighth connection is refused");
  await using _first = await other.dial(PREFACE);
  await until(() => other.filters.length === 1, "the other port accepts one connection");
  await using second = await other.dial(PREFACE);
  await until(() => second.closed, "the other port refuses a second connection");
  assertEquals(
    [one.events, other.events, limiter.taken],
    [["refused connections 127.0.0.1"], ["refused connections 127.0.0.1"], 8],
  );
});

Deno.test("listener: reports a port in use, with its address", async () => {
  const injector = { inject: () => {} };
  await using first = await listen({ host: "127.0.0.1", port: 0 }, injector, { now });
  const { port } = first.address;
  const error = await assertRejects(
    () => listen({ host: "127.0.0.1", port }, injector, { now }),
    ListenError,
    `cannot listen on 127.0.0.1:${port}: the port is already in use`,
  );
  assertEquals((error.cause as NodeJS.ErrnoException).code, "EADDRINUSE");
});

Deno.test("listener: reports an address that is not local", async () => {
  await assertRejects(
    () => listen({ host: "192.0.2.1", port: 0 }, { inject: () => {} }, { now }),
    ListenError,
    "cannot listen on 192.0.2.1:0: this machine has no such address",
  );
});

Deno.test("listener: reports a host name that does not resolve", async () => {
  await assertRejects(
    () => listen({ host: "no-such-host.invalid", port: 0 }, { inject: () => {} }, { now }),
    ListenError,
    "cannot listen on no-such-host.invalid:0: the host name does not resolve",
  );
});

Deno.test("listener: accepts IPv6 addresses with and without brackets", async () => {
  for (const host of ["[::1]", "::1"]) {
    const filters: Http2Filter[] = [];
    const injector = { inject: (filter: Http2Filter) => void filters.push(filter) };
    await using listener = await listen({ host, port: 0 }, injector, { now });
    assertEquals(listener.address.host, "::1");
    await using peer = new RawPeer(listener.address.port, "::1");
    peer.socket.write(PREFACE);
    await until(() => filters.length === 1, "the connection is accepted");
    assertEquals(filters[0]!.remoteAddress, "::1");
    const again = listen({ host, port: listener.address.port }, injector, { now });
    await assertRejects(() => again, ListenError, `[::1]:${listener.address.port}: the port`);
    filters[0]!.destroy();
    await until(() => peer.closed, "closed");
  }
});

Deno.test("listener: closing stops accepting and drops only connections without a preface", async () => {
  const filters: Http2Filter[] = [];
  const listener = await listen(
    { host: "127.0.0.1", port: 0 },
    { inject: (filter) => void filters.push(filter) },
    { now },
  );
  const { port } = listener.address;
  await using ready = new RawPeer(port);
  ready.socket.write(PREFACE);
  await using unfinished = new RawPeer(port);
  unfinished.socket.write(PREFACE.subarray(0, 5));
  await until(() => filters.length === 1 && !unfinished.socket.connecting, "both are connected");
  await listener[Symbol.asyncDispose]();
  await until(() => unfinished.closed, "the connection without a preface is dropped");
  assert(!ready.closed);
  await using late = new RawPeer(port);
  await until(() => late.closed, "a new connection is refused");
  filters[0]!.destroy();
  await until(() => filters[0]!.closed, "closed");
});

Deno.test("listener: labels each connection with the configured listener address", async () => {
  await using named = new Bench({ name: "0.0.0.0:15010" });
  await using nameless = new Bench();
  await using _one = await named.dial(PREFACE);
  await using _two = await nameless.dial(PREFACE);
  await until(
    () => named.filters.length + nameless.filters.length === 2,
    "both connections are accepted",
  );
  assertEquals(
    [named.filters[0]!.listener, nameless.filters[0]!.listener],
    ["0.0.0.0:15010", undefined],
  );
});

Deno.test("listener: runs the TLS handshake before the preface", async () => {
  const identity = { uris: ["spiffe://example.org/ns/a/sa/b"], dnsNames: [] };
  let count = 0;
  await using bench = new Bench({
    secure: (socket) =>
      count++ === 0
        ? Promise.reject(new Error("no certificate"))
        : Promise.resolve({ socket, identity }),
  });
  await using first = await bench.dial(PREFACE);
  await until(() => first.closed, "the handshake fails");
  await using _second = await bench.dial(PREFACE);
  await until(() => bench.filters.length === 1, "the connection is accepted");
  assertEquals(bench.filters[0]!.identity, identity);
  assertEquals(bench.events, ["refused handshake 127.0.0.1"]);
});

Deno.test("listener: ignores a handshake that completes after the deadline", async () => {
  const late = Promise.withResolvers<void>();
  await using bench = new Bench({
    prefaceDeadline: 30,
    secure: async (socket) => {
      await late.promise;
      return { socket };
    },
  });
  await using peer = await bench.dial(PREFACE);
  await until(() => peer.closed, "dropped");
  late.resolve();
  await new Promise((resolve) => setTimeout(resolve, 20));
  assertEquals([bench.events, bench.filters.length], [["refused deadline 127.0.0.1"], 0]);
});
