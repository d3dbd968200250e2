import { assert, assertEquals, assertExists, assertMatch } from "@std/assert";
import { VERSION } from "../../../lib/base/util/version.ts";
import { ADS_PATHS } from "../../../lib/core/server/services/method_paths.ts";
import { PullBench, sotwBench, TARGET } from "./pull_bench.ts";

const DELTA = ADS_PATHS.delta;
const SOTW = ADS_PATHS.sotw;

Deno.test("pull link: sends the configured headers and the instance name", async () => {
  await using bench = new PullBench();
  await bench.start();
  assertEquals(bench.dialled, [{
    host: "192.0.2.1",
    headers: {
      "x-site": "fra",
      "x-pinnace-instance": "edge-1",
      "x-pinnace-features": "gzip,digest,verdicts,reports,primaries,probes,failover",
      "x-pinnace-version": VERSION,
    },
  }]);
});

for (
  const failure of [
    "UNIMPLEMENTED: unknown method",
    "UNKNOWN: stream terminated",
    "INVALID_ARGUMENT: bad request",
    "RESOURCE_EXHAUSTED: received message larger than max (5000000 vs. 4194304)",
  ]
) {
  Deno.test(`pull link: falls back to state-of-the-world if delta fails with ${failure.split(":")[0]}`, async () => {
    await using bench = new PullBench();
    (await bench.start()).fail(failure);
    await bench.pass(100);
    assertEquals(bench.log, [`learned 192.0.2.1:15010: ${failure}`]);
    assertEquals(bench.stream.path, SOTW);
    bench.stream.respond("n1", ["shop/a@1"]);
    await bench.flush();
    assertEquals(bench.registry.names(), ["shop/a"]);
    // The fallback persists if the server only closes the stream.
    bench.stream.leave();
    await bench.pass(1000);
    assertEquals(bench.stream.path, SOTW);
    // Delta is retried after the server was unavailable.
    assertEquals(bench.streams.length, 3);
    bench.stream.fail("UNAVAILABLE: gone");
    await bench.pass(2000);
    assertEquals(bench.stream.path, DELTA);
  });
}

Deno.test("pull link: names limits.message and returns to delta if both variants are too large", async () => {
  await using bench = new PullBench();
  const failure = "RESOURCE_EXHAUSTED: Received message larger than max (533818 vs 131072)";
  (await bench.start()).fail(failure);
  await bench.pass(100);
  bench.stream.fail(failure);
  await bench.flush();
  assertMatch(bench.log.at(-1)!, /^down .*vs 131072\); raise .*limits\.message/);
  await bench.pass(5000);
  assertEquals(bench.streams.map(({ path }) => path), [DELTA, SOTW, DELTA]);
});

Deno.test("pull link: alternates between variants if the server never responds", async () => {
  await using bench = new PullBench();
  await bench.start();
  await bench.pass(30_100);
  assertEquals(bench.streams.map(({ path }) => path), [DELTA, SOTW]);
  assertMatch(bench.log[0]!, /no response within 30 s/);
  await bench.pass(32_000);
  assertEquals(bench.streams.map(({ path }) => path), [DELTA, SOTW, DELTA]);
});

Deno.test("pull link: keeps an idle stream open after the first response", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.respond("n1");
  await bench.pass(86_400_000);
  assertEquals([bench.streams.length, stream.signal.aborted], [1, false]);
});

Deno.test("pull link: retries indefinitely with backoff and keeps the pulled resources", async () => {
  await using bench = new PullBench();
  (await bench.start()).respond("n1", ["shop/a@1"]);
  await bench.flush();
  bench.dial = () => Promise.reject(new Error("connection refused"));
  bench.stream.fail("UNAVAILABLE: gone");
  const attempts: number[] = [];
  for (let i = 0; i < 6; i++) {
    await bench.pass(30_000);
    attempts.push(bench.dialled.length);
  }
  assertEquals(attempts, [5, 6, 7, 8, 9, 10]);
  assertEquals(bench.registry.names(), ["shop/a"]);
  assertEquals(bench.registry.connected, 0);
  const [status] = bench.pulls.status();
  assertEquals([status!.state.kind, status!.lastError], ["waiting", "connection refused"]);
});

Deno.test("pull link: skips an address without Istio types and retries all addresses later", async () => {
  await using bench = new PullBench();
  bench.addresses = ["192.0.2.1", "192.0.2.2"];
  await bench.start();
  const refuseAll = async () => {
    const { host } = bench.dialled.at(-1)!;
    while (bench.dialled.at(-1)!.host === host) {
      const before = bench.dialled.length;
      const asked = bench.stream.requests().map(({ typeUrl }) => typeUrl);
      assert(asked.length > 0, `${host} receives a request`);
      bench.stream.fail(`INVALID_ARGUMENT: unsupported type ${asked.join(" ")}`);
      await bench.pass(200);
      if (bench.dialled.length === before) return; // No address is left to dial.
    }
  };
  await refuseAll();
  assertEquals(bench.dialled.at(-1)!.host, "192.0.2.2");
  const none = "the server does not serve any Istio types";
  assert(bench.log.includes(`learned 192.0.2.1:15010: ${none}`));
  await refuseAll();
  assertEquals(bench.log.at(-1), `down 192.0.2.2:15010 for 300000: ${none}`);
  const before = bench.dialled.length;
  await bench.pass(300_000);
  assertEquals(bench.dialled.slice(before).map(({ host }) => host), ["192.0.2.1"]);
});

Deno.test("pull link: resets the backoff only after a stream has stayed up for 5 s", async () => {
  await using bench = new PullBench();
  await bench.start();
  const delays = () => bench.log.map((line) => /for (\d+)/.exec(line)?.[1]).filter(Boolean);
  for (let i = 0; i < 3; i++) {
    bench.stream.respond("n1");
    await bench.flush();
    bench.stream.fail("UNAVAILABLE: gone");
    await bench.pass(1000 * 2 ** i);
  }
  bench.stream.respond("n1");
  await bench.pass(5000);
  bench.stream.fail("UNAVAILABLE: gone");
  await bench.flush();
  assertEquals(delays(), ["1000", "2000", "4000", "1000"]);
});

Deno.test("pull link: tries the next resolved address after a failure", async () => {
  await using bench = new PullBench();
  bench.addresses = ["192.0.2.1", "192.0.2.2"];
  bench.dial = (host) => host === "192.0.2.1" ? Promise.reject(new Error("refused")) : undefined;
  bench.pulls.configure([TARGET]);
  await bench.pass(1000);
  assertEquals(bench.dialled.map(({ host }) => host), ["192.0.2.1", "192.0.2.2"]);
  assertEquals(bench.streams.length, 1);
});

Deno.test("pull link: tracks server capabilities per address", async () => {
  await using bench = new PullBench();
  bench.addresses = ["192.0.2.1", "192.0.2.2"];
  (await bench.start()).fail("UNIMPLEMENTED: no delta");
  await bench.pass(100);
  assertEquals(bench.stream.path, SOTW);
  bench.stream.leave();
  await bench.pass(1000);
  assertEquals([bench.dialled.at(-1)!.host, bench.stream.path], ["192.0.2.2", DELTA]);
});

Deno.test("pull link: leaves DNS resolution to the proxy", async () => {
  await using bench = new PullBench();
  bench.addresses = new Error("no DNS here");
  await bench.start({ ...TARGET, proxy: { host: "proxy.example", port: 3128 } });
  assertEquals(bench.dialled.map(({ host }) => host), [undefined]);
  assertEquals(bench.pulls.status()[0]!.address, "upstream.example:15010");
});

Deno.test("pull link: times out a connection attempt after 10 s", async () => {
  await using bench = new PullBench();
  bench.dial = () => new Promise(() => {});
  bench.pulls.configure([TARGET]);
  await bench.pass(10_000);
  assertMatch(bench.log[0]!, /no connection within 10 s/);
  await bench.pass(1000);
  assertEquals(bench.dialled.length, 2);
});

Deno.test("pull link: retries a failed DNS lookup", async () => {
  await using bench = new PullBench();
  bench.addresses = new Error("no such host");
  bench.pulls.configure([TARGET]);
  await bench.flush();
  assertMatch(bench.log[0]!, /upstream\.example:15010 for 1000: no such host/);
  bench.addresses = ["192.0.2.1"];
  await bench.pass(1000);
  assertEquals(bench.streams.length, 1);
});

Deno.test("pull link: reports a DNS lookup that hangs or returns no address", async () => {
  let found: Promise<string[]> = new Promise(() => {});
  await using bench = new PullBench({ resolve: () => found });
  bench.pulls.configure([TARGET]);
  await bench.pass(10_000);
  assertMatch(bench.log[0]!, /DNS lookup timed out after 10 s/);
  await bench.pulls[Symbol.asyncDispose]();
  found = Promise.resolve([]);
  bench.pulls.configure([TARGET]);
  await bench.pass(1000);
  assertMatch(bench.log.at(-1)!, /the name resolves to no address/);
  assertEquals(bench.dialled, []);
});

Deno.test("pull link: reports a rejection by the registry and retries", async () => {
  await using bench = new PullBench();
  bench.registry.refuse = "two settings name it";
  await bench.start();
  assertMatch(bench.log[0]!, /two settings name it/);
  assert(bench.stream.signal.aborted);
  bench.registry.refuse = undefined;
  await bench.pass(1000);
  assertEquals(bench.registry.connected, 1);
});

Deno.test("pull link: the registry can end a stream", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  bench.registry.introductions[0]!.end("another stream of the same name");
  await bench.flush();
  assertEquals(stream.ended?.message, "another stream of the same name");
  assertEquals(bench.registry.connected, 0);
});

Deno.test("pull link: redials changed servers, keeps unchanged ones and closes removed ones", async () => {
  await using bench = new PullBench();
  const other = { ...TARGET, url: "xds://other.example:15010", host: "other.example" };
  await bench.start(TARGET, other);
  const { headers, ...rest } = TARGET;
  bench.pulls.configure([{ headers: { "x-site": "ber" }, ...rest }, { ...other }]);
  await bench.flush();
  assertEquals(bench.streams.map((s) => s.signal.aborted), [true, false, false]);
  bench.pulls.configure([{ headers: { "x-site": "ber" }, ...rest }]);
  await bench.flush();
  assertEquals(bench.streams.map((s) => s.signal.aborted), [true, true, false]);
  assertEquals(bench.pulls.status().map(({ url }) => url), [TARGET.url]);
  assertEquals(headers, { "x-site": "fra" });
  assertExists(bench.streams[1]!.ended);
});

Deno.test("pull link: disposal stops a link that is dialling, waiting or up", async () => {
  for (const moment of ["dialling", "waiting", "up"]) {
    const bench = new PullBench();
    if (moment === "dialling") bench.dial = () => new Promise(() => {});
    if (moment === "waiting") bench.dial = () => Promise.reject(new Error("refused"));
    bench.pulls.configure([TARGET]);
    await bench.flush();
    if (moment === "up") bench.stream.respond("n1");
    await bench.flush();
    assertEquals(bench.pulls.status()[0]!.state.kind, moment);
    await bench[Symbol.asyncDispose]();
    assertEquals(bench.registry.connected, 0);
    await bench.pass(100_000);
    assertEquals(bench.dialled.length, 1);
  }
});

Deno.test("pull link: resets the capabilities of an unreachable server", async () => {
  await using bench = await sotwBench();
  bench.dial = () => Promise.reject(new Error("connection refused"));
  bench.stream.leave(); // Closing the stream alone does not reset the capabilities.
  await bench.pass(1000);
  bench.dial = undefined;
  await bench.pass(4000);
  assertEquals([bench.streams.length, bench.stream.path], [3, DELTA]);
});
