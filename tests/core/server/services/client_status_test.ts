/**
 * Tests the client status service (CSDS) with real state machines on in-memory streams, and both of
 * its methods on a real port.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { XDS_TYPES, xdsType } from "../../../../lib/base/model/xds_type.ts";
import { DeltaMachine } from "../../../../lib/core/protocol/xds/delta.ts";
import { SotwMachine } from "../../../../lib/core/protocol/xds/sotw.ts";
import { xdsResolvers } from "../../../../lib/core/protocol/xds/resolver.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { SnapshotCache } from "../../../../lib/core/snapshot/cache.ts";
import { emptySnapshot, makeSnapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { clientStatusResponse } from "../../../../lib/core/server/services/client_status.ts";
import { ClientWatch } from "../../../../lib/core/server/services/client_watch.ts";
import { deltaCodec, mcpCodec, sotwCodec } from "../../../../lib/core/server/session/codecs.ts";
import { listen } from "../../../../lib/core/net/listen/listener.ts";
import type { EndStatus } from "../../../../lib/core/net/grpc/push_stream.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { ServingState } from "../../../../lib/core/net/grpc/serving_state.ts";
import { Sessions } from "../../../../lib/core/server/session/sessions.ts";
import { addAuxiliaryServices } from "../../../../lib/core/server/services/auxiliary_services.ts";
import { McpSourceMachine } from "../../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver } from "../../../../lib/core/protocol/resolve.ts";
import {
  type ClientConfig,
  type ClientStatusRequest,
  clientStatusRequestCodec,
  clientStatusResponseCodec,
  type DeltaDiscoveryRequest,
  deltaDiscoveryRequestCodec,
  deltaDiscoveryResponseCodec,
  type DiscoveryRequest,
  discoveryRequestCodec,
  discoveryResponseCodec,
  type GenericXdsConfig,
  type Partially,
  requestResourcesCodec,
} from "../../../../lib/base/wire/messages.ts";
import { SETTINGS } from "../../snapshot/snapshots.ts";
import { FakeClock, FakeStream, settle } from "../../net/fakes.ts";
import { Caller } from "../serving.ts";
import { now, until } from "../../net/sockets.ts";

const CDS = xdsType("Cluster").typeUrl;
const EDS = xdsType("ClusterLoadAssignment").typeUrl;
const LDS = xdsType("Listener").typeUrl;

/** In-memory sessions and the client status that is reported for them. */
class Bench implements Disposable {
  readonly clock = new FakeClock();
  readonly cache = new SnapshotCache();
  readonly watch = new ClientWatch(this.clock);
  readonly sender = new Sender({ now });
  readonly sessions = new Sessions({
    targets: this.cache,
    sender: this.sender,
    clock: this.clock,
    observer: this.watch,
  });
  readonly #resolvers = xdsResolvers({
    empty: (_, name) => ({ name, version: "0", bytes: new Uint8Array(0) }),
    makeDistinct: (routes) => routes,
  });

  /** Publishes resources of every xDS type, each given as `name@version`. */
  async publish(...names: readonly string[]): Promise<void> {
    const empty = emptySnapshot(SETTINGS);
    const collections = new Map(empty.collections);
    for (const { name: type, typeUrl } of XDS_TYPES) {
      const resources = names.map((text) => {
        const [name, version] = text.split("@") as [string, string];
        return { name, version, bytes: new TextEncoder().encode(`${type} ${text}`) };
      });
      collections.set(type, Collection.of(typeUrl, resources));
    }
    const snapshot = makeSnapshot({ ...empty, collections });
    this.cache.publish({ snapshot, changedAt: this.clock.now() });
    await settle();
  }

  sotw(id: string, port: number): SotwClient {
    const stream = new FakeStream({ address: "192.0.2.1", port });
    this.sessions.open(
      stream,
      (prefix, kind) => new SotwMachine({ prefix, resolver: this.#resolvers(kind) }),
      sotwCodec("test"),
    );
    return new SotwClient(stream, id);
  }

  delta(port: number): FakeStream {
    const stream = new FakeStream({ address: "192.0.2.1", port });
    this.sessions.open(
      stream,
      (prefix, kind) => new DeltaMachine({ prefix, resolver: this.#resolvers(kind) }),
      deltaCodec("test"),
    );
    return stream;
  }

  answer(
    request: Partially<ClientStatusRequest> = {},
    { address = "127.0.0.1", maxResponseBytes }: { address?: string; maxResponseBytes?: number } =
      {},
  ): Uint8Array | EndStatus {
    return clientStatusResponse(clientStatusRequestCodec.encode(request), address, {
      sessions: () => this.sessions.list(),
      watch: this.watch,
      ...(maxResponseBytes === undefined ? {} : { maxResponseBytes }),
    });
  }

  configs(...args: Parameters<Bench["answer"]>): readonly ClientConfig[] {
    const answer = this.answer(...args);
    assert(answer instanceof Uint8Array, JSON.stringify(answer));
    return clientStatusResponseCodec.decode(answer).config;
  }

  [Symbol.dispose](): void {
    this.sessions[Symbol.dispose]();
    this.sender[Symbol.dispose]();
  }
}

/** An Envoy on an in-memory stream. */
class SotwClient {
  readonly stream: FakeStream;
  readonly #id: string;

  constructor(stream: FakeStream, id: string) {
    this.stream = stream;
    this.#id = id;
  }

  async send(request: Partially<DiscoveryRequest>): Promise<void> {
    const node = { id: this.#id, userAgentName: "envoy", cluster: "edge" };
    this.stream.request(discoveryRequestCodec.encode({ node, ...request }));
    await settle();
  }

  /** ACKs the last response, or NACKs it if an error message is given. */
  async settle(resourceNames: readonly string[], nackMessage?: string): Promise<void> {
    const { typeUrl, nonce, versionInfo } = discoveryResponseCodec.decode(
      this.stream.written.at(-1)!,
    );
    await this.send({
      typeUrl,
      resourceNames,
      responseNonce: nonce,
      versionInfo,
      ...(nackMessage === undefined ? {} : { errorDetail: { code: 13, message: nackMessage } }),
    });
  }
}

/** Formats an entry as its name, client status, config status and version. */
function brief({ name, clientStatus, configStatus, versionInfo }: GenericXdsConfig): string {
  return [name, clientStatus, configStatus, versionInfo].join(" ").trim();
}

function entries(config: ClientConfig | undefined, type: string): string[] {
  return config!.genericXdsConfigs.filter(({ typeUrl }) => typeUrl === type).map(brief);
}

Deno.test("client status: lists clients by node id, with one entry per wildcard type", async () => {
  using bench = new Bench();
  await bench.publish("a@1", "b@1");
  const second = bench.sotw("envoy-2", 1002);
  const first = bench.sotw("envoy-1", 1001);
  bench.sotw("silent", 1003);
  await second.send({ typeUrl: CDS });
  await first.send({ typeUrl: CDS });
  await first.settle([]);
  const reported = bench.configs();
  assertEquals(reported.map(({ node }) => [node!.id, node!.cluster, node!.userAgentName]), [
    ["envoy-1", "edge", "envoy"],
    ["envoy-2", "edge", "envoy"],
  ]);
  const { version } = bench.watch.of(2, CDS)!.accepted!;
  assertEquals(entries(reported[0], CDS), [` ACKED SYNCED ${version}`.trim()]);
  assertEquals(entries(reported[1], CDS), ["REQUESTED STALE"]);
  assertEquals(reported[0]!.genericXdsConfigs[0]!.lastUpdated!.seconds, 1_700_000_000);
});

Deno.test("client status: reports the version and content of each named resource", async () => {
  using bench = new Bench();
  await bench.publish("a@1", "b@1");
  const client = bench.sotw("e", 1);
  await client.send({ typeUrl: EDS, resourceNames: ["a", "later"] });
  assertEquals(entries(bench.configs()[0], EDS), ["a REQUESTED STALE", "later REQUESTED STALE"]);
  await client.settle(["a", "later"]);
  const [config] = bench.configs();
  assertEquals(entries(config, EDS), ["a ACKED SYNCED 1", "later REQUESTED NOT_SENT"]);
  const { xdsConfig } = config!.genericXdsConfigs[0]!;
  assertEquals(xdsConfig!.typeUrl, EDS);
  assertEquals(new TextDecoder().decode(xdsConfig!.value), "ClusterLoadAssignment a@1");
  const [without] = bench.configs({ excludeResourceContents: true });
  assertEquals(without!.genericXdsConfigs.map((one) => one.xdsConfig), [undefined, undefined]);
  await bench.publish("a@2", "later@1");
  assertEquals(entries(bench.configs()[0], EDS), ["a ACKED STALE 1", "later REQUESTED STALE"]);
});

Deno.test("client status: drops unsubscribed names and marks missing listeners DOES_NOT_EXIST", async () => {
  using bench = new Bench();
  await bench.publish("a@1", "b@1");
  const client = bench.sotw("e", 1);
  await client.send({ typeUrl: LDS, resourceNames: ["a", "b", "none"] });
  await client.settle(["a", "none"]);
  assertEquals(entries(bench.configs()[0], LDS), [
    "a ACKED SYNCED 1",
    "none DOES_NOT_EXIST SYNCED",
  ]);
});

Deno.test("client status: reports a NACK and its reason until the next ACK", async () => {
  using bench = new Bench();
  await bench.publish("a@1", "b@1");
  const client = bench.sotw("e", 1);
  await client.send({ typeUrl: EDS, resourceNames: ["a", "b"] });
  await client.settle(["a", "b"]);
  await bench.publish("a@2", "b@1");
  bench.clock.pass(5000);
  await settle();
  await client.settle(["a", "b"], "a is no good");
  const [config] = bench.configs();
  assertEquals(entries(config, EDS), ["a NACKED ERROR 1", "b ACKED SYNCED 1"]);
  const { errorState } = config!.genericXdsConfigs[0]!;
  assertEquals(
    [errorState!.details, errorState!.lastUpdateAttempt!.seconds],
    ["a is no good", 1_700_000_005],
  );
  assert(errorState!.versionInfo !== "");
  await bench.publish("a@3", "b@2");
  await client.settle(["a", "b"]);
  assertEquals(entries(bench.configs()[0], EDS), ["a ACKED SYNCED 3", "b ACKED SYNCED 2"]);
});

Deno.test("client status: reports only the error if the first push is NACKed", async () => {
  using bench = new Bench();
  await bench.publish("a@1");
  const client = bench.sotw("e", 1);
  await client.send({ typeUrl: CDS });
  await client.settle([], "no");
  const [config] = bench.configs();
  assertEquals(entries(config, CDS), ["NACKED ERROR"]);
  assertEquals(config!.genericXdsConfigs[0]!.errorState!.details, "no");
});

Deno.test("client status: includes resources that a delta client already held", async () => {
  using bench = new Bench();
  await bench.publish("a@1", "b@1");
  const stream = bench.delta(1);
  const send = async (request: Partially<DeltaDiscoveryRequest>) => {
    stream.request(
      deltaDiscoveryRequestCodec.encode({ node: { id: "d", userAgentName: "envoy" }, ...request }),
    );
    await settle();
  };
  await send({
    typeUrl: EDS,
    resourceNamesSubscribe: ["a", "b"],
    initialResourceVersions: { a: "1" },
  });
  const { nonce } = deltaDiscoveryResponseCodec.decode(stream.written[0]!);
  await send({ typeUrl: EDS, responseNonce: nonce });
  assertEquals(entries(bench.configs()[0], EDS), ["a ACKED SYNCED 1", "b ACKED SYNCED 1"]);
  await send({ typeUrl: EDS, resourceNamesUnsubscribe: ["a"] });
  assertEquals(entries(bench.configs()[0], EDS), ["b ACKED SYNCED 1"]);
});

Deno.test("client status: groups streams by node and connection, omitting closed and MCP streams", async () => {
  using bench = new Bench();
  await bench.publish("a@1");
  const cds = bench.sotw("e", 1);
  const eds = bench.sotw("e", 1);
  const other = bench.sotw("e", 2);
  await cds.send({ typeUrl: CDS });
  await eds.send({ typeUrl: EDS, resourceNames: ["a"] });
  await other.send({ typeUrl: CDS });
  const sink = new FakeStream();
  const resolver = collectionResolver({ unknownCollection: "empty" });
  bench.sessions.open(
    sink,
    (prefix) => new McpSourceMachine({ prefix, resolver }),
    mcpCodec("mcp-source"),
  );
  sink.request(requestResourcesCodec.encode({ sinkNode: { id: "s" }, collection: "x" }));
  await settle();
  assertEquals(bench.configs().map((one) => one.genericXdsConfigs.map(({ typeUrl }) => typeUrl)), [
    [CDS, EDS],
    [CDS],
  ]);
  other.stream.leave();
  assertEquals(bench.configs().length, 1);
  assertEquals(bench.watch.of(3, CDS), undefined);
});

Deno.test("client status: filters by node matchers and rejects invalid requests", async () => {
  using bench = new Bench();
  await bench.publish("a@1");
  for (const [i, id] of ["edge-1", "edge-2", "core-1"].entries()) {
    await bench.sotw(id, i + 1).send({ typeUrl: CDS });
  }
  const ids = (request: Partially<ClientStatusRequest>) =>
    bench.configs(request).map(({ node }) => node!.id);
  assertEquals(ids({ nodeMatchers: [{ nodeId: { prefix: "edge" } }] }), ["edge-1", "edge-2"]);
  assertEquals(ids({ nodeMatchers: [{ nodeId: { exact: "no" } }] }), []);
  const refused = bench.answer({ nodeMatchers: [{ nodeId: { safeRegex: { regex: "(" } } }] });
  assertEquals((refused as EndStatus).code, "INVALID_ARGUMENT");
  const none = clientStatusResponse(Uint8Array.of(10, 99), "::1", {
    sessions: () => bench.sessions.list(),
    watch: bench.watch,
  });
  assertEquals((none as EndStatus).code, "INVALID_ARGUMENT");
});

Deno.test("client status: serves only loopback callers", () => {
  using bench = new Bench();
  for (const address of ["127.0.0.1", "127.8.0.1", "::1", "::ffff:127.0.0.1"]) {
    assertEquals(bench.configs({}, { address }), []);
  }
  for (const address of ["192.0.2.7", "::ffff:192.0.2.7", "2001:db8::1", ""]) {
    const refused = bench.answer({}, { address }) as EndStatus;
    assertEquals(refused.code, "PERMISSION_DENIED");
    assertStringIncludes(refused.message, "connect to a loopback address");
  }
});

Deno.test("client status: an oversized response drops contents, then names, then fails", async () => {
  using bench = new Bench();
  await bench.publish(...Array.from({ length: 20 }, (_, i) => `name-${i}@${"v".repeat(100)}`));
  const client = bench.sotw("e", 1);
  const names = Array.from({ length: 20 }, (_, i) => `name-${i}`);
  await client.send({ typeUrl: EDS, resourceNames: names });
  await client.settle(names);
  const reported = (maxResponseBytes: number) =>
    bench.configs({}, { maxResponseBytes })[0]!.genericXdsConfigs;
  assert(reported(100_000).every(({ xdsConfig }) => xdsConfig !== undefined));
  assertEquals(
    reported(7000).map(({ name, xdsConfig }) => [name !== "", xdsConfig]),
    Array(20).fill([true, undefined]),
  );
  assertEquals(reported(1000).map(brief).length, 1);
  const refused = bench.answer({}, { maxResponseBytes: 100 }) as EndStatus;
  assertEquals(refused.code, "RESOURCE_EXHAUSTED");
  assertStringIncludes(refused.message, "node_matchers");
});

Deno.test("client status: reports one entry for a type with over 1,000 names", async () => {
  using bench = new Bench();
  await bench.publish("a@1");
  const client = bench.sotw("e", 1);
  await client.send({
    typeUrl: EDS,
    resourceNames: Array.from({ length: 1001 }, (_, i) => `n${i}`),
  });
  assertEquals(entries(bench.configs()[0], EDS), ["REQUESTED STALE"]);
});

Deno.test("client status: serves the unary and streaming methods over a connection", async () => {
  using bench = new Bench();
  await bench.publish("a@1");
  await bench.sotw("envoy-1", 1).send({ typeUrl: CDS });
  await using server = new PushServer({ now });
  addAuxiliaryServices(server, {
    state: new ServingState(true),
    sender: bench.sender,
    clients: { sessions: () => bench.sessions.list(), watch: bench.watch },
  });
  await using listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now });
  await using caller = new Caller(listener.address.port);
  const service = "/envoy.service.status.v3.ClientStatusDiscoveryService";
  const ids = (bytes: Uint8Array) =>
    clientStatusResponseCodec.decode(bytes).config.map(({ node }) => node!.id);
  const ask = (id: string) =>
    clientStatusRequestCodec.encode({ nodeMatchers: [{ nodeId: { exact: id } }] });
  assertEquals(ids(await caller.unary(`${service}/FetchClientStatus`, ask("envoy-1"))), [
    "envoy-1",
  ]);
  const call = caller.call(`${service}/StreamClientStatus`);
  call.send(ask("envoy-1")).send(ask("envoy-2")).raw.end();
  assertEquals((await call.ended()).code, 0);
  assertEquals(call.received.map(ids), [["envoy-1"], []]);
  await caller[Symbol.asyncDispose]();
  await until(() => server.connections === 0, "every connection is closed");
});
