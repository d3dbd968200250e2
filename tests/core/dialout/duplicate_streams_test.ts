import { assertEquals, assertMatch } from "@std/assert";
import { settle } from "../net/fakes.ts";
import {
  Bench,
  ENTRIES,
  PinnaceSource,
  RawSource,
} from "../../sources/receiver/stream/receiver_bench.ts";
import { Bench as SinkBench, SINK } from "./sink_bench.ts";
import { SlowLink } from "../net/http2/slow_link.ts";
import { until } from "../net/sockets.ts";

const uuid = () => crypto.randomUUID();
const declined = (id: string) => `ALREADY_EXISTS: this source is already connected by stream ${id}`;
const labels = ({ dialled }: SinkBench) =>
  dialled.map(({ headers }) => headers["x-pinnace-stream"]!.split(" "));

Deno.test("two addresses: one stands by, and takes over when the other fails", async () => {
  await using bench = await Bench.start();
  using a = await SlowLink.start(bench.serving.port);
  using b = await SlowLink.start(bench.serving.port);
  await using edge = new PinnaceSource([a.port, b.port], "edge-1");
  edge.publish({ "shop/a": "1" });
  await until(() => edge.sink.behind === undefined, "the sink is current");
  const { links } = edge.sink;
  const active = links.findIndex(({ standbyFor }) => standbyFor === undefined);
  assertEquals(links[1 - active]!.standbyFor, links[active]!.address);
  assertEquals(bench.log.filter((line) => /^(opened|closed|denied)/.test(line)), ["opened edge-1"]);
  [a, b][active]![Symbol.dispose]();
  edge.publish({ "shop/a": "2" });
  await until(() => bench.entries("edge-1")?.["shop/a"] === "2", "the standby delivers");
  await until(() => edge.sink.behind === undefined, "the failed address does not count as lag");
});

Deno.test("two addresses: replicas with the same instance name both receive the data", async () => {
  await using one = await Bench.start();
  await using two = await Bench.start();
  await using edge = new PinnaceSource([one.serving.port, two.serving.port], "edge-1");
  edge.publish({ "shop/a": "1" });
  await until(() => edge.sink.behind === undefined, "the sink is current");
  for (const bench of [one, two]) assertEquals(bench.entries("edge-1"), { "shop/a": "1" });
});

Deno.test("two addresses: an edge may replace its own stream any number of times", async () => {
  await using bench = await Bench.start();
  await using stack = new AsyncDisposableStack();
  const open = (label: string) => {
    const headers = {
      "x-pinnace-instance": "edge-1",
      "x-pinnace-resumes": "1",
      "x-pinnace-stream": label,
    };
    return stack.use(new RawSource(bench.serving.port, headers)).waitFor(`? ${ENTRIES}`);
  };
  const [process, ...ids] = Array.from({ length: 10 }, uuid);
  for (let i = 1; i < ids.length; i++) await open(`${process} ${ids[i]} ${ids[i - 1]}`);
  await open(`${uuid()} ${uuid()}`); // a restarted edge
  await open("malformed");
  assertEquals([bench.connected.length, bench.receiver.list().length], [10, 1]);
});

Deno.test("two addresses: an abandoned stream is replaced at once, but only once", async () => {
  await using bench = new SinkBench();
  bench.dialer.configure([SINK]);
  const abandoned = uuid();
  for (const i of [0, 1]) {
    await settle();
    bench.streams[i]!.cut(declined(abandoned));
  }
  await settle();
  assertEquals(labels(bench).map((label) => label[2]), [undefined, abandoned]);
  assertEquals(bench.dialer.status()[0]!.links[0]!.state.kind, "waiting");
});

Deno.test("failover: an edge names its lost stream until another is answered", async () => {
  await using bench = new SinkBench();
  bench.dialer.configure([SINK]);
  for (const isAnswered of [true, false, true]) {
    await settle();
    if (isAnswered) bench.ask();
    await settle();
    const dials = bench.dialled.length;
    bench.streams.at(-1)!.cut("gone");
    while (bench.dialled.length === dials) await bench.clock.pass(1000);
  }
  const ids = labels(bench).map((label) => label[1]);
  assertEquals(labels(bench).map((label) => label[2]), [undefined, ids[0], ids[0], ids[2]]);
});

Deno.test("failover: an edge that names the wrong stream still gets one retry at once", async () => {
  await using bench = new SinkBench();
  bench.dialer.configure([SINK]);
  await settle();
  bench.ask();
  await settle();
  bench.streams[0]!.cut("gone");
  await bench.clock.pass(1000);
  const other = uuid();
  bench.streams[1]!.cut(declined(other));
  await settle();
  assertEquals(labels(bench).map((label) => label[2]), [undefined, labels(bench)[0]![1], other]);
});

Deno.test("two addresses: a standby is checked every 30 s and may find another replica", async () => {
  await using bench = new SinkBench();
  bench.addresses = ["192.0.2.1", "192.0.2.2"];
  await bench.publish("1");
  bench.dialer.configure([{ ...SINK, heartbeat: 3_600_000 }]);
  await settle();
  bench.ask(bench.streams[0]);
  await bench.answer(bench.streams[0]!);
  for (const i of [1, 2]) {
    bench.streams[i]!.cut(declined(labels(bench)[0]![1]!));
    await bench.clock.pass(30_000);
  }
  assertEquals(labels(bench).map(({ length }) => length), [2, 2, 2, 2]);
  assertEquals(bench.log, ["up mesh-a 192.0.2.1:9901", "up mesh-a 192.0.2.2:9901"]);
  bench.ask();
  await settle();
  assertEquals(bench.dialer.status()[0]!.links[1]!.standbyFor, undefined);
  bench.streams[3]!.cut("gone");
  await settle();
  assertEquals(bench.dialer.status()[0]!.behind?.reason, "192.0.2.2:9901: not connected: gone");
});

Deno.test("two addresses: a sink with different collections is behind instead of on standby", async () => {
  await using bench = new SinkBench();
  await bench.publish("1");
  bench.dialer.configure([SINK, { ...SINK, name: "other", collections: [ENTRIES] }]);
  await settle();
  bench.streams[1]!.cut(declined(labels(bench)[0]![1]!));
  await settle();
  assertMatch(
    bench.dialer.status()[1]!.behind!.reason,
    /sink mesh-a connects to the same receiver/,
  );
});
