/** Tests the xDS source over real connections, against Pinnace's server and scripted servers. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Buffer } from "node:buffer";
import net from "node:net";
import { KINDS } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { ADS_PATHS } from "../../../lib/core/server/services/method_paths.ts";
import type { PullTarget } from "../../../lib/sources/xds/link.ts";
import { hasAdsClient } from "../../../lib/sources/xds/node.ts";
import type { PushStream } from "../../../lib/core/net/grpc/push_stream.ts";
import { discoveryResponseCodec } from "../../../lib/base/wire/messages.ts";
import { converted } from "../ingest/pushes.ts";
import { frame, FrameType, goaway, settings } from "../../core/net/http2/frames.ts";
import { SERVICE_ENTRY } from "./pull_bench.ts";
import { messageOf, Serving } from "../../core/server/serving.ts";
import { Relay } from "../../core/net/dial/relay.ts";
import { at, Downstream, namesOf, Upstream } from "../../core/server/tiers.ts";
import { until } from "../../core/net/sockets.ts";
import { fullTest } from "../../scale.ts";

/** Number of responses from a Pinnace, which is asked for one version of each kind. */
const INITIAL_RESPONSES = KINDS.length;

Deno.test("pull over TCP: receives the full state, then changes, and ACKs every push", async () => {
  await using upstream = await Upstream.start("upstream");
  await using downstream = new Downstream();
  const target = at(upstream.port);
  const entries = converted(300);
  upstream.publish(entries);
  downstream.pulls.configure([target]);
  await until(() => upstream.acks === INITIAL_RESPONSES, "every kind is ACKed");
  assertEquals(namesOf(downstream, target), entries.map(({ name }) => name).sort());
  upstream.publish([...entries.slice(1, -1), ...converted(300, "b").slice(-1)]);
  await until(() => upstream.acks === INITIAL_RESPONSES + 1, "the change is ACKed");
  assertEquals(namesOf(downstream, target).length, 299);
  assertEquals(upstream.pushes, [300, 1]);
  assertEquals(downstream.log, ["up delta"]);
  assertEquals(upstream.events.filter(({ kind }) => kind === "nack" || kind === "stale"), []);
});

Deno.test("pull over TCP: receives only changes after a reconnect", async () => {
  await using upstream = await Upstream.start("upstream");
  await using downstream = new Downstream();
  const target = at(upstream.port);
  const entries = converted(100);
  upstream.publish(entries);
  downstream.pulls.configure([target]);
  await until(() => upstream.acks === INITIAL_RESPONSES, "every kind is ACKed");
  downstream.pulls.configure([]);
  await until(() => upstream.streams === 0, "the stream has ended");
  upstream.publish(entries.slice(2));
  downstream.pulls.configure([target]);
  await until(() => namesOf(downstream, target).length === 98, "the delta is applied");
  assertEquals(upstream.pushes, [100, 0, 0], "the buckets, then only removals");
});

Deno.test("pull over TCP: refuses to pull from its own instance", async () => {
  await using upstream = await Upstream.start("one");
  await using downstream = new Downstream("one");
  upstream.publish(converted(3));
  downstream.pulls.configure([at(upstream.port)]);
  await until(() => downstream.log.length > 0, "the loop is detected");
  assertMatch(downstream.log[0]!, /^down: the server is this Pinnace, or another/);
  assertEquals(namesOf(downstream, at(upstream.port)), []);
});

Deno.test("pull over TCP: in a mutual pull, the instance whose name sorts last disconnects", async () => {
  await using a = await Upstream.start("a");
  await using b = await Upstream.start("b");
  const hasClient = (nodeId: string, address: string) =>
    hasAdsClient(b.sessions.list(), nodeId, address);
  await using ofA = new Downstream("a");
  await using ofB = new Downstream("b", { hasClient });
  a.publish(converted(3, "a"));
  b.publish(converted(3, "b"));
  ofA.pulls.configure([at(b.port)]);
  await until(() => namesOf(ofA, at(b.port)).length === 3, "a has b's resources");
  ofB.pulls.configure([at(a.port)]);
  await until(() => ofB.log.some((line) => line.startsWith("down")), "the loop is detected");
  assertMatch(ofB.log.at(-1)!, /^down: the server \(a\) also pulls from this Pinnace \(b\), /);
  assertEquals(namesOf(ofB, at(a.port)), []);
});

fullTest("pull over TCP: keeps resources and reconnects after a network black hole", async () => {
  await using upstream = await Upstream.start("upstream");
  await using relay = await Relay.start(upstream.port);
  await using downstream = new Downstream("downstream", { ping: { every: 200, within: 2000 } });
  const target = at(relay.port);
  upstream.publish(converted(3));
  downstream.pulls.configure([target]);
  await until(() => namesOf(downstream, target).length === 3, "all resources arrive");
  await until(() => relay.pings >= 2, "keepalives are sent");
  assertEquals([downstream.log, downstream.registry.connected], [["up delta"], 1]);
  relay.black = true;
  await until(() => downstream.log.length > 1, "the dead link is detected");
  assertMatch(downstream.log[1]!, /^down: the server did not answer a keepalive within 2 s/);
  assertEquals(downstream.registry.connected, 0);
  assertEquals(namesOf(downstream, target).length, 3);
  relay.black = false;
  upstream.publish(converted(4));
  await until(() => namesOf(downstream, target).length === 4, "the pull resumes", 15_000);
});

Deno.test("pull over TCP: mutually pulling tiers converge without redundant pushes", async () => {
  await using a = await Upstream.start("a");
  await using b = await Upstream.start("b");
  await using ofA = new Downstream("a");
  await using ofB = new Downstream("b");
  const local = { a: converted(4), b: [] as Resource[] };
  const publishMerged = (
    upstream: Upstream,
    localResources: Resource[],
    downstream: Downstream,
    from: PullTarget,
  ) => {
    const versions = downstream.registry.sets.get(from.url)?.get("ServiceEntry");
    const pulled = converted(9).filter(({ name }) => versions?.has(name));
    const names = new Set(localResources.map(({ name }) => name));
    upstream.publish([...localResources, ...pulled.filter(({ name }) => !names.has(name))]);
  };
  const publish = () => {
    publishMerged(a, local.a, ofA, at(b.port));
    publishMerged(b, local.b, ofB, at(a.port));
  };
  for (const [{ registry }] of [[ofA], [ofB]] as const) {
    const connect = registry.connect.bind(registry);
    registry.connect = (source) => {
      const connection = connect(source);
      assert("take" in connection);
      const { take } = connection;
      return {
        ...connection,
        take: async (...args) => {
          const taken = await take(...args);
          publish();
          return taken;
        },
      };
    };
  }
  publish();
  ofA.pulls.configure([at(b.port)]);
  ofB.pulls.configure([at(a.port)]);
  await until(() => namesOf(ofA, at(b.port)).length === 4, "a's resources return from b");
  local.b = converted(6).slice(4);
  publish();
  await until(() => namesOf(ofB, at(a.port)).length === 6, "b's resources return from a");
  await until(() => a.acks + b.acks >= 2 * INITIAL_RESPONSES + 2, "every push is ACKed");
  const before = { pushes: a.pushes.length + b.pushes.length, acks: a.acks + b.acks };
  for (const count of [7, 8]) {
    publish(); // nothing new
    local.b = converted(count).slice(4);
    publish();
    await until(() => namesOf(ofB, at(a.port)).length === count, "the change returns to b");
  }
  await until(() => a.acks + b.acks >= before.acks + 4, "every push is ACKed");
  // Each change is pushed once in each direction.
  assertEquals(a.pushes.length + b.pushes.length, before.pushes + 4);
});

/** Starts a server that implements only one ADS variant. */
async function serveAds(
  variant: "sotw" | "delta",
  opened: (stream: PushStream) => void,
): Promise<Serving> {
  const serving = await Serving.start();
  serving.server.addStream(ADS_PATHS[variant], opened);
  return serving;
}

Deno.test("pull over TCP: falls back to state-of-the-world if delta is unimplemented", async () => {
  const asked: string[] = [];
  await using serving = await serveAds("sotw", (stream) => {
    stream.onRequest(() => {
      if (asked.push("request") > 1) return;
      const response = { typeUrl: SERVICE_ENTRY, nonce: "1", versionInfo: "1" };
      stream.write(messageOf(discoveryResponseCodec.encode(response))).catch(() => {});
    });
  });
  await using downstream = new Downstream();
  downstream.pulls.configure([at(serving.port)]);
  await until(() => downstream.log.at(-1) === "up sotw", "the server responds");
  assertMatch(downstream.log[0]!, /^learned: UNIMPLEMENTED/);
  await until(() => asked.length > KINDS.length, "the response is ACKed");
});

Deno.test("pull over TCP: requests an older version of a type that the server rejects", async () => {
  const streams: PushStream[] = [];
  await using serving = await serveAds("delta", (stream) => {
    streams.push(stream);
    if (streams.length > 1) return;
    stream.onRequest(() => {
      stream.end({ code: "INVALID_ARGUMENT", message: `no ${SERVICE_ENTRY} here` });
    });
  });
  await using downstream = new Downstream();
  downstream.pulls.configure([at(serving.port)]);
  await until(() => streams.length === 2, "the source reconnects");
  const types = () => downstream.pulls.status()[0]!.types;
  await until(
    () => types()[0]?.type === "networking.istio.io/v1beta1/ServiceEntry",
    "the older version is requested",
  );
});

for (
  const [what, bytes] of [
    ["GOAWAY", [...goaway(0, 0)]],
    ["no HTTP/2", [...new TextEncoder().encode("HTTP/1.1 400 Bad Request\r\n\r\n")]],
    ["an invalid frame", [...frame(FrameType.pushPromise, 0, 1, new Uint8Array(4))]],
  ] as const
) {
  Deno.test(`pull over TCP: reports the failure and redials if the server answers with ${what}`, async () => {
    const sockets: net.Socket[] = [];
    const server = net.createServer((socket) => {
      sockets.push(socket);
      socket.on("error", () => {}).on("data", () => {});
      socket.write(Buffer.from([...what === "no HTTP/2" ? [] : settings(), ...bytes]));
    });
    server.listen(0, "127.0.0.1");
    await new Promise((resolve) => server.once("listening", resolve));
    const { port } = server.address() as net.AddressInfo;
    const downstream = new Downstream();
    try {
      downstream.pulls.configure([at(port)]);
      await until(() => downstream.log.length >= 2, "the source redials", 10_000);
      assert(downstream.log.every((line) => line.startsWith("down: ")), downstream.log.join());
    } finally {
      await downstream[Symbol.asyncDispose]();
      for (const socket of sockets) socket.destroy();
      server.close();
    }
  });
}
