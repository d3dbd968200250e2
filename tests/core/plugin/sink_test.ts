import { assertEquals } from "@std/assert";
import { RunningSink, type Sink, type SinkContext } from "../../../lib/core/plugin/sink.ts";
import type { Member } from "../../../lib/core/rollout/member.ts";
import type { DesiredState } from "../../../lib/core/server/session/membership.ts";
import { bench as logBench } from "../../base/log/log_bench.ts";
import { settle } from "../net/fakes.ts";
import { Bench } from "../dialout/sink_bench.ts";

/** A sink that records each state and leaves the answers to the test. */
function start(bench: Bench, plugin?: Sink) {
  const states: DesiredState[] = [];
  const nacks: Member[] = [];
  const { log, lines } = logBench();
  let context: SinkContext;
  const run = async (_: unknown, given: SinkContext, signal: AbortSignal) => {
    context = given;
    while (true) states.push(await context.next(signal));
  };
  const sink = new RunningSink(
    plugin ?? { run },
    { name: "test", wave: 1 },
    {
      instance: "edge",
      folder: "/",
      clock: bench.clock,
      random: () => 0,
      log: log.logger("sink"),
      onNack: (member) => nacks.push(member),
      observe: () => ({ delivered() {}, answered() {}, [Symbol.dispose]() {} }),
      streams: { sessions: bench.sessions, observer: { up() {}, down() {} } } as never,
    },
  );
  return { sink, states, nacks, lines, context: context! };
}

Deno.test("sink: gets no state while responses are withheld", async () => {
  await using bench = new Bench();
  bench.sessions.withholding.set("warmup", "a source is missing");
  const { sink, states } = start(bench);
  await using _ = sink;
  await bench.publish("1");
  assertEquals([states.length, sink.status().behind], [0, undefined]);
  bench.sessions.withholding.set("warmup", undefined);
  await settle();
  assertEquals(states.length, 1);
});

Deno.test("sink: is behind from a change until its ACK", async () => {
  await using bench = new Bench();
  const { sink, states, context } = start(bench);
  await using _ = sink;
  await bench.publish("1");
  const since = bench.clock.now();
  await bench.clock.pass(5000);
  assertEquals([sink.member()!.answered, sink.status().behind?.since], [0, since]);
  context.ack(states[0]!);
  assertEquals([sink.member()!.answered, sink.status().behind], [1, undefined]);
  assertEquals(sink.status().links[0]!.state.kind, "up");
});

Deno.test("sink: a NACK reaches the rollout and lasts until the next ACK", async () => {
  await using bench = new Bench();
  const { sink, states, nacks, context } = start(bench);
  await using _ = sink;
  await bench.publish("1");
  context.nack(states[0]!, "never accepted anything");
  await bench.publish("2");
  context.ack(states[1]!);
  await bench.publish("3");
  context.nack(states[2]!, "bad host");
  assertEquals(nacks.map(({ refusal }) => [refusal!.count, refusal!.total]), [
    [0, true],
    [1, false],
  ]);
  assertEquals(sink.status().behind!.reason, "it rejected a push: bad host");
  await bench.publish("4");
  context.ack(states[3]!);
  assertEquals([sink.member()!.refusal, sink.status().behind], [undefined, undefined]);
});

Deno.test("sink: a new step with the same resources is answered without a delivery", async () => {
  await using bench = new Bench();
  const { sink, states, context } = start(bench);
  await using _ = sink;
  await bench.publish("1");
  context.ack(states[0]!);
  const { snapshot } = bench.cache.current!;
  bench.cache.publish({ snapshot: { ...snapshot, id: "other" }, changedAt: 0, step: 7 });
  await settle();
  assertEquals([states.length, sink.member()!.answered, sink.status().behind], [1, 7, undefined]);
});

Deno.test("sink: a revert is delivered while the reverted state is still being written", async () => {
  await using bench = new Bench();
  const { sink, states, context } = start(bench);
  await using _ = sink;
  await bench.publish("1");
  context.ack(states[0]!);
  await bench.publish("2");
  await bench.publish("1");
  assertEquals([states.length, sink.status().behind !== undefined], [3, true]);
});

Deno.test("sink: one that ignores its signal is abandoned after 3 s", async () => {
  await using bench = new Bench();
  const { sink, lines } = start(bench, { run: () => new Promise(() => {}) });
  const disposed = sink[Symbol.asyncDispose]();
  await bench.clock.pass(3000);
  await disposed;
  assertEquals(lines.filter((line) => /did not stop in time.*name=test/.test(line)).length, 1);
});

Deno.test("sink: a streaming sink that cannot start is behind", async () => {
  await using bench = new Bench();
  const run = () => Promise.reject(new Error("HOST is not set"));
  await using sink = start(bench, { streaming: true, run }).sink;
  await settle();
  assertEquals(sink.status().behind?.reason, "not connected: HOST is not set");
});

Deno.test("sink: each blocked object is one NACK, and keeps the sink behind until it is delivered", async () => {
  await using bench = new Bench();
  const { sink, states, nacks, context } = start(bench);
  await using _ = sink;
  const reasons = [];
  for (const [at, names] of [["a"], ["a"], ["b"], []].entries()) {
    await bench.publish(`${at}`);
    context.blocked(
      names.map((name) => ({
        kind: "Sidecar",
        name,
        code: "rejected",
        reason: "bad",
        remedy: "fix it",
      })),
    );
    context.ack(states[at]!);
    reasons.push(sink.status().behind?.reason);
  }
  assertEquals(nacks.map(({ blocks }) => blocks.listed[0].name), ["a", "b"]);
  assertEquals(reasons.slice(2), ["1 object blocked: Sidecar b: bad; fix it", undefined]);
});

Deno.test("sink: is behind while it reports an obstacle, even after its ACK", async () => {
  await using bench = new Bench();
  const { sink, states, context } = start(bench);
  await using _ = sink;
  await bench.publish("1");
  context.ack(states[0]!);
  context.waitingFor("the namespace is gone");
  assertEquals(sink.status().behind, { since: bench.clock.now(), reason: "the namespace is gone" });
  context.waitingFor(undefined);
  assertEquals(sink.status().behind, undefined);
});

Deno.test("sink: lists a bounded number of findings, and logs each once", async () => {
  await using bench = new Bench();
  const { sink, context, lines } = start(bench);
  await using _ = sink;
  const findings = Array.from(
    { length: 60 },
    (_, at) => ({ severity: "error", rule: "r", message: `${at}` } as const),
  );
  for (let pass = 0; pass < 2; pass++) context.problems({ findings, holds: [] });
  assertEquals(
    [sink.findings.length, sink.findings.at(-1)!.message, lines.length],
    [51, "10 more like these", 51],
  );
});

Deno.test("sink: without a wave, is behind from the end of its connection", async () => {
  await using bench = new Bench();
  const outage = Promise.withResolvers<void>();
  const run: Sink["run"] = (_config, context) => {
    context.connected("https://cluster");
    return outage.promise;
  };
  await using sink = start(bench, { run, streaming: true }).sink;
  await bench.clock.pass(90_000);
  outage.reject(new Error("refused"));
  await settle();
  assertEquals(sink.status().behind, {
    since: bench.clock.now(),
    reason: "not connected: refused",
  });
});
