import { assertEquals } from "@std/assert";
import { FEATURES_HEADER } from "../../../lib/base/model/stream_headers.ts";
import { digestOf } from "../../../lib/core/protocol/resume/digest.ts";
import { ADS_PATHS } from "../../../lib/core/server/services/method_paths.ts";
import { PullBench, SERVICE_ENTRY, TARGET } from "./pull_bench.ts";

const FROM_PINNACE = { "shop/a": "0123456789abcdef" };

async function reconnect(held: Record<string, string>): Promise<PullBench> {
  const bench = new PullBench();
  bench.registry.sets.set(TARGET.url, new Map([["ServiceEntry", new Map(Object.entries(held))]]));
  await bench.start();
  return bench;
}

/** Returns the initial versions of each new request for ServiceEntries. */
function resumes({ stream }: PullBench) {
  return stream.requests().filter(({ typeUrl }) => typeUrl === SERVICE_ENTRY)
    .map(({ initialResourceVersions }) => ({ ...initialResourceVersions }));
}

Deno.test("pull resume: versions from another kind of server are listed at once", async () => {
  await using bench = await reconnect({ "shop/a": "7" });
  assertEquals(resumes(bench), [{ "shop/a": "7" }]);
});

Deno.test("pull resume: sends a digest only to a server that lists the feature", async () => {
  for (const features of ["zstd, digest", "gzip", undefined]) {
    await using bench = await reconnect(FROM_PINNACE);
    assertEquals(resumes(bench), []);
    if (features !== undefined) bench.stream.responseHeaders = { [FEATURES_HEADER]: [features] };
    await bench.pass(5000);
    const expected = features?.includes("digest") ? digestOf(FROM_PINNACE) : FROM_PINNACE;
    assertEquals(resumes(bench), [expected]);
  }
});

Deno.test("pull resume: falls back if the list is too long, though other types were answered", async () => {
  await using bench = await reconnect(FROM_PINNACE);
  bench.stream.respond("1", [], { type: "networking.istio.io/v1/Gateway" });
  await bench.pass(5000);
  bench.stream.fail("RESOURCE_EXHAUSTED: Received message larger than max (70000 vs 65536)");
  await bench.pass(100);
  assertEquals(bench.stream.path, ADS_PATHS.sotw);
});
