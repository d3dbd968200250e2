/** Checks that limits spare well-behaved peers. tests/interop/limits_test.ts exceeds each limit. */
import { assertEquals } from "@std/assert";
import { STATUS_CODES } from "../../../../lib/core/net/grpc/push_stream.ts";
import { UnackedWatch } from "../../../../lib/core/server/session/unacked_watch.ts";
import { Caller, Serving } from "../../server/serving.ts";
import { until } from "../sockets.ts";

/** Allows a burst of 200 requests. The clock is frozen, so the allowance never refills. */
const FROZEN = { now: () => 0, bounds: { requests: 20 } };

function flood(caller: Caller, count: number) {
  const call = caller.call();
  for (let i = 0; i < count; i++) call.send("x");
  return call;
}

Deno.test("call limits: reconnecting does not renew the burst or use up another connection's", async () => {
  let received = 0;
  await using serving = await Serving.start((stream) => stream.onRequest(() => received++), FROZEN);
  await using neighbour = new Caller(serving.port);
  flood(neighbour, 0);
  await until(() => serving.streams.length === 1, "the neighbour's stream is open");
  for (const burst of [200, 100]) {
    await using caller = new Caller(serving.port);
    assertEquals((await flood(caller, 300).ended()).code, STATUS_CODES.RESOURCE_EXHAUSTED);
    assertEquals(received, burst - 1, "opening the stream counts as one request");
    received = 0;
  }
  flood(neighbour, 190);
  await until(() => received === 190, "the neighbour's requests arrive", 10_000);
});

Deno.test("call limits: solicited replies do not count towards the request rate", async () => {
  let received = 0;
  await using serving = await Serving.start((stream) =>
    stream.onRequest(() => {
      received++;
      stream.solicited!();
    }), FROZEN);
  await using caller = new Caller(serving.port);
  flood(caller, 300);
  await until(() => received === 300, "all requests arrive", 10_000);
});

Deno.test("call limits: a finished stream frees its slot", async () => {
  await using serving = await Serving.start(() => {}, { bounds: { streams: 1 } });
  await using caller = new Caller(serving.port);
  const first = caller.call();
  assertEquals((await caller.call().ended()).code, STATUS_CODES.RESOURCE_EXHAUSTED);
  first.raw.cancel();
  await until(() => serving.server.streams === 0, "the first stream is closed");
  caller.call();
  await until(() => serving.streams.length === 2, "the next stream is open");
});

Deno.test("call limits: outbound streams have no first-request deadline", async () => {
  await using serving = await Serving.start(() => {}, { bounds: { firstRequest: 1000 } });
  serving.server.addStream("/test.Service/Sink", () => {}, { outbound: true });
  await using caller = new Caller(serving.port);
  const outboundCall = caller.call("/test.Service/Sink");
  assertEquals((await caller.call().ended()).code, STATUS_CODES.DEADLINE_EXCEEDED);
  assertEquals(outboundCall.status, undefined);
});

Deno.test("unacked watch: each push gets the full timeout, regardless of the wall clock", () => {
  const watch = new UnackedWatch(100);
  const status = { type: "t", pending: true, acks: 0, nacks: 0, parked: 0 };
  const session = { oldestUnacked: -1e9, bytesSent: 0, subscriptions: () => [status] };
  assertEquals([0, 99].map((now) => watch.isOverdue(session, now)), [false, false]);
  session.oldestUnacked = 1e9;
  assertEquals([100, 199, 200].map((now) => watch.isOverdue(session, now)), [false, false, true]);
  status.pending = false;
  assertEquals(watch.isOverdue(session, 300), false);
});
