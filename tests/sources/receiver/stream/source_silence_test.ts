import { assertEquals } from "@std/assert";
import { awaitSilence } from "../../../../lib/sources/receiver/stream/source_silence.ts";
import { StreamTraffic } from "../../../../lib/core/net/http2/traffic.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";

function watched(heartbeat?: string) {
  const clock = new FakeClock();
  const traffic = new StreamTraffic(() => clock.now());
  const end = new AbortController();
  const metadata = heartbeat === undefined ? {} : { "x-pinnace-heartbeat": [heartbeat] };
  const state = { lastSent: clock.now(), result: "watching" as string | undefined };
  void awaitSilence({ metadata, signal: end.signal, traffic }, clock, () => state.lastSent)
    .then((reason) => state.result = reason);
  return { clock, traffic, end, state };
}

Deno.test("source silence: ends a stream 20 s after a missed heartbeat, and not while bytes move", async () => {
  const { clock, traffic, state } = watched("30000");
  const signs = [
    () => traffic.receive(1),
    () => traffic.progress(),
    () => state.lastSent = clock.now(),
  ];
  for (const sign of signs) {
    await clock.advance(49_000);
    sign();
  }
  await clock.advance(49_999);
  assertEquals(state.result, "watching");
  await clock.advance(1);
  assertEquals(state.result, "no heartbeat from the source for 50 s");
});

Deno.test("source silence: ignores a source without a valid heartbeat header", async () => {
  for (const heartbeat of [undefined, "", "0", "-5", "30s", "9".repeat(20)]) {
    const { clock, state } = watched(heartbeat);
    await clock.advance(0);
    assertEquals([state.result, clock.sleeping], [undefined, 0]);
  }
});

Deno.test("source silence: stops watching when the stream ends", async () => {
  const { clock, end, state } = watched("1000");
  end.abort();
  await clock.advance(0);
  assertEquals([state.result, clock.sleeping], [undefined, 0]);
});
