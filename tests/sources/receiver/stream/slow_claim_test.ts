import { assertEquals, assertMatch } from "@std/assert";
import { hasFeature } from "../../../../lib/base/model/stream_headers.ts";
import { dialTarget } from "../../../../lib/core/net/dial/dial_target.ts";
import {
  announceSlowClaim,
  SLOW_CLAIM,
} from "../../../../lib/sources/receiver/stream/slow_claim.ts";
import { RESOURCE_SINK_PATH } from "../../../../lib/core/server/services/method_paths.ts";
import { ANSWER_DEADLINE } from "../../../../lib/core/dialout/heartbeat.ts";
import { requestResourcesCodec } from "../../../../lib/base/wire/messages.ts";
import { RIVAL_REFUSAL } from "../../../../lib/sites/fleet/refusals.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { now, until } from "../../../core/net/sockets.ts";
import { Bench, ENTRIES, PinnaceSource } from "./receiver_bench.ts";

const LABEL = `${crypto.randomUUID()} ${crypto.randomUUID()}`;
const DELIVERY = { lost: new Promise(() => {}), update() {}, [Symbol.dispose]() {} };

/** A replica whose claims wait for the test. */
async function replica() {
  const clock = new FakeClock();
  const claims: ((result: object) => void)[] = [];
  const backend = () => ({ claim: () => new Promise((resolve) => claims.push(resolve as never)) });
  return Object.assign(await Bench.start({ backend, clock }), { clock, claims });
}

async function dialSlowly(bench: Awaited<ReturnType<typeof replica>>) {
  const headers = {
    "x-pinnace-instance": "edge-1",
    "x-pinnace-features": "gzip,digest",
    "x-pinnace-stream": LABEL,
  };
  const target = { host: "127.0.0.1", port: bench.serving.port, headers };
  const { signal } = new AbortController();
  const stream = await dialTarget(target, {}, RESOURCE_SINK_PATH, { signal, now });
  const requested: string[] = [];
  stream.onRequest((bytes) => requested.push(requestResourcesCodec.decode(bytes).collection));
  await until(() => bench.claims.length === 1, "the claim is queued");
  await bench.clock.advance(SLOW_CLAIM);
  await until(() => stream.traffic.received === 1, "one byte arrives");
  return { stream, requested, [Symbol.dispose]: () => stream.cut("the test has ended") };
}

Deno.test("slow claim: the edge gets the features and one byte, and later whole requests", async () => {
  await using bench = await replica();
  using edge = await dialSlowly(bench);
  assertEquals(edge.requested, []);
  bench.claims[0]!(DELIVERY);
  await until(() => edge.requested.length === 2, "both collections are requested");
  assertEquals(edge.requested[0], ENTRIES);
  assertEquals(hasFeature(edge.stream.responseHeaders, "digest"), true);
});

Deno.test("slow claim: a refusal still reaches the edge", async () => {
  await using bench = await replica();
  using edge = await dialSlowly(bench);
  bench.claims[0]!({ code: "ALREADY_EXISTS", message: "taken" });
  await until(() => edge.stream.signal.aborted, "the stream ends");
  assertMatch(edge.stream.failure!, /^ALREADY_EXISTS: taken$/);
});

Deno.test("slow claim: an edge outlasts its deadline with one dial, and is behind meanwhile", async () => {
  await using bench = await replica();
  using timers = new HeldTimers(ANSWER_DEADLINE);
  await using edge = new PinnaceSource(bench.serving.port, "edge-1");
  edge.publish({ "shop/a": "1" });
  await until(() => bench.claims.length === 1, "the claim is queued");
  await bench.clock.advance(SLOW_CLAIM);
  await until(() => edge.bytesReceived === 1, "one byte arrives");
  await timers.expire();
  assertEquals(edge.sink.links[0]!.state.kind, "dialling");
  assertMatch(edge.sink.behind!.reason, /not connected$/);
  bench.claims[0]!(DELIVERY);
  await until(() => bench.entries("edge-1")?.["shop/a"] === "1", "the push arrives");
  assertEquals(bench.claims.length, 1);
});

Deno.test("slow claim: a quick claim and a source that is no Pinnace get nothing early", async () => {
  const begun: string[] = [];
  const clock = new FakeClock();
  const announce = (name: string, metadata: object) => {
    const { signal } = new AbortController();
    const stream = { metadata, signal, beginMessage: () => begun.push(name) };
    return announceSlowClaim(stream as never, {}, clock);
  };
  announce("slow", { "x-pinnace-stream": [LABEL] });
  announce("quick", { "x-pinnace-stream": [LABEL] })[Symbol.dispose]();
  announce("other", {});
  await clock.advance(SLOW_CLAIM);
  assertEquals(begun, ["slow"]);
});

Deno.test("slow claim: the log names a rival, also if the refusal has its name by chance", async () => {
  await using bench = await replica();
  using edge = await dialSlowly(bench);
  bench.claims[0]!({ ...RIVAL_REFUSAL, message: "edge-12 stays served" });
  await until(() => edge.stream.signal.aborted, "the stream ends");
  assertEquals(bench.log, ["denied: source edge-1: edge-12 stays served"]);
});
