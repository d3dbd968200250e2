import { assertEquals, assertMatch } from "@std/assert";
import { TokenIndex } from "../../../../lib/core/net/auth/token_index.ts";
import { Bench, ENTRIES, RawSource } from "./receiver_bench.ts";

Deno.test("receiver: a name that has authenticated cannot be claimed without credentials", async () => {
  let tokens = new TokenIndex([["edge-a", "secret"]]);
  await using bench = await Bench.start({
    naming: { tokens: () => tokens, allowUnauthenticated: true, from: [] },
  });
  await using authenticated = new RawSource(bench.serving.port, { authorization: "Bearer secret" });
  await authenticated.waitFor(`? ${ENTRIES}`);
  tokens = new TokenIndex([]); // Only the earlier authentication still protects the name.
  await using other = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-a" });
  const { code, details } = await other.call.ended();
  assertEquals(code, 7);
  assertMatch(details, /edge-a requires a certificate or token, because it has authenticated/);
  assertEquals(authenticated.call.status, undefined);
});

Deno.test("receiver: ends only the streams whose token was revoked or replaced", async () => {
  let tokens = new TokenIndex([["edge-a", "a"], ["edge-b", "b"], ["edge-c", "c"]]);
  await using bench = await Bench.start({
    naming: { tokens: () => tokens, allowUnauthenticated: true, from: [] },
  });
  await using sources = new AsyncDisposableStack();
  const [a, b, c, other] = [
    { authorization: "Bearer a" },
    { authorization: "Bearer b" },
    { authorization: "Bearer c" },
    { "x-pinnace-instance": "edge-d" },
  ].map((headers) =>
    sources.use(new RawSource(bench.serving.port, headers as Record<string, string>))
  );
  for (const one of [a!, b!, c!, other!]) await one.waitFor(`? ${ENTRIES}`);
  tokens = new TokenIndex([["edge-b", "b2"], ["edge-c", "c"]], ["edge-a"]);
  bench.receiver.recheck();
  for (const [source, name] of [[a!, "edge-a"], [b!, "edge-b"]] as const) {
    const details = `the token of ${name} was replaced or revoked`;
    assertEquals(await source.call.ended(), { code: 16, details });
  }
  assertEquals([c!.call.status, other!.call.status], [undefined, undefined]);
  await using impersonator = new RawSource(bench.serving.port, { "x-pinnace-instance": "edge-a" });
  assertEquals((await impersonator.call.ended()).code, 7);
});
