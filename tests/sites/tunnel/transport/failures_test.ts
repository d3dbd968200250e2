/** Tests what clients of a tunnel see when its link, a backend or the control side fails. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type net from "node:net";
import { OVERLAP } from "../../../../lib/sites/tunnel/transport/edge_links.ts";
import { TunnelClient } from "../../../../lib/sites/tunnel/transport/client.ts";
import { Relay } from "../../../core/net/dial/relay.ts";
import { until } from "../../../core/net/sockets.ts";
import { echo, SITE, TunnelPair } from "./tunnel_pair.ts";

const BOX = { process: "a1", digest: "d1" };
const SERVED = { served: BOX, isPublished: true };
const ISOLATED = { ...SERVED, isolation: "no API server" };

async function pass(pair: TunnelPair, ms: number): Promise<void> {
  const end = pair.clock.now() + ms;
  await pair.advanceUntil(() => pair.clock.now() >= end, `${ms} ms have passed`, 500);
}

/** Forwards each connection to the port that `choose` returns. */
async function balancer(pair: TunnelPair, choose: () => number) {
  const sockets: net.Socket[] = [];
  const port = await pair.listen((near) => {
    const far = pair.connect(choose()).socket;
    for (const [from, to] of [[near, far], [far, near]] as const) {
      from.on("data", (chunk) => to.write(chunk));
      from.on("end", () => to.end()).on("close", () => to.destroy());
      sockets.push(from);
    }
  });
  return { sockets, target: { ...pair.target, port } };
}

Deno.test("tunnel: a stalled link closes its ports early, and keeps its connections", async () => {
  await using pair = await TunnelPair.start();
  const nowhere = await pair.listen(() => {});
  let to = pair.target.port;
  const { sockets, target } = await balancer(pair, () => to);
  await pair.site({ target });
  const port = await pair.backend(echo);
  const open = await pair.connect(port).echoes();
  to = nowhere;
  for (const socket of sockets) socket.pause();
  await pass(pair, 10_000);
  assertEquals(await pair.connect(port).outcome(), "ECONNREFUSED");
  await pass(pair, 50_000);
  for (const socket of sockets) socket.resume();
  await open.echoes();
  await pair.advanceUntil(() => pair.status.state === "up", "the same tunnel is used again");
  await pair.connect(port).echoes();

  for (const socket of sockets) socket.pause();
  await pass(pair, 80_000);
  assertEquals(await open.outcome(), "ECONNRESET", "a silence of 75 s ends the connections");
});

Deno.test("tunnel: the edge dials its other addresses", async () => {
  await using pair = await TunnelPair.start();
  const { target, clock } = pair;
  const hosts = () => ["127.0.0.2", "127.0.0.1"];
  await using site = new TunnelClient({ target, clock, hosts, lookup: () => undefined });
  await pair.advanceUntil(() => site.status().state === "up", "the tunnel is up");
  assertEquals(site.host, "127.0.0.1");
});

Deno.test("tunnel: the edge reports a receiver's return once, even if it is refused", async () => {
  await using pair = await TunnelPair.start();
  pair.placement = { ...SERVED, refusal: "not yet" };
  const { target, clock } = pair;
  const returns: unknown[] = [];
  let host = "127.0.0.2";
  let dials = 0;
  await using site = new TunnelClient({
    target,
    clock,
    hosts: () => {
      dials++;
      return [host];
    },
    lookup: () => undefined,
    onReturn: (host) => returns.push(host),
  });
  await pair.advanceUntil(() => dials >= 3, "dials have failed");
  assertEquals(returns, []);

  host = "127.0.0.1";
  dials = 0;
  await pair.advanceUntil(() => dials >= 3, "dials have been refused");
  assertEquals(returns, [host]);

  pair.placement = { served: undefined, isPublished: true };
  await pair.advanceUntil(() => site.status().state === "up", "the tunnel is up");
  assertEquals(returns, [host]);
});

Deno.test("tunnel: a dead backend's port refuses until a probe succeeds", async () => {
  await using pair = await TunnelPair.start();
  let address = "127.0.0.1";
  const site = await pair.site({ resolve: () => Promise.resolve([address]) });
  const backend = `db.test:${await pair.listen(echo)}`;
  const port = await pair.route(backend, { mayBeLocal: true });
  const other = await pair.backend(echo);
  const open = await pair.connect(port).echoes();
  address = "127.0.0.2";
  assertEquals(await pair.connect(port).outcome(), "ECONNRESET");
  await pair.advanceUntil(() => pair.status.deadBackends !== undefined, "probes confirm it");
  await pass(pair, 30_000);
  assertEquals(await pair.connect(port).outcome(), "ECONNREFUSED");
  const dead = [{ target: backend, reason: `cannot connect to ${backend}: connection refused` }];
  assertEquals(pair.status.deadBackends, [{ ...dead[0], port }]);
  assertEquals(site.status().deadBackends, dead);
  await open.echoes();
  await pair.connect(other).echoes();

  address = "127.0.0.1";
  await pair.clock.advance(2000);
  await until(() => pair.status.deadBackends === undefined, "the next probe succeeds");
  await pair.connect(port).echoes();
  assertEquals(site.status().deadBackends, undefined);
});

Deno.test("tunnel: the status names 20 dead backends", async () => {
  await using pair = await TunnelPair.start();
  await pair.site({ resolve: () => Promise.resolve(["127.0.0.2"]) });
  const closed = await pair.listen(echo); // only on 127.0.0.1
  for (let at = 0; at < 20; at++) {
    await pair.connect(await pair.route(`db${at}.test:${closed}`, { mayBeLocal: true })).outcome();
  }
  await pair.advanceUntil(() => pair.status.deadBackends?.length === 20, "probes confirm all");
});

for (const cause of ["a slow answer", "a lack of descriptors at the edge"]) {
  Deno.test(`tunnel: ${cause} closes no port`, async () => {
    await using pair = await TunnelPair.start();
    let asked = 0;
    await pair.site({
      resolve: () => {
        asked++;
        return cause === "a slow answer"
          ? new Promise(() => {})
          : Promise.reject(new Error("EMFILE"));
      },
    });
    const port = await pair.route("db.test:1", { mayBeLocal: true });
    for (let count = 1; count <= 5; count++) {
      const { socket } = pair.connect(port);
      await until(() => asked === count, "the edge is asked");
      if (!socket.destroyed) socket.resetAndDestroy();
    }
    await pass(pair, 9000);
    assertEquals(pair.status.deadBackends, undefined);
  });
}

Deno.test("tunnel: belongs to the served box, or else to one that publishes the same", async () => {
  await using pair = await TunnelPair.start();
  pair.placement = SERVED;
  const port = await pair.backend(echo);
  const served = await pair.site({ box: () => BOX });
  const twin = await pair.site({ box: () => ({ ...BOX, process: "b2" }) });
  const { target, clock } = pair;
  const box = { process: "c3", digest: "d2" };
  await using other = new TunnelClient({ target, clock, box: () => box, lookup: () => undefined });
  await until(() => other.status().lastError !== undefined, "the other box is refused");
  assertStringIncludes(other.status().lastError!.message, "does not serve this edge's");
  const counts = () => [served, twin, other].map((one) => one.status().totalConnections);
  await pair.connect(port).echoes();
  assertEquals(counts(), [1, 0, 0]);

  await served.drain(0);
  await until(() => pair.hub.current(SITE)!.isSubstitute, "the twin stands in");
  const open = await pair.connect(port).echoes();
  assertEquals(counts(), [1, 1, 0]);

  pair.placement = { ...SERVED, served: { process: "e5", digest: "d3" } };
  await pair.advanceUntil(() => pair.status.state === "down", "no box is the served one");
  assertEquals(await pair.connect(port).outcome(), "ECONNREFUSED");
  await open.echoes();
});

Deno.test("tunnel: an isolated replica gets a second tunnel dialled, and keeps the first", async () => {
  await using one = await TunnelPair.start();
  await using two = await TunnelPair.start({ clock: one.clock });
  one.placement = SERVED;
  two.placement = { ...ISOLATED, isPublished: false, refusal: "no API server" };
  let dials = 0;
  const { sockets, target } = await balancer(one, () => (dials++ % 3 ? two : one).target.port);
  await one.site({ target, box: () => BOX });
  const port = await one.backend(echo);
  const first = one.hub.current(SITE)!.id;

  one.placement = ISOLATED;
  await one.advanceUntil(() => dials > 4, "the edge keeps dialling");
  assertEquals([one.hub.current(SITE)!.id, two.changes], [first, []]);
  for (const socket of sockets) socket.destroy();
  await one.advanceUntil(() => one.changes.length === 3, "it finds the published replica again");

  two.placement = SERVED;
  await one.advanceUntil(() => two.changes.length === 1, "the other replica accepts");
  await pass(one, OVERLAP + 5000);
  const open = await one.connect(port).echoes();
  one.placement = { ...SERVED, isPublished: false };
  await pass(one, OVERLAP + 5000);
  await until(() => one.status.state === "down", "the first tunnel is retired");
  await open.echoes();
});

Deno.test("tunnel: earlier refusals do not delay the dial that an isolated replica asks for", async () => {
  await using pair = await TunnelPair.start();
  pair.placement = { ...SERVED, refusal: "not yet" };
  const { target, clock } = pair;
  let dials = 0;
  const hosts = () => {
    dials++;
    return ["127.0.0.1"];
  };
  await using site = new TunnelClient({
    target,
    clock,
    hosts,
    box: () => BOX,
    lookup: (backend) => pair.published.get(backend),
  });
  await pair.advanceUntil(() => dials > 16, "the backoff is at its limit", 200);
  pair.placement = SERVED;
  await pair.advanceUntil(() => site.status().state === "up", "the tunnel is up");
  await pair.connect(await pair.backend(echo)).echoes();

  const before = dials;
  const isolatedAt = clock.now();
  pair.placement = ISOLATED;
  await pair.advanceUntil(() => dials > before, "the edge dials again", 50);
  assert(clock.now() - isolatedAt < 7000, "the replica's Lease may have expired");
});

Deno.test("tunnel: while the API server is unsettled, it moves only if its replica stops", async () => {
  await using one = await TunnelPair.start();
  await using two = await TunnelPair.start({ clock: one.clock });
  one.placement = ISOLATED;
  two.placement = { ...SERVED, isPublished: false, shouldStayElsewhere: true };
  let dials = 0;
  const { target } = await balancer(one, () => (dials++ ? two : one).target.port);
  const site = await one.site({ target, box: () => BOX });
  await one.advanceUntil(
    () => /another replica keeps/.test(site.status().lastError?.message ?? ""),
    "a spare is refused",
  );
  assertEquals(two.changes, []);
  one.hub.handOver();
  await one.advanceUntil(() => two.changes.length === 1, "the other replica accepts");
});

Deno.test("tunnel: an edge without notices is asked to dial too", async () => {
  await using pair = await TunnelPair.start();
  await using nat = await Relay.start(pair.target.port);
  await pair.site({ target: { ...pair.target, port: nat.port } });
  pair.placement = ISOLATED;
  const open = pair.connect(await pair.backend(echo));
  await pair.advanceUntil(() => nat.connections > 2, "the edge keeps dialling");
  await open.echoes();
  assertEquals(pair.changes, ["up"]);
});

Deno.test("tunnel: the quota and a revocation cover all tunnels of a site", async () => {
  let isRevoked = false;
  await using pair = await TunnelPair.start({
    connectionsPerSite: 2,
    authorize: () => isRevoked ? { refused: "revoked" } : { source: SITE },
  });
  const port = await pair.backend(echo);
  const open = [];
  for (let count = 0; count < 2; count++) {
    await pair.site();
    open.push(await pair.connect(port).echoes());
  }
  for (let count = 0; count < 5; count++) {
    assertEquals(await pair.connect(port).outcome(), "ECONNRESET");
  }
  assert(open.every(({ socket }) => !socket.destroyed));
  isRevoked = true;
  pair.hub.recheck();
  for (const one of open) assertEquals(await one.outcome(), "ECONNRESET");
});
