/** Checks the budgets of clients on real sockets. The scheduler's clock is frozen. */
import { assertEquals } from "@std/assert";
import { ConnectionAcceptor } from "../../../../lib/core/net/listen/connection_acceptor.ts";
import { Caller, messageOf, Serving } from "../../server/serving.ts";
import { bytes, PREFACE } from "../http2/frames.ts";
import { now, socketPair, until } from "../sockets.ts";
import { Bench, client, mutual } from "../tls/tls_bench.ts";
import { Turns } from "./turns.ts";

Deno.test("client budgets: a TLS handshake waits for its address, and later input for its identity", async () => {
  const turns = new Turns();
  turns.exhaust("127.0.0.1");
  await using bench = await Bench.open(mutual, { scheduler: turns.scheduler, maxUnfinished: 1 });
  await using first = bench.dial(client);
  await using second = bench.dial(client);
  const address = turns.scheduler.join("127.0.0.1");
  turns.scheduler.leave(address);
  const hasSentHello = () => first.socket.localPort !== undefined && !second.socket.connecting;
  await until(() => address.starts.size === 2 && hasSentHello(), "both connections wait");
  await new Promise((resolve) => setTimeout(resolve, 50)); // the sockets buffer the ClientHello
  for (const count of [1, 2]) {
    turns.run();
    await until(() => bench.filters.length === count, "the connection needs no further turn");
  }
  assertEquals(bench.events, [], "a waiting connection takes no handshake slot");
  assertEquals(turns.scheduler.join("spiffe://example.org/ns/edge/sa/fra").budget.connections, 3);
});

Deno.test("client budgets: no handshake starts for a peer that left while it waited", async () => {
  const turns = new Turns();
  turns.exhaust("127.0.0.1");
  let handshakes = 0;
  const secure = () => new Promise<never>(() => handshakes++);
  const acceptor = new ConnectionAcceptor(
    { inject() {} },
    { now, scheduler: turns.scheduler, secure },
  );
  await using pair = await socketPair();
  acceptor.admit(pair.near);
  pair.near.push(PREFACE); // as the runtime does for data and for a FIN
  pair.near.push(null);
  turns.drain();
  assertEquals([pair.near.destroyed, handshakes], [true, 0]);
});

Deno.test("client budgets: messages that waited arrive whole and in order", async () => {
  const turns = new Turns();
  turns.exhaust("127.0.0.1");
  const received: Uint8Array[] = [];
  await using serving = await Serving.start(
    (stream) => stream.onRequest((message) => void received.push(Uint8Array.from(message))),
    { scheduler: turns.scheduler },
  );
  await using caller = new Caller(serving.port);
  const sent = [1, 300_000, 0, 255, 20_000].map((size, seed) => bytes(size, seed + 1));
  const call = caller.call();
  for (const message of sent) call.send(message);
  await until(() => turns.drain() === 0 && received.length === sent.length, "all messages arrive");
  assertEquals(received, sent);
});

Deno.test("client budgets: a token's holder pays for its requests, but not for its ACKs", async () => {
  const turns = new Turns();
  let [received, isSolicited] = [0, true];
  await using serving = await Serving.start((stream) =>
    stream.onRequest(() => {
      received++;
      if (isSolicited) stream.solicited!();
    }), {
    scheduler: turns.scheduler,
    admit: () => Promise.resolve({ bearer: { by: "token", name: "fra" } }),
  });
  turns.scheduler.configure(3);
  await using caller = new Caller(serving.port);
  const call = caller.call();
  const send = async (count: number) => {
    const expected = received + count;
    for (let i = 0; i < count; i++) call.send("x");
    await until(() => turns.drain() === 0 && received === expected, "the messages arrive");
    return ["token:fra", "127.0.0.1"].map((name) => turns.mustWait(name));
  };
  await send(1);
  assertEquals(await send(200), [false, false]);
  isSolicited = false;
  assertEquals(await send(200), [true, false]);
});

Deno.test("client budgets: a client pays for a response that it requested", async () => {
  const turns = new Turns();
  await using serving = await Serving.start(
    (stream) => stream.onRequest(() => void stream.write(messageOf(new Uint8Array(2e6)))),
    { scheduler: turns.scheduler },
  );
  turns.scheduler.configure(3);
  await using caller = new Caller(serving.port);
  const call = caller.call().send("x");
  await until(() => turns.drain() === 0 && call.received.length === 1, "the response arrives");
  assertEquals(turns.mustWait("127.0.0.1"), true);
});
