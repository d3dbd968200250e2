import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import { bypassingClients } from "../../../../lib/sites/tunnel/mesh_bypass.ts";
import { isLocalAddress } from "../../../../lib/sites/tunnel/transport/backend.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { until } from "../../../core/net/sockets.ts";
import { scaled } from "../../../scale.ts";
import { echo, flood, SITE, TunnelPair } from "./tunnel_pair.ts";

Deno.test("tunnel: carries concurrent transfers intact past a half-close, and counts them", async () => {
  await using pair = await TunnelPair.start();
  const site = await pair.site();
  const port = await pair.backend(echo);
  const size = scaled(20_000_000);
  await Promise.all(["abcdefg", "0123456789X", "+-*"].map(async (pattern) => {
    const bytes = Buffer.alloc(size, pattern);
    const caller = pair.connect(port);
    caller.socket.end(bytes);
    assertEquals(await caller.outcome(), "end");
    assert(caller.text === bytes.toString("latin1"));
  }));
  await until(() => pair.status.connections + site.status().connections === 0, "all are closed");
  for (
    const { bytesToSite, bytesFromSite, totalConnections, failedConnections } of [
      pair.status,
      site.status(),
    ]
  ) {
    assertEquals(
      [bytesToSite, bytesFromSite, totalConnections, failedConnections],
      [3 * size, 3 * size, 3, 0],
    );
  }
});

Deno.test("tunnel: a server may speak first, and read on after its own end", async () => {
  await using pair = await TunnelPair.start();
  await pair.site();
  let heard = "";
  const caller = pair.connect(
    await pair.backend((socket) => {
      socket.end("220 ready").on("data", (chunk) => heard += chunk).on("end", () => heard += ".");
    }),
  );
  assertEquals([await caller.outcome(), caller.text], ["end", "220 ready"]);
  caller.socket.end("QUIT");
  await until(() => heard === "QUIT.", "the server has read to the end");
});

Deno.test("tunnel: in the mesh, refuses the addresses that bypass ztunnel, and no others", async () => {
  assertEquals(bypassingClients({}), []);
  assertEquals(bypassingClients({ mesh: "ambient" }), [
    "169.254.7.127",
    "fd16:9254:7127:1337:ffff:ffff:ffff:ffff",
  ]);
  const node = "127.0.0.2";
  await using pair = await TunnelPair.start({ refusedClients: [node] });
  await pair.site();
  const port = await pair.backend(echo);
  assertEquals(await pair.connect(port, node).outcome(), "ECONNRESET");
  await pair.connect(port).echoes();
  assertEquals(pair.accepted.size, 1);
});

Deno.test("tunnel: passes resets on in both directions", async () => {
  await using pair = await TunnelPair.start();
  await pair.site();
  const port = await pair.backend(echo);
  const first = await pair.connect(port).echoes();
  [...pair.accepted][0]!.resetAndDestroy();
  assertEquals(await first.outcome(), "ECONNRESET");
  const second = await pair.connect(port).echoes();
  second.socket.resetAndDestroy();
  const [error] = await once([...pair.accepted].at(-1)!, "error");
  assertEquals(error.code, "ECONNRESET");
});

Deno.test("tunnel: frees a client that vanishes after its half-close", async () => {
  await using pair = await TunnelPair.start();
  const site = await pair.site();
  const caller = pair.connect(
    await pair.backend((socket) => socket.resume().on("end", () => socket.write("."))),
  );
  caller.socket.end();
  await until(() => caller.text === ".", "the server has seen the end");
  caller.socket.resetAndDestroy();
  await pair.advanceUntil(
    () => pair.status.connections + site.status().connections === 0,
    "it is freed",
  );
  assertEquals(pair.changes, ["up"]);
});

Deno.test("tunnel: a long connection survives aborted clients and stalled readers", async () => {
  await using pair = await TunnelPair.start();
  const site = await pair.site();
  const port = await pair.backend(echo);
  const long = await pair.connect(port).echoes();
  const endless = await pair.backend(flood);
  const stalled = Array.from({ length: scaled(50) }, () => pair.connect(endless).socket.pause());
  for (let batch = 0; batch < scaled(3000) / 50; batch++) {
    await Promise.all(Array.from({ length: 50 }, async (_, index) => {
      const { socket } = pair.connect(port);
      socket.write("x");
      await once(socket, index % 2 === 0 ? "connect" : "data");
      socket.resetAndDestroy();
    }));
    await long.echoes();
  }
  // Backpressure has reached the backends once only the echo moves.
  for (let before = 0; pair.status.bytesFromSite - before > "hello".length;) {
    before = pair.status.bytesFromSite;
    assert(before < stalled.length * 32e6, `${before} bytes were read for stalled clients`);
    await long.echoes();
  }
  for (const socket of stalled) socket.resetAndDestroy();
  const open = () => [pair.status.connections, site.status().connections, pair.accepted.size];
  await until(() => open().join() === "1,1,1", "only the long connection is left");
  await long.echoes();
  assertEquals(pair.changes, ["up"]);
});

Deno.test("tunnel: the edge connects only to what it publishes and allows", async () => {
  await using pair = await TunnelPair.start();
  let lookups = 0;
  const site = await pair.site({
    resolve: () => {
      lookups++;
      return Promise.resolve(["127.0.0.1"]);
    },
  });
  const port = await pair.listen(echo);
  const remote = { mayBeLocal: false };
  for (
    const [target, published, error] of [
      [`127.0.0.1:${port}`, undefined, "does not publish"],
      [`127.0.0.1:${port}`, remote, "loopback"],
      [`[::ffff:7f00:1]:${port}`, remote, "loopback"],
      [`2130706433:${port}`, remote, "loopback"],
      [`localhost:${port}`, remote, "loopback"],
      [`127.0.0.1:${freePort()}`, { mayBeLocal: true }, "connection refused"],
    ] as const
  ) {
    assertEquals(await pair.connect(await pair.route(target, published)).outcome(), "ECONNRESET");
    for (const { lastError } of [pair.status, site.status()]) {
      assertStringIncludes(lastError!.message, target);
      assertStringIncludes(lastError!.message, error);
    }
  }
  assertEquals(
    [pair.accepted.size, pair.status.failedConnections, site.status().failedConnections],
    [0, 6, 6],
  );
  lookups = 0;
  await pair.connect(await pair.route(`no-such-host.invalid:${port}`, { mayBeLocal: true }))
    .echoes();
  assertEquals(lookups, 1);
});

Deno.test("tunnel: recognises local addresses in every form", () => {
  const local =
    "127.9.9.9 0.0.0.0 0.1.2.3 169.254.7.7 :: ::1 0:0:0:0:0:0:0:1 FE80::1 fd00::1%eth0 " +
    "::ffff:127.0.0.1 ::ffff:a9fe:707 ::7f00:1 64:ff9b::7f00:1 0177.0.0.1 0x7f.1 127.1 2130706433";
  assertEquals(local.split(" ").filter((address) => !isLocalAddress(address)), []);
  assertEquals(
    ["192.168.1.10", "fd00::1", "::ffff:10.0.0.1", "64:ff9b::c000:201"].filter(isLocalAddress),
    [],
  );
});

Deno.test("tunnel: a hanging lookup fails its connection", async () => {
  await using pair = await TunnelPair.start();
  await pair.site({ resolve: () => new Promise(() => {}) });
  using timers = new HeldTimers(10_000);
  const caller = pair.connect(await pair.route("no-such-host.invalid:80", { mayBeLocal: false }));
  await timers.expire();
  assertEquals(await caller.outcome(), "ECONNRESET");
  assertStringIncludes(pair.status.lastError!.message, "no connection within 10 s");
});

for (
  const [name, hub, site, error] of [
    ["a site", { connectionsPerSite: 4 }, {}, "connectionsPerSite"],
    ["the receiver", { limiter: new ConnectionLimiter(8) }, {}, "limits.connections"],
    ["the edge", {}, { limiter: new ConnectionLimiter(8) }, "at the edge"],
  ] as const
) {
  Deno.test(`tunnel: limits the connections of ${name}`, async () => {
    await using pair = await TunnelPair.start(hub);
    const client = await pair.site(site);
    const port = await pair.backend(echo);
    const callers = await Promise.all([1, 2, 3, 4].map(() => pair.connect(port).echoes()));
    assertEquals(await pair.connect(port).outcome(), "ECONNRESET");
    assertStringIncludes(pair.status.lastError!.message, error);
    callers[0]!.socket.end();
    await until(
      () => pair.status.connections + client.status().connections === 6,
      "one has closed",
    );
    await pair.connect(port).echoes();
  });
}

Deno.test("tunnel: removing a route keeps its connections, and a taken port is reported", async () => {
  await using pair = await TunnelPair.start();
  await pair.site();
  const port = await pair.backend(echo);
  const open = await pair.connect(port).echoes();
  assertEquals((await pair.hub.setRoutes("other", pair.routes)).get(port)?.code, "EADDRINUSE");
  void pair.hub.setRoutes(SITE, new Map());
  assertEquals(await pair.hub.setRoutes("other", pair.routes), new Map());
  await pair.hub.setRoutes("other", new Map());
  pair.published.clear();
  await open.echoes();
  assertEquals(await pair.connect(port).outcome(), "ECONNREFUSED");
});

Deno.test("tunnel: a blocked write keeps its own bytes while other connections are busy", async () => {
  await using pair = await TunnelPair.start();
  await pair.site();
  const bytes = Buffer.alloc(12e6, "0123456789X");
  const slow = pair.connect(await pair.backend((socket) => socket.end(bytes)));
  slow.socket.pause();
  const other = pair.connect(await pair.backend(echo));
  for (
    let before = -Infinity;
    before < 1e5 || pair.status.bytesFromSite - before > "hello".length;
  ) {
    before = pair.status.bytesFromSite;
    await other.echoes();
  }
  slow.socket.resume();
  assertEquals(await slow.outcome(), "end");
  assert(slow.text === bytes.toString("latin1"));
});
