import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { KINDS } from "../../../lib/base/model/kind.ts";
import { validatePush } from "../../../lib/sources/ingest/validate/validate_push.ts";
import type { ValidationResult } from "../../../lib/sources/ingest/received.ts";
import { ADS_PATHS } from "../../../lib/core/server/services/method_paths.ts";
import { hasAdsClient, pullNodeId } from "../../../lib/sources/xds/node.ts";
import type { ProtocolName } from "../../../lib/core/server/session/session_info.ts";
import { PullBench, SERVICE_ENTRY, sotwBench } from "./pull_bench.ts";

const DELTA = ADS_PATHS.delta;
const SOTW = ADS_PATHS.sotw;

Deno.test("pull stream: requests the newest version of every kind over delta, with istiod's node format", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  assertEquals(stream.path, DELTA);
  const requests = stream.requests();
  assertEquals(
    requests.map((request) => request.typeUrl),
    KINDS.map(({ group, versions, kind }) => `${group}/${versions[0]}/${kind}`),
  );
  const { node } = requests[0]!;
  assertEquals(node?.id, "sidecar~127.0.0.1~edge-1.pinnace~pinnace.svc.cluster.local");
  assertEquals(node?.metadata?.fields["GENERATOR"]?.stringValue, "api");
  assertEquals(requests.filter((request) => request.node !== undefined).length, 1);
});

Deno.test("pull stream: stores and ACKs responses", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.requests();
  stream.respond("n1", ["shop/a@1", "shop/b@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a", "shop/b"]);
  const [ack] = stream.requests();
  assertEquals([ack?.responseNonce, ack?.errorDetail], ["n1", undefined]);
  stream.respond("n2", ["shop/c@1"], { removed: ["shop/a"] });
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/b", "shop/c"]);
  assertEquals(bench.log, ["up 192.0.2.1:15010 delta"]);
  const [status] = bench.pulls.status();
  assertEquals(
    [status!.state.kind, status!.variant, status!.address],
    ["up", "delta", "192.0.2.1:15010"],
  );
  assertEquals(status!.types.find(({ type }) => type === SERVICE_ENTRY)?.acks, 2);
});

Deno.test("pull stream: does not ACK a response before it is stored", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.requests();
  const kept = Promise.withResolvers<void>();
  const connect = bench.registry.connect.bind(bench.registry);
  bench.registry.connect = (source) => {
    const connection = connect(source);
    assert("take" in connection);
    const { take } = connection;
    return { ...connection, take: (...args) => kept.promise.then(() => take(...args)) };
  };
  stream.fail("UNAVAILABLE: gone");
  await bench.pass(1000);
  bench.stream.requests();
  bench.stream.respond("n1", ["shop/a@1"]);
  await bench.flush();
  assertEquals(bench.stream.requests(), []);
  kept.resolve();
  await bench.flush();
  assertEquals(bench.stream.requests().map((request) => request.responseNonce), ["n1"]);
});

Deno.test("pull stream: NACKs an invalid response entirely and keeps the previous resources", async () => {
  await using bench = await sotwBench();
  const { stream } = bench;
  stream.respond("n1", ["shop/a@1"]);
  await bench.flush();
  stream.requests();
  stream.respond("n2", ["shop/b@1", "without-namespace@1"]);
  await bench.flush();
  const [nack] = stream.requests();
  assertEquals([nack?.responseNonce, nack?.versionInfo], ["n2", "v-n1"]);
  assertStringIncludes(nack!.errorDetail!.message, "without-namespace");
  assertEquals(bench.registry.names(), ["shop/a"]);
  assertMatch(bench.registry.log.at(-1)!, /^refused n2/);
  stream.respond("n3", ["shop/c@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/c"]);
});

Deno.test("pull stream: sends initial_resource_versions on reconnect", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.respond("n1", ["shop/a@1", "shop/b@2"]);
  await bench.flush();
  stream.fail("UNAVAILABLE: gone");
  assertEquals(bench.registry.names(), ["shop/a", "shop/b"]);
  await bench.pass(1000);
  const [first, second] = bench.stream.requests();
  assertEquals({ ...first?.initialResourceVersions }, { "shop/a": "1", "shop/b": "2" });
  assertEquals({ ...second?.initialResourceVersions }, {});
  bench.stream.respond("m1", ["shop/c@1"], { removed: ["shop/a"] });
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/b", "shop/c"]);
});

Deno.test("pull stream: falls back to state-of-the-world if initial versions are ignored", async () => {
  await using bench = new PullBench();
  (await bench.start()).respond("n1", ["shop/a@1", "shop/b@1"]);
  await bench.flush();
  bench.stream.fail("UNAVAILABLE: gone");
  await bench.pass(1000);
  bench.stream.respond("m1", ["shop/b@1"]); // The server does not report that shop/a was removed.
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a", "shop/b"]);
  await bench.pass(100);
  assertEquals(bench.stream.path, SOTW);
  bench.stream.respond("o1", ["shop/b@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/b"]);
});

Deno.test("pull stream: reconnects instead of applying a delta after a rejected one", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.respond("n1", ["shop/a@1"]);
  await bench.flush();
  stream.respond("n2", ["shop/b@1", "bad@1"]);
  await bench.flush();
  stream.respond("n3", ["shop/c@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a"]);
  assert(stream.signal.aborted);
  await bench.pass(1000);
  const [first] = bench.stream.requests();
  assertEquals({ ...first?.initialResourceVersions }, { "shop/a": "1" });
  bench.stream.respond("m1", ["shop/b@2", "shop/c@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a", "shop/b", "shop/c"]);
});

Deno.test("pull stream: refuses to pull from its own instance", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.respond("n1", ["shop/a@1"], { controlPlane: "edge-1" });
  await bench.flush();
  assertEquals([bench.registry.names(), stream.signal.aborted], [[], true]);
  assertStringIncludes(bench.pulls.status()[0]!.lastError!, "the server is this Pinnace");
});

Deno.test("pull stream: in a mutual pull, the instance whose name sorts last disconnects", async () => {
  const clients = new Set(["a", "z"].map((name) => pullNodeId(name)));
  await using bench = new PullBench({ hasClient: (id) => clients.has(id), instance: "m" });
  const stream = await bench.start();
  stream.respond("n1", ["shop/z@1"], { controlPlane: "z" });
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/z"]);
  stream.respond("n2", ["shop/b@1"], { controlPlane: "b" }); // b does not pull from this instance.
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/b", "shop/z"]);
  stream.respond("n3", ["shop/a@1"], { controlPlane: "a" });
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/b", "shop/z"]);
  assertStringIncludes(bench.pulls.status()[0]!.lastError!, "pull in one direction only");
});

Deno.test("pull stream: detects a mutual pull only from an ADS client at the server's address", async () => {
  const id = pullNodeId("a");
  const sessions: { protocol: ProtocolName; peer: { id: string }; address: string }[] = [
    { protocol: "ads-delta", peer: { id }, address: "192.0.2.66:4000" }, // a different address
    { protocol: "mcp-source", peer: { id }, address: "192.0.2.1:4000" },
    { protocol: "ads", peer: { id: pullNodeId("z") }, address: "192.0.2.1:4001" },
  ];
  await using bench = new PullBench({
    hasClient: (nodeId, address) => hasAdsClient(sessions, nodeId, address),
    instance: "m",
  });
  const stream = await bench.start(); // The server is 192.0.2.1.
  stream.respond("n1", ["shop/a@1"], { controlPlane: "a" });
  await bench.flush();
  assertEquals([bench.registry.names(), stream.signal.aborted], [["shop/a"], false]);
  sessions.push({ protocol: "ads", peer: { id }, address: "[::ffff:192.0.2.1]:4002" });
  stream.respond("n2", ["shop/b@1"], { controlPlane: "a" });
  await bench.flush();
  assertEquals([bench.registry.names(), stream.signal.aborted], [["shop/a"], true]);
});

Deno.test("pull stream: ignores a response of an unrequested type", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  stream.requests();
  stream.respond("n1", ["shop/a@1"], { type: "networking.istio.io/v1alpha3/ServiceEntry" });
  await bench.flush();
  assertEquals([bench.registry.names(), stream.requests()], [[], []]);
});

Deno.test("pull stream: a flood of types that were not requested ends the stream", async () => {
  await using bench = new PullBench();
  const stream = await bench.start();
  const flood = async (count: number) => {
    for (let i = 0; i < count; i++) stream.respond(`n${i}`, [], { type: "other" });
    await bench.flush();
  };
  await flood(1000);
  await bench.pass(1000);
  await flood(100);
  assertEquals(stream.ended, undefined);
  await flood(1);
  assertStringIncludes(stream.ended!.message, "not requested");
});

Deno.test("pull stream: ends with a reason on a malformed response or a missing nonce", async () => {
  await using bench = new PullBench();
  (await bench.start()).respond("", ["shop/a@1"]);
  await bench.flush();
  assertStringIncludes(bench.stream.ended!.message, "has no nonce");
  await bench.pass(1000);
  bench.stream.request(new Uint8Array([0x0a, 0xff]));
  await bench.flush();
  assertStringIncludes(bench.stream.ended!.message, "invalid discovery response");
  assertEquals(bench.registry.names(), []);
});

Deno.test("pull stream: validates and ACKs only the newest queued full response of a type", async () => {
  await using bench = await sotwBench();
  const { stream } = bench;
  stream.requests();
  for (const nonce of ["n1", "n2", "n3"]) stream.respond(nonce, [`shop/${nonce}@1`]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/n3"]);
  assertEquals(stream.requests().at(-1)?.responseNonce, "n3");
  assertEquals(bench.registry.log.includes("took n2"), false);
});

Deno.test("pull stream: NACKs a response that cannot be stored and reconnects", async () => {
  await using bench = await sotwBench();
  const { stream } = bench;
  stream.requests();
  bench.registry.fault = "disk full";
  stream.respond("n1", ["shop/a@1"]);
  await bench.flush();
  const [nack] = stream.requests();
  assertEquals([nack?.responseNonce, nack?.errorDetail?.message], ["n1", "disk full"]);
  assert(stream.signal.aborted);
  bench.registry.fault = undefined;
  await bench.pass(2000);
  bench.stream.respond("m1", ["shop/a@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a"]);
});

Deno.test("pull stream: reports a validator failure and reconnects", async () => {
  let works = false;
  await using bench = new PullBench({
    validate: (bytes, options) =>
      works
        ? Promise.resolve(validatePush(bytes, options))
        : Promise.reject(new Error("it crashed")),
  });
  (await bench.start()).respond("n1", ["shop/a@1"]);
  await bench.flush();
  assertStringIncludes(
    bench.pulls.status()[0]!.lastError!,
    "cannot validate the server's response: it crashed",
  );
  works = true;
  await bench.pass(1000);
  bench.stream.respond("n1", ["shop/a@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a"]);
});

Deno.test("pull stream: discards a response if the stream ends during validation", async () => {
  const validation = Promise.withResolvers<ValidationResult>();
  let given: ValidationResult | undefined;
  await using bench = new PullBench({
    validate: (bytes, options) => {
      given = validatePush(bytes, options);
      return validation.promise;
    },
  });
  const stream = await bench.start();
  stream.requests();
  stream.respond("n1", ["shop/a@1"]);
  await bench.flush();
  stream.fail("UNAVAILABLE: gone");
  validation.resolve(given!);
  await bench.flush();
  assertEquals([bench.registry.names(), stream.requests()], [[], []]);
  assertEquals(bench.pulls.status()[0]!.lastError, "UNAVAILABLE: gone");
});
