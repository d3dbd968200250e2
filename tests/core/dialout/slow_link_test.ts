import { assert, assertEquals, assertMatch } from "@std/assert";
import { once } from "node:events";
import http2 from "node:http2";
import { WITHHELD_HEADER } from "../../../lib/base/model/stream_headers.ts";
import { systemClock } from "../../../lib/base/util/clock.ts";
import { dialStream } from "../../../lib/core/net/dial/dial.ts";
import { PING_FRAME } from "../../../lib/core/net/http2/frames.ts";
import { Http2Filter } from "../../../lib/core/net/http2/filter.ts";
import { Sender } from "../../../lib/core/net/grpc/sender.ts";
import { resourcesCodec } from "../../../lib/base/wire/messages.ts";
import { concat } from "../net/http2/frames.ts";
import { PullBench } from "../../sources/xds/pull_bench.ts";
import { Bench, ENTRIES, RawSource } from "../../sources/receiver/stream/receiver_bench.ts";
import { dial } from "../net/tls/secure_serving.ts";
import { Caller, messageOf, PATH, Serving } from "../server/serving.ts";
import { SlowLink } from "../net/http2/slow_link.ts";
import { now, socketPair, until } from "../net/sockets.ts";
import { fullTest } from "../../scale.ts";

/** Every transfer below takes about twice as long as these timers. */
const KEEPALIVE = { keepaliveTime: 100, keepaliveTimeout: 1400 };
const LONG = 30_000;
const EDGE = { "x-pinnace-instance": "edge-1", "x-pinnace-resumes": "1" };

fullTest(
  "slow link: an upload outlasts the server's keepalive and limits.firstRequest",
  async () => {
    let size = 0;
    await using serving = await Serving.start(
      (stream) => stream.onRequest(({ length }) => size = length),
      { ...KEEPALIVE, bounds: { firstRequest: 1500 } },
    );
    using link = await SlowLink.start(serving.port, { rate: 300_000 });
    const stream = await dial(link.port, {}, new AbortController().signal);
    await stream.write(messageOf(new Uint8Array(900_000)));
    await until(() => size > 0 || stream.signal.aborted, "the upload ends", LONG);
    assertEquals(size, 900_000);
  },
);

fullTest(
  "slow link: a download with a huge window outlasts the keepalive until the link dies",
  async () => {
    const message = messageOf(new Uint8Array(8_000_000));
    await using serving = await Serving.start((stream) => void stream.write(message), KEEPALIVE);
    using link = await SlowLink.start(serving.port, { rate: 1_000_000 });
    await using caller = new Caller(link.port, { "grpc-node.flow_control_window": 2 ** 28 });
    caller.call();
    await until(() => link.bytes > 3_000_000, "3 MB have arrived", LONG);
    assertEquals(serving.server.streams, 1);
    link.dead = true;
    await until(() => serving.server.connections === 0, "the dead link is detected", LONG);
  },
);

fullTest("slow link: a download outlasts the client's keepalive", async () => {
  const message = messageOf(new Uint8Array(900_000));
  await using serving = await Serving.start((stream) => void stream.write(message));
  using link = await SlowLink.start(serving.port, { rate: 300_000 });
  const { signal } = new AbortController();
  const options = { metadata: {}, signal, now, ping: { every: 100, within: 1400 } };
  const stream = await dialStream({ host: "127.0.0.1", port: link.port }, PATH, options);
  let size = 0;
  stream.onRequest(({ length }) => size = length);
  await until(() => size > 0 || stream.signal.aborted, "the download ends", LONG);
  assertEquals(
    [size, stream.traffic.received, stream.traffic.midMessage],
    [900_000, 900_005, false],
  );
});

fullTest("slow link: a download outlasts limits.stalled between two window updates", async () => {
  using sender = new Sender({ now, cutAfter: 1500 });
  const queue = [messageOf(new Uint8Array(9_000_000))];
  await using serving = await Serving.start((stream) =>
    sender.attach(stream, () => queue.pop()).wake()
  );
  using link = await SlowLink.start(serving.port, { rate: 1_000_000 });
  await using caller = new Caller(link.port, { "grpc-node.flow_control_window": 8_000_000 });
  caller.call();
  await until(() => link.bytes > 3_000_000, "3 MB have arrived", LONG);
  assertEquals(serving.streams[0]!.failure, undefined);
});

Deno.test("slow link: a server opens a receive window of 1 MiB", async () => {
  await using serving = await Serving.start();
  const session = http2.connect(`http://127.0.0.1:${serving.port}`).on("error", () => {});
  const [{ initialWindowSize, maxConcurrentStreams }] = await once(session, "remoteSettings");
  assertEquals([initialWindowSize, maxConcurrentStreams], [2 ** 20, 1016]);
  await until(() => session.state.remoteWindowSize === 2 ** 20, "the connection window is open");
  session.destroy();
});

Deno.test("slow link: a client opens a receive window of 1 MiB", async () => {
  await using serving = await Serving.start();
  using link = await SlowLink.start(serving.port);
  await (await dial(link.port)).write(messageOf(new Uint8Array(1)));
  await until(() => serving.streams.length === 1, "the stream is open");
  link.dead = true;
  const stream = serving.streams[0]!;
  stream.write(messageOf(new Uint8Array(2_000_000))).catch(() => {});
  await until(() => stream.progress.taken === 2 ** 20, "one window is sent without credit");
});

Deno.test("slow link: a PING waits for the end of a header block", async () => {
  await using pair = await socketPair();
  const chunks: Uint8Array[] = [];
  pair.far.on("data", (chunk: Uint8Array) => chunks.push(chunk));
  const filter = new Http2Filter(pair.near, { side: "server", now });
  const headers = Uint8Array.of(0, 0, 1, 1, 0, 0, 0, 0, 1, 0x88);
  const continuation = Uint8Array.of(0, 0, 0, 9, 4, 0, 0, 0, 1);
  filter.write(headers.subarray(0, 4));
  filter.ping();
  filter.write(headers.subarray(4));
  filter.write(continuation);
  const expected = concat(headers, continuation, PING_FRAME);
  await until(() => concat(...chunks).length === expected.length, "every frame is written");
  assertEquals(concat(...chunks), expected);
});

fullTest(
  "slow link: a receiver reports an upload to Pinnace edges only, and merges their heartbeats",
  async () => {
    let time = 0;
    const clock = { ...systemClock, now: () => time += 100 };
    await using bench = await Bench.start({ clock });
    const reports = (source: RawSource) =>
      source.transcript.filter((one) => one === "-  12 receiving");
    using link = await SlowLink.start(bench.serving.port, { rate: 4_000_000 });
    await using edge = new RawSource(link.port, EDGE);
    await using other = new RawSource(link.port);
    for (const source of [edge, other]) {
      await source.waitFor(`? ${ENTRIES}`);
      await source.push("1", [`shop/a@${"1".repeat(2_000_000)}`]).waitFor("+ 1");
    }
    assertEquals(reports(other), []);
    assert(reports(edge).length > 0);
    const trigger = resourcesCodec.encode({ collection: "$triggerCollection" });
    for (let i = 16 + reports(edge).length; i > 0; i--) edge.call.send(trigger);
    await edge.push("2").waitFor("+ 2");
  },
);

fullTest(
  "slow link: pushes that are cut off never make a receiver skip the collection",
  async () => {
    await using bench = await Bench.start();
    bench.cautious = true;
    using link = await SlowLink.start(bench.serving.port, { rate: 300_000 });
    for (let i = 0; i < 5; i++) {
      await using source = new RawSource(link.port, EDGE);
      await source.waitFor(`? ${ENTRIES}`);
      const before = link.bytes;
      source.push("1", [`shop/a@${"1".repeat(900_000)}`]);
      await until(() => link.bytes > before + 20_000, "the push has begun");
      link.cut();
      await until(() => bench.receiver.list().length === 0, "the stream has ended");
    }
  },
);

Deno.test("slow link: cuts during an edge's warm-up never make a receiver skip a collection", async () => {
  await using bench = await Bench.start();
  for (let i = 0; i < 8; i++) {
    await until(() => bench.receiver.list().length === 0, "the previous stream has ended");
    await using source = new RawSource(bench.serving.port, { ...EDGE, [WITHHELD_HEADER]: "1" });
    await source.waitFor(`? ${ENTRIES}`);
  }
});

const TRANSFERS = {
  response: { midMessage: true, receiveIdle: 29_000 },
  request: { sent: 500_000, sendIdle: 29_000 },
};

for (const [name, traffic] of Object.entries(TRANSFERS)) {
  Deno.test(`slow link: a pull waits while its first ${name} is in transit`, async () => {
    await using bench = new PullBench();
    const stream = await bench.start();
    Object.assign(stream.traffic, traffic);
    await bench.pass(45_000);
    assertEquals(bench.log.length, 0);
    Object.assign(stream.traffic, { receiveIdle: 30_000, sendIdle: 30_000 });
    await bench.pass(1000);
    assertMatch(bench.log[0]!, /no response within 30 s/);
  });
}

Deno.test("slow link: a pull keeps its stream to a server that is warming up", async () => {
  await using serving = await Serving.start((stream) =>
    stream.sendHeaders!({ [WITHHELD_HEADER]: "warming up" })
  );
  const real = await dial(serving.port);
  await until(() => WITHHELD_HEADER in real.responseHeaders!, "the header arrives");
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.responseHeaders = real.responseHeaders!;
  await bench.pass(300_000);
  stream.respond("n1", ["shop/a@1"]);
  await bench.pass(90_000);
  assertEquals([bench.log, bench.registry.names()], [["up 192.0.2.1:15010 delta"], ["shop/a"]]);
});
