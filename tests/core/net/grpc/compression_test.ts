import { assert, assertEquals, assertRejects, assertStrictEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { deflateSync, gunzipSync, gzipSync } from "node:zlib";
import { FEATURES_OFFER } from "../../../../lib/base/model/stream_headers.ts";
import { dialStream } from "../../../../lib/core/net/dial/dial.ts";
import { gzip } from "../../../../lib/core/net/grpc/gzip.ts";
import { inflate, InflateError } from "../../../../lib/core/net/grpc/inflate.ts";
import type { PushStream } from "../../../../lib/core/net/grpc/push_stream.ts";
import { flatten } from "../../../../lib/base/wire/compose.ts";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { messageOf, PATH, Serving } from "../../server/serving.ts";
import { now, until } from "../sockets.ts";

const text = (length: number) => Buffer.alloc(length, `a service of ${length} bytes; `);
const DECLARED = { ...FEATURES_OFFER, "grpc-encoding": "gzip" };

Deno.test("gzip: any pieces inflate to their concatenation, also from the cache", async () => {
  const piece = fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.nat(200_000).map(text));
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 5 }), async (pieces) => {
      for (const message of [messageOf(...pieces), messageOf(...pieces.toReversed())]) {
        const short = Buffer.from(flatten(await gzip(message)));
        assert(gunzipSync(short).equals(flatten(message)));
        assert((await inflate(short, message.length, () => false)).equals(flatten(message)));
      }
    }),
    runs(200),
  );
});

Deno.test("gzip: messages share the work on a piece that they share", async () => {
  const shared = text(10_000);
  const [one, other] = await Promise.all([1, 2].map((n) => gzip(messageOf(text(n), shared))));
  assertStrictEquals(one!.pieces.at(-2), other!.pieces.at(-2));
});

Deno.test("inflate: accepts the zlib format and several gzip members", async () => {
  const members = Buffer.concat([gzipSync(text(900)), gzipSync(text(5))]);
  assertEquals((await inflate(members, 905, () => false)).length, 905);
  assertEquals((await inflate(deflateSync(text(900)), 900, () => false)).length, 900);
});

Deno.test("inflate: stops at the limit, whatever size the message declares", async () => {
  const honest = gzipSync(new Uint8Array(20_000_000));
  const understated = Buffer.concat([honest, gzipSync(text(1))]);
  for (const [bomb, most] of [[honest, 20_000_000], [understated, 200_000]] as const) {
    const { message } = await assertRejects(
      () => inflate(bomb, 100_000, () => false),
      InflateError,
    );
    assert(Number(/larger than max \((\d+) vs 100000\)/.exec(message)![1]) <= most, message);
  }
});

Deno.test("inflate: rejects damaged messages, and skips those of an ended call", async () => {
  const whole = deflateSync(text(500_000));
  for (const damaged of [whole.subarray(0, -9), text(100), Buffer.alloc(0)]) {
    await assertRejects(() => inflate(damaged, 1e6, () => false), InflateError, "Failed to");
  }
  await assertRejects(() => inflate(whole, 1e6, () => true), InflateError, "has ended");
  assertEquals((await inflate(whole, 1e6, () => false)).length, 500_000);
});

/** Opens a stream whose server has sent its headers and echoes. */
async function connect(metadata: Record<string, string>, limits: Record<string, number> = {}) {
  const stack = new AsyncDisposableStack();
  const echo = (stream: PushStream) => {
    stream.sendHeaders!({});
    stream.onRequest((request) => void stream.write(messageOf(request)).catch(() => {}));
  };
  const serving = stack.use(await Serving.start(echo, { maxReceive: limits.server ?? 1e6 }));
  const client = await dialStream({ host: "127.0.0.1", port: serving.port }, PATH, {
    ...{ metadata, now, maxReceive: limits.client ?? 1e6, signal: new AbortController().signal },
  });
  stack.defer(() => client.cut("the test is over"));
  const echoes: Uint8Array[] = [];
  client.onRequest((bytes) => echoes.push(bytes));
  await until(() => "content-type" in client.responseHeaders!, "the headers arrive");
  return Object.assign(stack, { client, server: serving.streams[0]!, echoes });
}

for (
  const [metadata, up, down] of [
    [DECLARED, true, true],
    [FEATURES_OFFER, false, true],
    [{ "grpc-encoding": "gzip" }, false, false],
    [{}, false, false],
  ] as const
) {
  Deno.test(`compression: with [${Object.keys(metadata)}], up ${up} and down ${down}`, async () => {
    await using link = await connect(metadata);
    const { client, server, echoes } = link;
    const messages = [text(300_000), text(10), text(2000)];
    let taken = 0;
    for (const message of messages) {
      const before = echoes.length;
      await client.write(messageOf(message), (bytes) => taken += bytes);
      await until(() => echoes.length > before, "the echo arrives");
      assert(message.equals(echoes.at(-1)!));
    }
    assertEquals(taken, 302_010 + 3 * 5);
    assertEquals([server.traffic.received < 10_000, client.traffic.received < 10_000], [up, down]);
    assertEquals([server.traffic.midMessage, client.traffic.midMessage], [false, false]);
  });
}

for (const side of ["server", "client"]) {
  Deno.test(`compression: the ${side}'s limit applies to the inflated size, with the same error`, async () => {
    for (const metadata of [DECLARED, {}]) {
      await using link = await connect(metadata, { [side]: 100_000 });
      link.client.write(messageOf(text(100_001))).catch(() => {});
      await until(() => link.client.signal.aborted, "the stream ends");
      assertEquals(
        link.client.failure,
        "RESOURCE_EXHAUSTED: Received message larger than max (100001 vs 100000)",
      );
    }
  });
}
