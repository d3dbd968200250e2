import { assertEquals, assertMatch } from "@std/assert";
import { sinkAlerts } from "../../../lib/app/daemon/sink_manager.ts";
import { KINDS } from "../../../lib/base/model/kind.ts";
import { requestResourcesCodec } from "../../../lib/base/wire/messages.ts";
import { settle } from "../net/fakes.ts";
import { Bench, SINK } from "./sink_bench.ts";

const behind = (bench: Bench) => bench.dialer.status()[0]!.behind;
const alerts = (bench: Bench) => sinkAlerts(bench.dialer.status(), bench.clock.now());

async function dial(bench: Bench, collections: readonly string[] = []) {
  await bench.publish("1");
  bench.dialer.configure([{ ...SINK, heartbeat: 3_600_000, collections }]);
  await settle();
  return bench.streams[0]!;
}

async function sync(bench: Bench) {
  const stream = await dial(bench);
  bench.ask(stream);
  await bench.answer(stream);
  return stream;
}

Deno.test("sink lag: an unanswered push alerts after a minute, across reconnects, until its ACK", async () => {
  await using bench = new Bench();
  const since = bench.clock.now();
  bench.ask(await dial(bench));
  await bench.clock.pass(40_000);
  bench.streams[0]!.leave();
  await bench.clock.pass(1000);
  bench.ask();
  await bench.clock.pass(18_999);
  assertEquals(alerts(bench), []);
  await bench.clock.pass(1);
  const message = "sink mesh-a has not confirmed the current data: " +
    "192.0.2.1:9901: it has not acknowledged the latest push";
  assertEquals(alerts(bench), [{ kind: "sinkBehind", subject: "mesh-a", since, message }]);
  await bench.answer(bench.streams[1]!);
  assertEquals(behind(bench), undefined);
});

Deno.test("sink lag: does not accumulate while the sink keeps acknowledging changes", async () => {
  await using bench = new Bench();
  const stream = await sync(bench);
  await bench.publish("2");
  for (const version of ["3", "4", "5"]) {
    await bench.clock.pass(40_000);
    assertEquals(behind(bench)?.since, bench.clock.now() - 40_000);
    await bench.publish(version);
    await bench.answer(stream);
  }
});

Deno.test("sink lag: a rejection counts until a later push is accepted", async () => {
  await using bench = new Bench();
  const stream = await sync(bench);
  await bench.publish("2");
  await bench.answer(stream, "bad port");
  const lag = {
    code: "rejected",
    since: bench.clock.now(),
    reason: "192.0.2.1:9901: it rejected a push: bad port",
  };
  assertEquals(behind(bench), lag);
  await bench.clock.pass(10_000);
  await bench.publish("3");
  assertEquals(behind(bench), lag);
  await bench.answer(stream);
  assertEquals(behind(bench), undefined);
});

Deno.test("sink lag: an unrequested kind counts unless sinks[].collections excludes it", async () => {
  const { collection } = KINDS[1]!;
  for (const collections of [[], [collection]]) {
    await using bench = new Bench();
    const stream = await dial(bench, collections);
    stream.request(requestResourcesCodec.encode({ collection }));
    await bench.answer(stream);
    if (collections.length > 0) assertEquals(behind(bench), undefined);
    else {
      assertMatch(
        behind(bench)!.reason,
        /has not requested ServiceEntry; .*chart's `kinds`.*grant SITE --kind ServiceEntry`/,
      );
    }
  }
});

Deno.test("sink lag: a disconnected sink is behind from the end of its stream", async () => {
  await using bench = new Bench();
  const stream = await sync(bench);
  await bench.clock.pass(100_000);
  const since = bench.clock.now();
  bench.refuse = new Error("refused");
  stream.leave();
  await bench.clock.pass(5000);
  assertEquals(behind(bench), { since, reason: "192.0.2.1:9901: not connected: refused" });
});

Deno.test("sink lag: an unresolved name counts", async () => {
  await using bench = new Bench();
  bench.addresses = new Error("no such host");
  await dial(bench);
  assertEquals(behind(bench)?.reason, "the name is not resolved: no such host");
});

Deno.test("sink lag: an unreachable replica counts, an unreachable address family does not", async () => {
  for (const [other, reason] of [["192.0.2.2", "192.0.2.2:9901: not connected"], ["2001:db8::1"]]) {
    await using bench = new Bench();
    bench.addresses = ["192.0.2.1", other!];
    await sync(bench);
    assertEquals(behind(bench)?.reason, reason);
  }
});

Deno.test("sink lag: withheld pushes are neither lag nor a dead link", async () => {
  await using bench = new Bench();
  bench.sessions.withholding.set("test", "warming up");
  const stream = await dial(bench);
  assertEquals(bench.dialled[0]!.headers["x-pinnace-withheld"], "1");
  bench.ask();
  await bench.clock.pass(3_600_000);
  await bench.answer(stream, "unsupported collection");
  await bench.clock.pass(60_000);
  assertEquals([behind(bench), stream.ended, stream.written.length], [undefined, undefined, 2]);
});
