/** Tests that misbehaving peers get a clear error and do not affect other peers. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  deltaDiscoveryRequestCodec,
  discoveryRequestCodec,
  requestResourcesCodec,
  resourcesCodec,
} from "../../../lib/base/wire/messages.ts";
import type { PushStream } from "../../../lib/core/net/grpc/push_stream.ts";
import { until } from "../../interop/lib/wait.ts";
import { openStream, Peer, PEER_PROTOCOLS, send } from "./peer.ts";
import { quickLaunch, Running } from "./running.ts";
import { fullTest } from "../../scale.ts";

const SERVICES = "services:\n  - name: orders\n    ports: [443/GRPC]\n    endpoints: [192.0.2.1]\n";

/** Sends the bytes on a new stream and returns the reason that the stream ended. */
async function endOf(address: string, path: string, bytes: Uint8Array): Promise<string> {
  const stream = await openStream(address, path);
  stream.onRequest(() => {});
  send(stream, bytes);
  return await endReason(stream);
}

/** Rejects if the promise does not settle within `ms` milliseconds. */
async function deadline<T>(promise: Promise<T>, ms: number): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`timed out after ${ms} ms`)), ms);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

function endReason(stream: PushStream): Promise<string> {
  return until("the stream ends", () => stream.signal.aborted && (stream.failure ?? "no reason"), {
    deadline: 20_000,
  });
}

fullTest("bad peers: each gets an error, and a well-behaved peer is unaffected", async (t) => {
  await using pinnace = await Running.start(quickLaunch(), SERVICES);
  const { address } = pinnace;
  const { sotw, delta, mcp } = PEER_PROTOCOLS;
  using goodPeer = await Peer.open(address, sotw);
  await goodPeer.holds({ "default/orders": ["192.0.2.1"] });

  await t.step("a 100 MB request", async () => {
    const why = await endOf(address, sotw.path, new Uint8Array(100_000_000));
    assertMatch(why, /^RESOURCE_EXHAUSTED: .*100000000/);
  });
  await t.step("an undecodable request", async () => {
    const why = await endOf(address, mcp.path, Uint8Array.of(255, 255));
    assertMatch(why, /^INVALID_ARGUMENT: invalid request/);
  });
  await t.step("a missing node ID", async () => {
    const typeUrl = "networking.istio.io/v1/ServiceEntry";
    for (
      const [path, bytes] of [
        [sotw.path, discoveryRequestCodec.encode({ typeUrl })],
        [delta.path, deltaDiscoveryRequestCodec.encode({ typeUrl })],
      ] as const
    ) {
      const why = await endOf(address, path, bytes);
      assertMatch(why, /^INVALID_ARGUMENT: node\.id is required in the first request/);
    }
  });
  await t.step("an unsupported type", async () => {
    const typeUrl = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret";
    const node = { id: "x" };
    for (
      const [path, bytes] of [
        [sotw.path, discoveryRequestCodec.encode({ node, typeUrl })],
        [delta.path, deltaDiscoveryRequestCodec.encode({ node, typeUrl })],
      ] as const
    ) {
      const why = await endOf(address, path, bytes);
      assertMatch(
        why,
        /^INVALID_ARGUMENT: .*Secret" is not served here; supported types: .*ServiceEntry/,
      );
    }
  });
  await t.step("an unknown method", async () => {
    const why = await endOf(address, "/nope.Nope/Nope", Uint8Array.of());
    assertMatch(why, /^UNIMPLEMENTED: .*\/nope\.Nope\/Nope/);
  });
  await t.step("an unknown collection gets an empty response", async () => {
    const stream = await openStream(address, mcp.path);
    const answer = new Promise<Uint8Array>((resolve) => stream.onRequest(resolve));
    send(stream, requestResourcesCodec.encode({ collection: "k8s/apps/v1/deployments" }));
    const { collection, resources } = resourcesCodec.decode(await answer);
    assertEquals([collection, resources.length], ["k8s/apps/v1/deployments", 0]);
    stream.end();
  });
  await t.step("HTTP/1 on the gRPC port", async () => {
    const [hostname, port] = address.split(":");
    using plain = await Deno.connect({ hostname: hostname!, port: Number(port) });
    await plain.write(new TextEncoder().encode("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
    const answer = plain.read(new Uint8Array(1024)).catch(() => null); // closed or reset immediately
    assertEquals(await deadline(answer, 5_000), null);
  });

  await pinnace.write(SERVICES.replace("192.0.2.1", "192.0.2.2"));
  await goodPeer.holds({ "default/orders": ["192.0.2.2"] });
  assertEquals(goodPeer.endReason, undefined);
  assertEquals(pinnace.process.ended, undefined);

  await t.step(
    "with mcp.unknownCollection: error, an unknown collection ends the stream",
    async () => {
      await pinnace.write(`mcp: { unknownCollection: error }\n${SERVICES}`);
      await goodPeer.holds({ "default/orders": ["192.0.2.1"] });
      const bytes = requestResourcesCodec.encode({ collection: "nope" });
      assertMatch(
        await endOf(address, mcp.path, bytes),
        /^INVALID_ARGUMENT: .*"nope" is not served here/,
      );
    },
  );
});
