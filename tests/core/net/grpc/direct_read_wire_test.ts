/** Tests requests after a stream's first, which bypass the runtime, with real clients. */
import http2 from "node:http2";
import { assertEquals } from "@std/assert";
import { RECEIVE_WINDOW } from "../../../../lib/core/net/http2/frames.ts";
import { Caller, PATH, Serving } from "../../server/serving.ts";
import { bytes } from "../http2/frames.ts";
import { until } from "../sockets.ts";

for (const [encoding, algorithm] of [["identity", 0], ["gzip", 2]] as const) {
  Deno.test(`direct reads: requests of several windows arrive in order, with ${encoding}`, async () => {
    const got: Uint8Array[] = [];
    await using serving = await Serving.start((stream) => stream.onRequest((one) => got.push(one)));
    await using caller = new Caller(serving.port, {
      "grpc.default_compression_algorithm": algorithm,
    });
    // The first leaves the runtime with the most window that it can withhold.
    const sent = [RECEIVE_WINDOW / 2 - 100, 0, 3 * RECEIVE_WINDOW, 1, 70_000].map(bytes);
    const call = caller.call().send(sent[0]!);
    await until(() => got.length === 1, "the first request arrives");
    for (const one of sent.slice(1)) call.send(one);
    call.raw.end();
    await until(() => call.status !== undefined, "the half-close ends the stream");
    assertEquals(call.status!.code, 0);
    assertEquals(got.map((one) => one.toBase64()), sent.map((one) => one.toBase64()));
  });
}

Deno.test("direct reads: a later request above the size limit ends the stream", async () => {
  const [lengths, limits]: [number[], string[]] = [[], []];
  await using serving = await Serving.start(
    (stream) => stream.onRequest(({ length }) => lengths.push(length)),
    { maxReceive: 1000, limited: (limit) => limits.push(limit) },
  );
  await using caller = new Caller(serving.port);
  const call = caller.call().send("a");
  await until(() => lengths.length === 1, "the first request arrives");
  call.send(bytes(1000)).send(bytes(100_000)).send("b");
  await until(() => call.status !== undefined && limits.length > 0, "the stream ends");
  const details = "Received message larger than max (100000 vs 1000)";
  assertEquals([call.status, serving.streams[0]!.failure], [{ code: 8, details }, details]);
  assertEquals([lengths, limits], [[1, 1000], ["message"]]);
});

Deno.test("direct reads: a PING is answered with its payload while a stream is open", async () => {
  await using serving = await Serving.start();
  using stack = new DisposableStack();
  const session = http2.connect(`http://127.0.0.1:${serving.port}`).on("error", () => {});
  stack.defer(() => session.destroy());
  session.request({ ":method": "POST", ":path": PATH, "content-type": "application/grpc" })
    .on("error", () => {});
  await until(() => serving.streams.length === 1, "the stream is open");
  for (const payload of [bytes(8, 1), bytes(8, 2)]) {
    const echo = await new Promise<Uint8Array>((resolve, reject) =>
      session.ping(payload, (error, _ms, echo) => error ? reject(error) : resolve(echo))
    );
    assertEquals(echo.toHex(), payload.toHex());
  }
});
