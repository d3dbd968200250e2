import { assert, assertEquals, assertMatch } from "@std/assert";
import { KINDS } from "../../../lib/base/model/kind.ts";
import { PullBench, SERVICE_ENTRY, sotwBench, TARGET } from "./pull_bench.ts";

Deno.test("pull versions: requests the next older version of a type named in an error", async () => {
  await using bench = await sotwBench();
  bench.stream.fail(`INVALID_ARGUMENT: unsupported type ${SERVICE_ENTRY}`);
  await bench.pass(100);
  const asked = bench.stream.requests().map(({ typeUrl }) => typeUrl);
  assertEquals(asked[0], "networking.istio.io/v1beta1/ServiceEntry");
  assertEquals(asked.length, KINDS.length);
  bench.stream.respond("n1", ["shop/a@1"], { type: "networking.istio.io/v1beta1/ServiceEntry" });
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a"]);
});

Deno.test("pull versions: skips a kind with no served version and requests the others", async () => {
  await using bench = await sotwBench();
  for (const version of ["v1", "v1alpha1"]) {
    bench.stream.fail(`INVALID_ARGUMENT: what is telemetry.istio.io/${version}/Telemetry?`);
    await bench.pass(100);
  }
  const asked = bench.stream.requests().map(({ typeUrl }) => typeUrl);
  assertEquals(asked.filter((url) => url.endsWith("/Telemetry")), []);
  assertEquals(asked.length, KINDS.length - 1);
});

Deno.test("pull versions: probes types one at a time if the error names none", async () => {
  await using bench = await sotwBench();
  const bad = "networking.istio.io/v1/VirtualService";
  let streams = 0;
  while (true) {
    assert(++streams < 10, "the type is found");
    const { stream } = bench;
    for (let asked = 0; asked < 60 && !stream.signal.aborted; asked++) {
      for (const { typeUrl, responseNonce } of stream.requests()) {
        if (typeUrl === bad) stream.fail("INVALID_ARGUMENT: no such type");
        else if (responseNonce === "") stream.respond(`n${asked}`, [], { type: typeUrl });
      }
      await bench.flush();
    }
    if (!stream.signal.aborted) break;
    await bench.pass(100);
  }
  const types = bench.pulls.status()[0]!.types;
  assertEquals(types.filter(({ acks }) => acks === 0), []);
  assert(types.some(({ type }) => type === "networking.istio.io/v1beta1/VirtualService"));
});

const OLD = "networking.istio.io/v1alpha3/ServiceEntry";
const OLDER = "networking.istio.io/v1beta1/ServiceEntry";

/**
 * Answers pending ServiceEntry requests: the oldest version with `names`, other versions with no
 * resources. Returns the requested type URLs.
 */
async function serveOnlyOld(bench: PullBench, names: readonly string[]): Promise<string[]> {
  const asked: string[] = [];
  for (let round = 0; round < 4; round++) {
    for (const { typeUrl, responseNonce } of bench.stream.requests()) {
      if (!typeUrl.endsWith("/ServiceEntry") || responseNonce !== "") continue;
      const nonce = `${bench.streams.length}-${asked.push(typeUrl)}`;
      bench.stream.respond(nonce, typeUrl === OLD ? names : [], { type: typeUrl });
    }
    await bench.flush();
  }
  return asked;
}

Deno.test("pull versions: falls back to older versions if the newest is empty", async () => {
  await using bench = await sotwBench();
  assertEquals(await serveOnlyOld(bench, ["shop/a@1"]), [SERVICE_ENTRY, OLDER, OLD]);
  assertEquals(bench.registry.names(), ["shop/a"]);
  // The served version is remembered until the server becomes unavailable.
  bench.stream.leave();
  await bench.pass(1000);
  assertEquals(await serveOnlyOld(bench, ["shop/b@1"]), [OLD]);
  assertEquals(bench.registry.names(), ["shop/b"]);
});

Deno.test("pull versions: an empty version does not remove another version's resources", async () => {
  await using bench = await sotwBench();
  await serveOnlyOld(bench, ["shop/a@1"]);
  bench.stream.fail("UNAVAILABLE: gone");
  await bench.pass(1000); // The reconnect starts again from the newest version.
  bench.stream.fail("UNIMPLEMENTED: no delta");
  await bench.pass(100);
  bench.stream.respond("n1", []);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a"]);
  assertEquals(bench.stream.requests().at(-1)?.typeUrl, OLDER);
  bench.stream.respond("n2", [], { type: OLDER });
  await bench.flush();
  bench.stream.respond("n3", ["shop/b@1"], { type: OLD });
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/b"]);
  await bench.pass(60_000);
  assertEquals(bench.registry.names(), ["shop/b"]);
});

Deno.test("pull versions: empties a kind if all versions are empty or older ones time out", async () => {
  await using bench = await sotwBench();
  await serveOnlyOld(bench, ["shop/a@1"]);
  for (const answers of ["all", "one"]) {
    bench.stream.fail("UNAVAILABLE: gone");
    await bench.pass(4000);
    bench.stream.fail("UNIMPLEMENTED: no delta");
    await bench.pass(100);
    if (answers === "all") await serveOnlyOld(bench, []);
    else {
      bench.registry.sets.get(TARGET.url)!.set("ServiceEntry", new Map([["shop/a", "1"]]));
      bench.stream.respond("n1", []);
      await bench.pass(29_000);
      assertEquals(bench.registry.names(), ["shop/a"]);
      await bench.pass(1000);
    }
    assertEquals(bench.registry.names(), [], answers);
  }
});

Deno.test("pull versions: uses only the first version that has resources", async () => {
  await using bench = await sotwBench();
  await serveOnlyOld(bench, []);
  bench.stream.respond("m1", ["shop/a@1"], { type: OLDER });
  bench.stream.respond("m2", ["shop/a@1"], { type: SERVICE_ENTRY });
  bench.stream.respond("m3", [], { type: OLD });
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/a"]);
  assertEquals(bench.registry.log.filter((line) => /m\d/.test(line)), ["took m1"]);
  const answered = bench.stream.requests().map(({ responseNonce }) => responseNonce);
  assertEquals(answered.filter((nonce) => /m\d/.test(nonce)), ["m1", "m2", "m3"]);
});

Deno.test("pull versions: does not treat a rejected response as empty", async () => {
  await using bench = await sotwBench();
  await serveOnlyOld(bench, ["shop/a@1"]);
  bench.stream.fail("UNAVAILABLE: gone");
  await bench.pass(1000);
  bench.stream.fail("UNIMPLEMENTED: no delta");
  await bench.pass(100);
  await serveOnlyOld(bench, ["bad@1"]);
  await bench.pass(60_000);
  assertEquals(bench.registry.names(), ["shop/a"]);
});

Deno.test("pull versions: checks older versions if a delta removes everything, not if it is empty", async () => {
  await using bench = new PullBench();
  (await bench.start()).respond("n1", ["shop/a@1"]);
  await bench.flush();
  for (const [removed, asked] of [[[], undefined], [["shop/a"], OLDER]] as const) {
    bench.stream.fail("UNAVAILABLE: gone");
    await bench.pass(4000);
    bench.stream.requests();
    bench.stream.respond("n2", [], { removed });
    await bench.flush();
    assertEquals(bench.registry.names(), ["shop/a"]);
    const url = bench.stream.requests().find(({ responseNonce }) => responseNonce === "")?.typeUrl;
    assertEquals(url, asked);
  }
});

Deno.test("pull versions: applies a deferred removal when the same version sends more", async () => {
  await using bench = new PullBench();
  (await bench.start()).respond("n1", ["shop/a@1"]);
  await bench.flush();
  bench.stream.fail("UNAVAILABLE: gone");
  await bench.pass(1000);
  bench.stream.respond("m1", [], { removed: ["shop/a"] });
  bench.stream.respond("m2", ["shop/b@1"]);
  await bench.flush();
  assertEquals(bench.registry.names(), ["shop/b"]);
});

Deno.test("pull versions: stops trying older versions after the server rejects one", async () => {
  await using bench = await sotwBench();
  const respondTo = async () => {
    for (const { typeUrl, responseNonce } of bench.stream.requests()) {
      if (responseNonce === "") bench.stream.respond(`n-${typeUrl}`, [], { type: typeUrl });
    }
    await bench.flush();
  };
  await respondTo();
  bench.stream.fail(`INVALID_ARGUMENT: what is ${OLDER}?`);
  await bench.pass(100);
  for (let i = 0; i < 3; i++) await respondTo();
  assertEquals(bench.stream.signal.aborted, false);
  assertEquals(bench.pulls.status()[0]!.types.length, KINDS.length);
});

Deno.test("pull versions: waits five minutes if the server rejects every type", async () => {
  await using bench = await sotwBench();
  for (let i = 0; i < 60; i++) {
    const asked = bench.stream.requests().map(({ typeUrl }) => typeUrl);
    if (bench.stream.signal.aborted) break;
    bench.stream.fail(`INVALID_ARGUMENT: ${asked.join(", ")}`);
    await bench.pass(100);
  }
  assertMatch(bench.log.at(-1)!, /for 300000: the server does not serve any Istio types/);
});
