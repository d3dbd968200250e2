/** Tests what each end of a tunnel reports of a connection that has ended. */
import { assertEquals, assertMatch } from "@std/assert";
import type { ClosedConnection } from "../../../../lib/base/model/tunnel.ts";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import { BackendCounters } from "../../../../lib/sites/tunnel/edge/backend_counters.ts";
import type { TunnelClientOptions } from "../../../../lib/sites/tunnel/transport/client.ts";
import { clientOf } from "../../../../lib/sites/tunnel/transport/client_address.ts";
import { Session } from "../../../../lib/sites/tunnel/transport/http2/session.ts";
import type { TunnelHubOptions } from "../../../../lib/sites/tunnel/transport/hub.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { until } from "../../../core/net/sockets.ts";
import { echo, SITE, TunnelPair } from "./tunnel_pair.ts";

async function observed(
  hubOptions: Partial<TunnelHubOptions> = {},
  siteOptions: Partial<TunnelClientOptions> = {},
) {
  const atHub: ClosedConnection[] = [];
  const atSite: ClosedConnection[] = [];
  const counters = new BackendCounters();
  const pair = await TunnelPair.start({
    ...hubOptions,
    onClosed: (source, connection) => source === SITE && atHub.push(connection),
  });
  const site = await pair.site({
    ...siteOptions,
    onClosed: (connection) => atSite.push(connection),
    countsOf: (target) => pair.published.has(target) ? counters.of(target) : undefined,
  });
  return {
    pair,
    site,
    atHub,
    atSite,
    counts: () => [...counters.all.values()],
    /** Waits for a report from each end, and takes all that there are. */
    async take(): Promise<ClosedConnection[]> {
      await until(() => atHub.length > 0 && atSite.length > 0, "both ends have reported");
      return [...atHub.splice(0), ...atSite.splice(0)];
    },
    [Symbol.asyncDispose]: () => pair[Symbol.asyncDispose](),
  };
}

function endings(connections: readonly ClosedConnection[]): string[] {
  return connections.map(({ outcome, reason }) => `${outcome}: ${reason}`);
}

Deno.test("closed connections: both ends have the client, the bytes and the duration", async () => {
  await using ends = await observed();
  const { pair } = ends;
  const port = await pair.backend((socket) => {
    socket.on("data", (chunk) => socket.write(chunk)).on("end", () => socket.end("bye"));
  });
  const caller = await pair.connect(port, "127.0.0.2").echoes();
  const client = `127.0.0.2:${caller.socket.localPort}`;
  assertEquals(ends.counts(), [{ connections: 1, failures: 0, bytesToSite: 5, bytesFromSite: 5 }]);
  assertEquals([ends.atHub, ends.atSite], [[], []]);
  await pair.clock.advance(250);
  caller.socket.end();
  const expected: ClosedConnection = {
    backend: pair.routes.get(port)!.target,
    client,
    bytesToSite: 5,
    bytesFromSite: 8,
    duration: 250,
    outcome: "closed",
  };
  assertEquals(await ends.take(), [expected, expected]);
  assertEquals(ends.counts(), [{ connections: 1, failures: 0, bytesToSite: 5, bytesFromSite: 8 }]);
});

Deno.test("closed connections: a reset names the side that it came from", async () => {
  await using ends = await observed();
  const { pair } = ends;
  const port = await pair.backend(echo);
  await pair.connect(port).echoes();
  [...pair.accepted][0]!.resetAndDestroy();
  assertEquals(endings(await ends.take()), [
    "reset: reset by the backend or the edge",
    "reset: reset by the backend",
  ]);
  (await pair.connect(port).echoes()).socket.resetAndDestroy();
  assertEquals(endings(await ends.take()), [
    "reset: reset by the client",
    "reset: reset by the client or the receiver",
  ]);
  assertEquals(ends.counts()[0]!.failures, 0);
});

Deno.test("closed connections: a shutdown reports the open ones before it returns", async () => {
  for (const end of ["hub", "site"] as const) {
    await using ends = await observed();
    await ends.pair.connect(await ends.pair.backend(echo)).echoes();
    await (end === "hub" ? ends.pair.hub : ends.site).drain(0);
    assertEquals((end === "hub" ? ends.atHub : ends.atSite).length, 1);
    assertEquals(endings(await ends.take()), Array(2).fill("reset: the tunnel closed"));
  }
});

Deno.test("closed connections: the edge's refusals and failures read alike at both ends", async () => {
  await using ends = await observed({}, { limiter: new ConnectionLimiter(2) });
  const { pair } = ends;
  const assertEnding = async (port: number, pattern: RegExp) => {
    pair.connect(port);
    const [atHub, atSite, ...more] = await ends.take();
    assertEquals([atHub, more], [atSite, []]);
    assertMatch(endings([atHub!])[0]!, pattern);
  };
  await assertEnding(await pair.route("127.0.0.1:1"), /^refused: the edge does not publish/);
  const dead = await pair.route(`127.0.0.1:${freePort()}`, { mayBeLocal: true });
  await assertEnding(dead, /^failed: cannot connect to .*connection refused/);
  const busy = await pair.backend(echo);
  await pair.connect(busy).echoes();
  await assertEnding(busy, /^refused: at the edge, .*limits.connections/);
  assertEquals(ends.counts().map(({ connections, failures }) => ({ connections, failures })), [
    { connections: 1, failures: 1 },
    { connections: 2, failures: 1 },
  ]);
});

Deno.test("closed connections: the receiver reports the clients that it refuses itself", async () => {
  await using ends = await observed({ connectionsPerSite: 1, refusedClients: ["127.0.0.2"] });
  const { pair, atHub, atSite } = ends;
  const port = await pair.backend(echo);
  await pair.connect(port).echoes();
  await pair.connect(port, "127.0.0.2").outcome();
  await pair.connect(port, "127.0.0.3").outcome();
  assertEquals(atHub.map(({ client }) => client.split(":")[0]), ["127.0.0.2", "127.0.0.3"]);
  assertMatch(endings(atHub).join("\n"), /^refused: .*bypasses the mesh.*\nrefused: .*limit of 1 /);
  assertEquals(atSite, []);
});

Deno.test("closed connections: the edge reports a probe only if it reaches the backend", async () => {
  let address = "127.0.0.2";
  await using ends = await observed({}, { resolve: () => Promise.resolve([address]) });
  const { pair, atHub, atSite } = ends;
  pair.connect(await pair.route(`db:${await pair.listen(echo)}`, { mayBeLocal: true }));
  await ends.take();
  await pair.advanceUntil(() => pair.status.deadBackends !== undefined, "two probes have failed");
  assertEquals([ends.counts()[0]!.connections, ends.counts()[0]!.failures], [1, 1]);
  assertEquals(atSite.length, 0);
  address = "127.0.0.1";
  await pair.advanceUntil(() => atSite.length > 0, "a probe has connected");
  assertEquals([atSite[0]!.client, atHub], ["probe", []]);
});

Deno.test("client address: an edge takes only an IP address and a port from its receiver", () => {
  const events = { established() {}, goAway() {} };
  const hub = new Session("hub", events);
  let seen = "";
  const site = new Session("site", { ...events, request: ({ client }) => seen = client });
  const buffer = new Uint8Array(8192);
  const received = (client: string | undefined) => {
    hub.open("db:1", client);
    site.receive(buffer.subarray(0, hub.fill(buffer)), 0);
    return seen;
  };
  for (const valid of ["10.0.0.7:1", "[2001:db8::7]:65535", "[::ffff:10.0.0.7]:80", "probe"]) {
    assertEquals(received(valid), valid);
  }
  assertEquals(received(undefined), "unknown");
  const invalid = [
    ...["", "10.0.0.7", "10.0.0.7:0", "10.0.0.7:65536", "10.0.0.256:1", "010.0.0.7:1"],
    ...["[10.0.0.7]:1", "::1:80", "[:::]:1", "[fe80::1%text]:1", "pod.example.org:80"],
    ...["10.0.0.7:1\n", "10.0.0.7:1 outcome=closed", "\x1b[2J", "1".repeat(2000)],
  ];
  for (const text of invalid) assertEquals(received(text), "invalid", text);
});

Deno.test("client address: has neither an IPv4 mapping nor a zone", () => {
  const at = (remoteAddress: string | undefined) => clientOf({ remoteAddress, remotePort: 7 });
  assertEquals(
    ["::ffff:10.0.0.7", "fe80::1%eth0", undefined].map(at),
    ["10.0.0.7:7", "[fe80::1]:7", "unknown"],
  );
});
