import { assert, assertEquals, assertMatch } from "@std/assert";
import { TokenIndex } from "../../../../lib/core/net/auth/token_index.ts";
import { FakeClock } from "../../../core/net/fakes.ts";
import {
  Bench,
  ENTRIES,
  fakeValidator,
  PinnaceSource,
  RawSource,
  WORKLOADS,
} from "./receiver_bench.ts";
import { until } from "../../../core/net/sockets.ts";

Deno.test("receiver: stores updates from a Pinnace dial-out and resumes after a reconnect", async () => {
  await using bench = await Bench.start();
  {
    await using source = new PinnaceSource(bench.serving.port, "edge-1");
    source.publish({ "shop/a": "1", "shop/b": "1" });
    await until(() => bench.entries("edge-1")?.["shop/b"] === "1", "the first push is stored");
    source.publish({ "shop/a": "2" });
    await until(() => bench.entries("edge-1")?.["shop/a"] === "2", "the change is stored");
    assertEquals(bench.entries("edge-1"), { "shop/a": "2" });
    await until(
      () => source.events.filter((e) => e === `ack ${ENTRIES}`).length === 2,
      "two ACKs arrive",
    );
    assert(source.events.includes(`sent ${ENTRIES} delta`), "the change is sent as a delta");
  }
  await until(() => bench.receiver.list().length === 0, "the stream has ended");
  await using again = new PinnaceSource(bench.serving.port, "edge-1");
  again.publish({ "shop/c": "1" });
  await until(() => bench.entries("edge-1")?.["shop/c"] === "1", "the offline change is stored");
  assertEquals(bench.entries("edge-1"), { "shop/c": "1" });
  assert(!again.events.includes(`sent ${ENTRIES} full`), "the resumed stream sends no full push");
});

Deno.test("receiver: NACKs a Pinnace dial-out with a reason and accepts the next push", async () => {
  await using bench = await Bench.start();
  await using source = new PinnaceSource(bench.serving.port, "edge-1");
  source.publish({ "shop/a": "bad" });
  await until(
    () => source.events.includes(`nack ${ENTRIES} shop/a: it is bad`),
    "the NACK arrives",
  );
  assertEquals(bench.entries("edge-1"), undefined);
  source.publish({ "shop/a": "good" });
  await until(() => bench.entries("edge-1")?.["shop/a"] === "good", "the corrected push is stored");
});

Deno.test("receiver: stores the resources of each source separately", async () => {
  await using bench = await Bench.start();
  await using one = new PinnaceSource(bench.serving.port, "edge-1");
  await using two = new PinnaceSource(bench.serving.port, "edge-2");
  one.publish({ "shop/a": "1" });
  two.publish({ "shop/a": "2" });
  await until(() => bench.entries("edge-1") !== undefined, "edge-1's push is stored");
  await until(() => bench.entries("edge-2") !== undefined, "edge-2's push is stored");
  assertEquals(
    [bench.entries("edge-1"), bench.entries("edge-2")],
    [{ "shop/a": "1" }, { "shop/a": "2" }],
  );
});

Deno.test("receiver: sends requests first, NACKs the trigger like Istio, and ACKs after saving", async () => {
  await using bench = await Bench.start();
  const saving = Promise.withResolvers<void>();
  bench.saving = saving.promise;
  await using source = new RawSource(bench.serving.port);
  source.push("", [], { collection: "$triggerCollection" });
  await source.waitFor("-  12 unsupported collection $triggerCollection");
  assertEquals(source.transcript.slice(0, 2), [`? ${ENTRIES}`, `? ${WORKLOADS}`]);
  assertEquals(source.requests[0]!.sinkNode!.id, "receiver-1");
  source.push("1", ["shop/a@1"]);
  await until(() => bench.log.includes("push 1 accepted"), "the push is validated");
  assertEquals(source.transcript.length, 3);
  saving.resolve();
  await source.waitFor("+ 1");
  assertEquals(bench.entries("127.0.0.1"), { "shop/a": "1" });
  source.push("2", ["shop/b@1"], { collection: "k8s/apps/v1/deployments" });
  await source.waitFor("- 2 12 unsupported collection k8s/apps/v1/deployments");
  assertEquals(bench.log.filter((line) => line.includes(" 2 ")), [], "the push is not reported");
});

Deno.test("receiver: rejects an unauthorized source with a reason", async () => {
  const from = [{ source: "edge-*", namespaces: ["shop"] }];
  const naming = {
    tokens: () => new TokenIndex([["edge-a", "secret"]]),
    allowUnauthenticated: false,
    from,
  };
  await using bench = await Bench.start({ naming });
  const cases = [
    [{}, 16, /client certificate or a token/],
    [{ "x-pinnace-instance": "edge-1" }, 16, /client certificate or a token/],
    [{ authorization: "Bearer wrong" }, 16, /unknown token/],
  ] as const;
  for (const [headers, code, why] of cases) {
    await using source = new RawSource(bench.serving.port, headers);
    const status = await source.call.ended();
    assertEquals(status.code, code);
    assertMatch(status.details, why);
  }
  assertEquals(bench.connected, []);
  assertEquals(bench.log.length, cases.length);
  await using source = new RawSource(bench.serving.port, { authorization: "Bearer secret" });
  await source.waitFor(`? ${ENTRIES}`);
  const [{ name, namedBy, namespaces, address }] = bench.connected as [
    typeof bench.connected[0] & object,
  ];
  assertEquals([name, namedBy, namespaces, address], ["edge-a", "token", ["shop"], "127.0.0.1"]);
});

Deno.test("receiver: forwards the registry's reason for rejecting a source", async () => {
  await using bench = await Bench.start();
  bench.refused = "there are too many sources";
  await using source = new RawSource(bench.serving.port);
  assertEquals(await source.call.ended(), { code: 7, details: "there are too many sources" });
});

Deno.test("receiver: a second stream with the same name replaces the first", async () => {
  await using bench = await Bench.start();
  await using first = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  await first.waitFor(`? ${ENTRIES}`);
  await using second = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  const status = await first.call.ended();
  assertEquals(
    [status.code, status.details],
    [10, "replaced by a newer stream from the same source"],
  );
  second.push("1", ["shop/a@1"]);
  await second.waitFor("+ 1");
  assertEquals(bench.receiver.list().map(({ source, key }) => [source, key]), [["edge-1", 2]]);
  assertEquals(bench.sources.get("edge-1")!.streams, 1);
});

Deno.test("receiver: keeps the current stream if two sources keep replacing each other", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  await using sources = new AsyncDisposableStack();
  const dial = async () => {
    const source = sources.use(new RawSource(bench.serving.port, { "x-pinnace-instance": "edge" }));
    await until(
      () => source.transcript.length > 0 || source.call.status !== undefined,
      "a request or a status arrives",
    );
    return source;
  };
  let current = await dial();
  for (let times = 0; times < 5; times++) {
    const next = await dial();
    assertEquals((await current.call.ended()).code, 10);
    current = next;
  }
  const late = await dial();
  const { code, details } = await late.call.ended();
  assertEquals(code, 7);
  assertMatch(
    details,
    /edge is already connected from 127\.0\.0\.1:\d+, .* give each its own name/,
  );
  for (let times = 0; times < 10; times++) {
    await clock.pass(30_000);
    assertEquals((await (await dial()).call.ended()).code, 7);
  }
  current.push("1");
  await current.waitFor("+ 1");
  await clock.pass(60_000);
  assertEquals((await dial()).call.status, undefined);
});

/** Opens a stream of the edge's process with this ID, and waits until it is accepted or refused. */
async function dialAs(bench: Bench, stack: AsyncDisposableStack, process: string) {
  const headers = {
    "x-pinnace-instance": "edge",
    "x-pinnace-resumes": "1",
    "x-pinnace-stream": `${process} ${crypto.randomUUID()}`,
  };
  const source = stack.use(new RawSource(bench.serving.port, headers));
  await until(() => source.transcript.length > 0 || source.call.status !== undefined, "an answer");
  return source.call.status?.details ?? "accepted";
}

Deno.test("receiver: accepts any number of restarts whose old streams stay open", async () => {
  await using bench = await Bench.start({ clock: new FakeClock() });
  await using stack = new AsyncDisposableStack();
  for (let times = 0; times < 20; times++) {
    assertEquals(await dialAs(bench, stack, crypto.randomUUID()), "accepted");
  }
});

Deno.test("receiver: calls a process a duplicate only if the other one outlasts a power loss", async () => {
  const clock = new FakeClock();
  const reported: string[] = [];
  let withTunnel: string | undefined;
  const backend = () => ({
    tunnelProcessOf: () => withTunnel,
    refused: ({ cause }: { cause: string }) => void reported.push(cause),
  });
  await using bench = await Bench.start({ clock, backend });
  await using stack = new AsyncDisposableStack();
  for (let times = 0; times < 8; times++) {
    const restarted = crypto.randomUUID();
    if (times > 0) assertMatch(await dialAs(bench, stack, restarted), /previous process/);
    await clock.pass(4000);
    withTunnel = undefined;
    assertEquals(await dialAs(bench, stack, restarted), "accepted");
    withTunnel = restarted;
  }
  assertEquals([reported, bench.log.filter((line) => line.startsWith("denied"))], [[], []]);

  const copy = crypto.randomUUID();
  assertMatch(await dialAs(bench, stack, copy), /previous process/);
  for (const wait of [6000, 300_000]) {
    await clock.pass(wait);
    assertMatch(await dialAs(bench, stack, copy), /another running edge has the same identity/);
  }
  assertMatch(await dialAs(bench, stack, crypto.randomUUID()), /another running edge/);
  assertEquals(reported, ["rival", "rival", "rival"]);
});

Deno.test("receiver: neither applies nor ACKs a push whose stream ends while saving", async () => {
  await using bench = await Bench.start();
  const saving = Promise.withResolvers<void>();
  bench.saving = saving.promise;
  await using first = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  first.push("1", ["shop/old@1"]);
  await until(() => bench.log.includes("push 1 accepted"), "the push is validated");
  bench.saving = undefined;
  await using second = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  await first.call.ended();
  second.push("1", ["shop/new@1"]);
  await second.waitFor("+ 1");
  saving.resolve();
  second.push("2", ["shop/new@2"]);
  await second.waitFor("+ 2");
  assertEquals(bench.entries("edge-1"), { "shop/new": "2" });
  assertEquals(bench.log.filter((line) => line.startsWith("acked")), ["acked 1", "acked 2"]);
});

Deno.test("receiver: answers a trigger while validating a push", async () => {
  const validation = Promise.withResolvers<void>();
  await using bench = await Bench.start({
    validate: async (...args) => {
      await validation.promise;
      return await fakeValidator(...args);
    },
  });
  await using source = new RawSource(bench.serving.port);
  source.push("1").push("", [], { collection: "$triggerCollection" });
  await source.waitFor("-  12 unsupported collection $triggerCollection");
  source.call.send(new Uint8Array()); // The trigger that Istio sent before April 2019.
  await source.waitFor("-  12 unsupported collection ");
  assert(!source.transcript.includes("+ 1"));
  validation.resolve();
  await source.waitFor("+ 1");
});

Deno.test("receiver: a silent source keeps its stream and does not block others", async () => {
  await using bench = await Bench.start();
  await using silent = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  await silent.waitFor(`? ${WORKLOADS}`);
  await using other = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-2" });
  other.push("1");
  await other.waitFor("+ 1");
  assertEquals(silent.call.status, undefined);
  const [info] = bench.receiver.list();
  assertEquals(info!.collections().map(({ requested, acks }) => [requested, acks]), [
    [true, 0],
    [true, 0],
  ]);
});

Deno.test("receiver: discards a push if the source disconnects during validation", async () => {
  const validation = Promise.withResolvers<void>();
  let aborted = false;
  await using bench = await Bench.start({
    validate: async (bytes, options, signal) => {
      signal.addEventListener("abort", () => aborted = true);
      await validation.promise;
      return await fakeValidator(bytes, options, signal);
    },
  });
  {
    await using source = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
    source.push("1", ["shop/a@1"]);
    await until(() => bench.receiver.list()[0]?.bytesReceived! > 0, "the push arrives");
  }
  await until(() => bench.sources.get("edge-1")!.streams === 0, "the stream has ended");
  assert(aborted);
  validation.resolve();
  await using next = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  next.push("2", ["shop/b@1"]);
  await next.waitFor("+ 2");
  assertEquals(bench.entries("edge-1"), { "shop/b": "1" });
  assertEquals(bench.log.filter((line) => line.includes(" 1")), []);
});

Deno.test("receiver: disposal ends the streams and waits for running validations", async () => {
  const validation = Promise.withResolvers<void>();
  const bench = await Bench.start({
    validate: async (bytes, options, signal) => {
      await validation.promise;
      return await fakeValidator(bytes, options, signal);
    },
  });
  await using source = new RawSource(bench.serving.port);
  source.push("1", ["shop/a@1"]);
  await until(() => bench.receiver.list()[0]?.bytesReceived! > 0, "the push arrives");
  let disposed = false;
  const disposing = bench.receiver[Symbol.asyncDispose]().then(() => disposed = true);
  assertEquals(await source.call.ended(), { code: 14, details: "shutting down" });
  assert(!disposed);
  validation.resolve();
  await disposing;
  assertEquals(bench.entries("127.0.0.1"), undefined);
  await using late = new RawSource(bench.serving.port);
  assertEquals((await late.call.ended()).code, 14);
  await bench[Symbol.asyncDispose]();
});

Deno.test("receiver: reports each stream's source, address, start time and collections", async () => {
  await using bench = await Bench.start();
  const before = Date.now();
  await using source = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-1" });
  source.push("1", ["shop/a@1"]).push("2", ["shop/a@bad"]);
  await source.waitFor("- 2 3 shop/a: it is bad");
  const [info] = bench.receiver.list();
  assertEquals([info!.source, info!.namedBy, info!.instance], ["edge-1", "instance", "edge-1"]);
  assertMatch(info!.address, /^127\.0\.0\.1:\d+$/);
  assert(info!.openedAt >= before && info!.openedAt <= Date.now());
  assert(info!.bytesReceived > 0);
  const { lastPushAt, ...entries } = info!.collections()[0]!;
  assertEquals(entries, {
    collection: ENTRIES,
    requested: true,
    version: "v1",
    unanswered: 0,
    acks: 1,
    nacks: 1,
    lastNack: "shop/a: it is bad",
  });
  assert(lastPushAt! >= info!.openedAt);
  await source[Symbol.asyncDispose]();
  await until(() => bench.log.includes("closed edge-1: left"), "the close is reported");
  assertEquals(bench.log, [
    "opened edge-1",
    "push 1 accepted",
    "acked 1",
    "push 2 refused",
    "refused shop/a: it is bad",
    "nacked 2 3 shop/a: it is bad",
    "closed edge-1: left",
  ]);
});
