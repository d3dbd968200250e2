import { assertEquals, assertMatch } from "@std/assert";
import { FakeClock } from "../../../core/net/fakes.ts";
import { Bench, ENTRIES, fakeValidator, RawSource, WORKLOADS } from "./receiver_bench.ts";
import { Caller } from "../../../core/server/serving.ts";
import { until } from "../../../core/net/sockets.ts";
import { fullTest } from "../../../scale.ts";

/** Returns the collections that the only open stream is skipping. */
function skippedCollections(bench: Bench): string[] {
  const collections = bench.receiver.list()[0]!.collections();
  return collections.flatMap(({ collection, askedAgainAt }) =>
    askedAgainAt === undefined ? [] : [collection]
  );
}

Deno.test("receiver: sends initial versions only to sources that declare they can resume", async () => {
  await using bench = await Bench.start();
  const cases: readonly (readonly [string, Record<string, string>])[] = [
    ["edge-1", { "x-pinnace-instance": "edge-1", "x-pinnace-resumes": "1" }],
    ["edge-2", { "x-pinnace-instance": "edge-2" }], // Istio's MCP library, with a name
    ["127.0.0.1", {}],
  ];
  for (const [name, headers] of cases) {
    {
      await using source = new RawSource(bench.serving.port, headers);
      source.push("1", ["shop/a@7"]);
      await source.waitFor("+ 1");
    }
    await until(() => bench.sources.get(name)!.streams === 0, "the first stream has ended");
    await using source = new RawSource(bench.serving.port, headers);
    await source.waitFor(`? ${ENTRIES}`);
    const { incremental, initialResourceVersions } = source.requests[0]!;
    const resumes = name === "edge-1";
    assertEquals(
      [incremental, { ...initialResourceVersions }],
      [resumes, resumes ? { "shop/a": "7" } : {}],
    );
    assertEquals(bench.connected.at(-1)!.resumes, resumes);
  }
});

Deno.test("receiver: applies offline deletions from a named source that cannot resume", async () => {
  await using bench = await Bench.start();
  const headers = { "x-pinnace-instance": "galley-a" };
  {
    await using source = new RawSource(bench.serving.port, headers);
    source.push("1", ["shop/a@1", "shop/b@1"]);
    await source.waitFor("+ 1");
  }
  await until(() => bench.receiver.list().length === 0, "the first stream has ended");
  await using source = new RawSource(bench.serving.port, headers);
  await source.waitFor(`? ${ENTRIES}`);
  // This source honours `incremental` but ignores the initial versions.
  const { incremental } = source.requests.find(({ collection }) => collection === ENTRIES)!;
  source.push("2", ["shop/a@1"], { incremental });
  await source.waitFor("+ 2");
  assertEquals(bench.entries("galley-a"), { "shop/a": "1" });
});

Deno.test("receiver: NACKs an incremental push if a full push was requested", async () => {
  await using bench = await Bench.start();
  {
    await using source = new RawSource(bench.serving.port);
    source.push("1", ["shop/a@1", "shop/b@1"]);
    await source.waitFor("+ 1");
  }
  await until(() => bench.receiver.list().length === 0, "the first stream has ended");
  await using source = new RawSource(bench.serving.port);
  await source.waitFor(`? ${ENTRIES}`);
  source.push("2", ["shop/a@1"], { incremental: true });
  await until(
    () => source.transcript.some((text) => text.startsWith("- 2 3 ")),
    "the push is rejected",
  );
  assertMatch(
    source.transcript.find((text) => text.startsWith("- 2"))!,
    /received an incremental one/,
  );
  source.push("3", ["shop/a@1"]);
  await source.waitFor("+ 3");
  assertEquals(bench.entries("127.0.0.1"), { "shop/a": "1" });
});

Deno.test("receiver: a cautious stream requests the next collection after a timeout", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  bench.cautious = true;
  await using source = new RawSource(bench.serving.port);
  await source.waitFor(`? ${ENTRIES}`);
  await clock.pass(9_000);
  assertEquals(source.transcript, [`? ${ENTRIES}`]);
  await clock.pass(12_000);
  await source.waitFor(`? ${WORKLOADS}`);
  source.push("1", ["shop/a@1"]);
  await source.waitFor("+ 1");
});

Deno.test("receiver: skips a collection at which the source abandoned its stream", async () => {
  await using bench = await Bench.start();
  bench.cautious = true;
  await using caller = new Caller(bench.serving.port);
  await using first = new RawSource(bench.serving.port, {}, caller);
  first.push("", [], { collection: "$triggerCollection" });
  await first.waitFor("-  12 unsupported collection $triggerCollection");
  assertEquals(first.transcript[0], `? ${ENTRIES}`);
  assertEquals(
    first.transcript.length,
    2,
    "no further collection is requested before the response",
  );
  // Istio's MCP library abandons the stream and opens another on the same connection.
  await using second = new RawSource(bench.serving.port, {}, caller);
  await second.waitFor(`? ${WORKLOADS}`);
  assertEquals(second.transcript, [`? ${WORKLOADS}`]);
  assertEquals(skippedCollections(bench), [ENTRIES]);
});

Deno.test("receiver: skips a collection only after repeated connection losses", async () => {
  await using bench = await Bench.start();
  bench.cautious = true;
  for (let times = 0; times < 3; times++) {
    await using source = new RawSource(bench.serving.port);
    await source.waitFor(`? ${ENTRIES}`);
    assertEquals(skippedCollections(bench), []);
    await source[Symbol.asyncDispose]();
    await until(() => bench.receiver.list().length === 0, "the stream has ended");
  }
  await using source = new RawSource(bench.serving.port);
  await source.waitFor(`? ${WORKLOADS}`);
  assertEquals(skippedCollections(bench), [ENTRIES]);
});

Deno.test("receiver: retries a skipped collection on the open stream, with backoff", async () => {
  const clock = new FakeClock();
  await using bench = await Bench.start({ clock });
  bench.cautious = true;
  const ends = async (asked: string) => {
    await using source = new RawSource(bench.serving.port);
    await source.waitFor(asked);
    await source[Symbol.asyncDispose]();
    await until(() => bench.receiver.list().length === 0, "the stream has ended");
  };
  for (let times = 0; times < 3; times++) await ends(`? ${ENTRIES}`);
  for (const pause of [60_000, 120_000]) {
    await using source = new RawSource(bench.serving.port);
    source.push("w", [], { collection: WORKLOADS });
    await source.waitFor("+ w");
    await clock.pass(pause - 1);
    assertEquals(skippedCollections(bench), [ENTRIES]);
    await clock.pass(1);
    await source.waitFor(`? ${ENTRIES}`);
    assertEquals(skippedCollections(bench), []);
    if (pause > 60_000) source.push("e", ["shop/a@1"]);
    if (pause > 60_000) await source.waitFor("+ e");
    await source[Symbol.asyncDispose]();
    await until(() => bench.receiver.list().length === 0, "the stream has ended");
  }
  await using source = new RawSource(bench.serving.port);
  await source.waitFor(`? ${ENTRIES}`);
  assertEquals(skippedCollections(bench), [], "an answered collection is not skipped");
});

fullTest(
  "receiver: an oversized push reports limits.message and does not skip the collection",
  async () => {
    await using bench = await Bench.start();
    await using sources = new AsyncDisposableStack();
    const large = "x".repeat(17 * 1024 * 1024);
    for (let times = 0; times < 8; times++) {
      const headers = { "x-pinnace-instance": "edge-1" };
      const source = sources.use(new RawSource(bench.serving.port, headers));
      await source.waitFor(`? ${ENTRIES}`);
      assertEquals(skippedCollections(bench), []);
      source.push("1", [], { systemVersionInfo: large });
      assertEquals((await source.call.ended()).code, 8);
      await until(() => bench.receiver.list().length === 0, "the stream has ended");
    }
    for (const prefix of ["refused a push of ", "closed edge-1: a push of "]) {
      const lines = bench.log.filter((line) => line.startsWith(prefix));
      assertEquals(lines.length, 8);
      assertMatch(lines[0]!, /178\d{5} bytes exceeds limits\.message \(16777216\)/);
    }
  },
);

Deno.test("receiver: a push awaiting validation counts as an answer if the connection is lost", async () => {
  const validation = Promise.withResolvers<void>();
  await using bench = await Bench.start({
    validate: async (...args) => {
      await validation.promise;
      return await fakeValidator(...args);
    },
  });
  using _ = { [Symbol.dispose]: () => validation.resolve() }; // Unblocks the receiver's disposal.
  bench.cautious = true;
  for (let times = 0; times < 3; times++) {
    await using source = new RawSource(bench.serving.port);
    await source.waitFor(`? ${ENTRIES}`);
    source.push("1", ["shop/a@1"]);
    await source.waitFor(`? ${WORKLOADS}`);
    const [stream] = bench.receiver.list();
    const before = stream!.bytesReceived;
    source.push("2", [], { collection: WORKLOADS });
    await until(() => stream!.bytesReceived > before, "the second push is queued");
    await source[Symbol.asyncDispose]();
    await until(() => bench.receiver.list().length === 0, "the stream has ended");
  }
  await using source = new RawSource(bench.serving.port);
  await source.waitFor(`? ${ENTRIES}`);
  assertEquals(skippedCollections(bench), []);
});

Deno.test("receiver: does not skip a collection after ending the stream itself", async () => {
  await using bench = await Bench.start();
  bench.cautious = true;
  await using caller = new Caller(bench.serving.port);
  for (let times = 0; times < 2; times++) {
    await using source = new RawSource(bench.serving.port, {}, caller);
    await source.waitFor(`? ${ENTRIES}`);
    source.call.send(new Uint8Array([0xff]));
    await source.call.ended();
  }
  await using source = new RawSource(bench.serving.port, {}, caller);
  await source.waitFor(`? ${ENTRIES}`);
  assertEquals(skippedCollections(bench), []);
});

Deno.test("receiver: eventually skips a collection at which a Pinnace keeps ending streams", async () => {
  await using bench = await Bench.start();
  const header = { "x-pinnace-instance": "edge-1" };
  let streams = 0;
  for (let done = false; !done; streams++) {
    await using source = new RawSource(bench.serving.port, header);
    await until(() => source.transcript.length > 0, "a request arrives");
    done = skippedCollections(bench).length > 0;
    // The source answers requests until it reaches the collection that it does not know.
    if (!done && !source.transcript.includes(`? ${WORKLOADS}`)) {
      source.push("1", ["shop/a@1"]);
      await until(
        () => source.transcript.includes(`? ${WORKLOADS}`),
        "the next collection is requested",
      );
    }
    await source[Symbol.asyncDispose]();
    await until(() => bench.receiver.list().length === 0, "the stream has ended");
  }
  assertEquals(streams, 7);
  await using source = new RawSource(bench.serving.port, header);
  source.push("1", ["shop/a@1"]);
  await source.waitFor("+ 1");
  assertEquals(source.transcript, [`? ${ENTRIES}`, "+ 1"]);
});
