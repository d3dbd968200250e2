import { assert, assertEquals, assertMatch } from "@std/assert";
import { RESOURCE_SINK_PATH } from "../../../../lib/core/server/services/method_paths.ts";
import type { PushValidator } from "../../../../lib/sources/ingest/received.ts";
import { resourcesCodec } from "../../../../lib/base/wire/messages.ts";
import { FakeClock, FakeStream } from "../../../core/net/fakes.ts";
import {
  concat,
  data,
  grpcRequest,
  headers,
  PREFACE,
  settings,
} from "../../../core/net/http2/frames.ts";
import { Bench, ENTRIES, fakeValidator, RawSource, WORKLOADS } from "./receiver_bench.ts";
import { RawPeer, until } from "../../../core/net/sockets.ts";

Deno.test("receiver: a malformed message ends only its own stream", async () => {
  await using bench = await Bench.start();
  await using good = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  await using bad = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-2" });
  bad.call.send(new Uint8Array([0xff, 0xff, 0xff]));
  assertEquals((await bad.call.ended()).code, 3);
  good.push("1");
  await good.waitFor("+ 1");
});

Deno.test("receiver: an oversized message ends the stream", async () => {
  await using bench = await Bench.start();
  await using source = new RawSource(bench.serving.port);
  await source.waitFor(`? ${ENTRIES}`);
  source.call.send(new Uint8Array(17 * 1024 * 1024));
  assertEquals((await source.call.ended()).code, 8);
  await until(() => bench.receiver.list().length === 0, "the stream has ended");
});

Deno.test("receiver: ends a stream that exceeds its queue's message or byte limit", async () => {
  const never: PushValidator = (_, __, signal) =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  const cases = [{ messages: 3, bytes: 1e9 }, { messages: 1e6, bytes: 6500 }];
  for (const inbox of cases) {
    await using bench = await Bench.start({ validate: never, inbox });
    await using source = new RawSource(bench.serving.port);
    for (let i = 0; i < 3; i++) source.push("n".repeat(900));
    await until(() => bench.receiver.list()[0]?.bytesReceived! > 5000, "three pushes arrive");
    source.push("n".repeat(900));
    const { code, details } = await source.call.ended();
    assertEquals(code, 8);
    assertMatch(details, /wait for the response/);
  }
});

Deno.test("receiver: ends the stream with the largest queue when the shared limit is exceeded", async () => {
  const never: PushValidator = (_, __, signal) =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  await using bench = await Bench.start({ validate: never, maxQueuedBytes: 5000 });
  await using one = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  await using two = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-2" });
  one.push("n".repeat(900));
  for (let i = 0; i < 4; i++) two.push("n".repeat(900));
  const { code, details } = await two.call.ended();
  assertEquals(code, 8);
  assertMatch(details, /this source has the largest/);
  assertEquals(bench.receiver.list().map(({ source }) => source), ["edge-1"]);
});

Deno.test("receiver: ends a stream that keeps pushing a collection without waiting for ACKs", async () => {
  await using bench = await Bench.start();
  await using source = new RawSource(bench.serving.port);
  // Every push is rejected, so each response is delayed longer than the previous one.
  for (let i = 0; i < 6; i++) source.push(`${i}`, ["shop/a@bad"]);
  const { code, details } = await source.call.ended();
  assertEquals(code, 8);
  assertMatch(details, /too many pushes sent without waiting/);
});

Deno.test("receiver: discards a truncated push and disconnects the source", async () => {
  await using bench = await Bench.start();
  const push = resourcesCodec.encode({
    collection: ENTRIES,
    nonce: "1",
    resources: [{ metadata: { name: "shop/a", version: "1".repeat(50_000) } }],
  });
  {
    await using peer = new RawPeer(bench.serving.port);
    const head = new Uint8Array(5);
    new DataView(head.buffer).setUint32(1, push.length);
    peer.socket.write(concat(
      PREFACE,
      settings(),
      headers(1, grpcRequest(RESOURCE_SINK_PATH)),
      data(1, head),
      data(1, push.subarray(0, 10_000)),
    ));
    await until(() => bench.receiver.list().length === 1, "the stream is open");
  }
  await until(() => bench.sources.get("127.0.0.1")!.streams === 0, "the source is disconnected");
  assertEquals(bench.log, ["opened 127.0.0.1", "closed 127.0.0.1: left"]);
  assertEquals(bench.entries("127.0.0.1"), undefined);
});

Deno.test("receiver: NACKs with UNAVAILABLE and forces a reconnect if the validator fails", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({
    clock,
    validate: () => Promise.reject(new Error("the worker died")),
  });
  await using source = new RawSource(bench.serving.port);
  source.push("1");
  await source.waitFor("- 1 14 the worker died");
  assert(bench.log.includes("refused the worker died"));
  await clock.pass(999);
  assertEquals(source.call.status, undefined);
  await clock.pass(1);
  const { code, details } = await source.call.ended();
  assertEquals([code, details], [14, "reconnect and resend: the worker died"]);
});

Deno.test("receiver: does not validate a push of an unrequested collection", async () => {
  let validations = 0;
  await using bench = await Bench.start({
    validate: (...args) => {
      validations++;
      return fakeValidator(...args);
    },
  });
  await using source = new RawSource(bench.serving.port);
  source.push("n".repeat(900), ["shop/a@1"], { collection: "k8s/core/v1/pods" });
  await until(
    () => source.transcript.some((text) => text.includes("unsupported collection")),
    "the push is rejected",
  );
  assertEquals(validations, 0);
  source.push("1", ["shop/a@1"]);
  await source.waitFor("+ 1");
  assertEquals(validations, 1);
});

Deno.test("receiver: NACKs with UNAVAILABLE and forces a reconnect if a save fails", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  bench.unsaved = "no space left on device";
  await using source = new RawSource(bench.serving.port);
  source.push("1", ["shop/a@1"]);
  await source.waitFor("- 1 14 no space left on device");
  await clock.pass(999);
  assertEquals(source.call.status, undefined);
  await clock.pass(1);
  const { code, details } = await source.call.ended();
  assertEquals([code, details], [14, "reconnect and resend: no space left on device"]);
  assertEquals(bench.entries("127.0.0.1"), undefined);
});

Deno.test("receiver: backs off forced reconnects while saves keep failing", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  bench.unsaved = "no space left on device";
  for (const pause of [1000, 2000, 4000]) {
    await using source = new RawSource(bench.serving.port);
    source.push("1", ["shop/a@1"]);
    await source.waitFor("- 1 14 no space left on device");
    await clock.pass(pause - 1);
    assertEquals(source.call.status, undefined);
    await clock.pass(1);
    await source.call.ended();
  }
});

Deno.test("receiver: a successful save cancels the forced reconnect", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  bench.unsaved = "no space left on device";
  await using source = new RawSource(bench.serving.port);
  source.push("1", ["shop/a@1"]);
  await source.waitFor("- 1 14 no space left on device");
  bench.unsaved = undefined;
  source.push("2", ["shop/a@1"]);
  await source.waitFor("+ 2");
  await clock.pass(60_000);
  source.push("3");
  await source.waitFor("+ 3");
});

Deno.test("receiver: backs off repeated NACKs without delaying other collections", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  await using source = new RawSource(bench.serving.port);
  source.push("1", ["shop/a@bad"]);
  await source.waitFor("- 1 3 shop/a: it is bad");
  const pauses = [1000, 2000, 4000, 8000, 16_000, 30_000, 30_000];
  for (const [index, pause] of pauses.entries()) {
    source.push(`again ${index}`, ["shop/a@bad"]);
    source.push(`other ${index}`, [], { collection: WORKLOADS });
    await source.waitFor(`+ other ${index}`);
    await clock.pass(pause - 1);
    assert(
      !source.transcript.some((text) => text.startsWith(`- again ${index}`)),
      "the NACK is delayed",
    );
    await clock.pass(1);
    await source.waitFor(`- again ${index} 3 shop/a: it is bad`);
  }
  source.push("good", ["shop/a@1"]);
  await source.waitFor("+ good");
  source.push("last", ["shop/a@bad"]);
  await source.waitFor("- last 3 shop/a: it is bad"); // The accepted push has reset the backoff.
});

Deno.test("receiver: backs off responses to a flood of triggers, then ends the stream", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  await using source = new RawSource(bench.serving.port);
  const answers = () => source.transcript.filter((text) => text.startsWith("- ")).length;
  for (let i = 0; i < 8; i++) source.push("", [], { collection: "$triggerCollection" });
  for (const [index, pause] of [50, 100, 200, 400, 800].entries()) {
    await until(() => answers() === index + 1, `response ${index + 1} arrives`);
    await clock.pass(pause - 1);
    assertEquals(answers(), index + 1);
    await clock.pass(1);
  }
  for (let i = 0; i < 20; i++) source.push("", [], { collection: "$triggerCollection" });
  assertEquals(await source.call.ended(), { code: 8, details: "too many triggers" });
});

Deno.test("receiver: registers no source for a connection that has already closed", async () => {
  await using bench = await Bench.start();
  const stream = new FakeStream({ address: "", port: 0 });
  bench.receiver.open(stream);
  assertEquals(stream.ended, { code: "UNAVAILABLE", message: "the connection is closed" });
  assertEquals([bench.sources.size, bench.log], [0, []]);
});
