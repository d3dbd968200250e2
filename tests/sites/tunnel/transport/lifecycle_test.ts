import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { Buffer } from "node:buffer";
import net from "node:net";
import type { DialTarget } from "../../../../lib/core/net/dial/dial_target.ts";
import { probeTunnel } from "../../../../lib/sites/tunnel/transport/dial.ts";
import { OVERLAP } from "../../../../lib/sites/tunnel/transport/edge_links.ts";
import type { TunnelVerdict } from "../../../../lib/sites/tunnel/transport/hub.ts";
import { TestProxy } from "../../../core/net/dial/proxies.ts";
import { Relay } from "../../../core/net/dial/relay.ts";
import { until } from "../../../core/net/sockets.ts";
import { authority, Bench, mutual, otherAuthority } from "../../../core/net/tls/tls_bench.ts";
import { echo, SITE, TunnelPair } from "./tunnel_pair.ts";

const probe = (target: DialTarget) => probeTunnel({ target }, AbortSignal.timeout(20_000));

Deno.test("tunnel: fails at once while down, works through a proxy, and ignores a probe", async () => {
  await using proxy = await TestProxy.start();
  await using pair = await TunnelPair.start();
  const port = await pair.backend(echo);
  const target = { ...pair.target, proxy: { host: "127.0.0.1", port: proxy.port } };
  await probe(target);
  assertEquals(await pair.connect(port).outcome(), "ECONNREFUSED");
  await pair.site({ target });
  await probe(target);
  await pair.connect(port).echoes();
  assertEquals([pair.changes, proxy.heads.length, pair.status.lastError], [["up"], 3, undefined]);
});

Deno.test("tunnel: explains each refusal", async () => {
  await using pair = await TunnelPair.start({ authorize: () => ({ refused: "not\x1b you" }) });
  await using plain = await Bench.open(mutual);
  await assertRejects(
    () => probe({ ...pair.target, port: plain.port }),
    Error,
    "set `receive.tunnel`",
  );
  const { message } = await assertRejects(
    () => probe(pair.target),
    Error,
    "refused the tunnel: not",
  );
  assert(!message.includes("\x1b"));
  await pair.files.writeTls(await otherAuthority.issue({ names: `URI:${SITE}` }));
  await assertRejects(() => probe(pair.target), Error, "not signed by a trusted CA");
  const { tls: _, ...plaintext } = pair.target;
  await assertRejects(() => probe(plaintext), Error, "requires a client certificate");
});

for (const cause of ["rule", "CA"]) {
  Deno.test(`tunnel: closes when the site loses its ${cause}`, async () => {
    let verdict: TunnelVerdict = { source: SITE };
    await using pair = await TunnelPair.start({ authorize: () => verdict });
    const site = await pair.site();
    const open = await pair.connect(await pair.backend(echo)).echoes();
    if (cause === "rule") verdict = { refused: "revoked" };
    else await pair.port.folder.writeTls({ ca: otherAuthority.cert });
    pair.hub.recheck();
    await pair.port.security.reload();
    assertEquals(await open.outcome(), "ECONNRESET");
    await until(
      () => site.status().state === "down" && pair.accepted.size === 0,
      "the edge notices",
    );
    assertEquals(pair.changes, ["up", "down"]);
    if (cause === "rule") assertEquals(site.status().lastError!.message, "revoked");
  });
}

Deno.test("tunnel: stays up while idle, and redials after a silent drop and a dead replica", async () => {
  await using pair = await TunnelPair.start();
  await using nat = await Relay.start(pair.target.port);
  const site = await pair.site({ target: { ...pair.target, port: nat.port } });
  const port = await pair.backend(echo);
  const open = await pair.connect(port).echoes();
  const droppedAt = pair.clock.now() + 20_000;
  await pair.advanceUntil(() => pair.clock.now() >= droppedAt, "20 s have passed", 500);
  await open.echoes();
  nat.black = true;
  await pair.clock.advance(5500);
  await until(() => nat.connections > 1, "the edge dials early");
  assertEquals(pair.status.state, "up");
  await pair.advanceUntil(
    () => site.status().state === "down" && pair.status.state === "down",
    "both notice",
    500,
  );
  assert(pair.clock.now() - droppedAt <= 9500);
  assertStringIncludes(pair.status.lastError!.message, "silent for 8 s");
  await pair.advanceUntil(
    () => site.status().lastError!.message.includes("no connection within"),
    "a dial times out",
  );
  nat.black = false;
  await pair.advanceUntil(() => site.status().state === "up", "the tunnel is back");
  await pair.connect(port).echoes();
  await pair.advanceUntil(() => open.socket.destroyed, "the old connection ends", 500);
  assertEquals(await open.outcome(), "ECONNRESET");
});

Deno.test("tunnel: survives a link on which one TLS record takes longer than the timeout", async () => {
  await using pair = await TunnelPair.start();
  let queue: Buffer | undefined;
  let toHub!: net.Socket;
  const slow = await pair.listen((socket) => {
    toHub = pair.connect(pair.target.port).socket;
    toHub.pipe(socket);
    socket.on("data", (chunk: Buffer) => {
      if (queue === undefined) toHub.write(chunk);
      else queue = Buffer.concat([queue, chunk]);
    });
  });
  await pair.site({ target: { ...pair.target, port: slow } });
  queue = Buffer.alloc(0);
  toHub.setNoDelay();
  const caller = pair.connect(await pair.backend((socket) => socket.write(Buffer.alloc(16_000))));
  await until(() => queue!.length > 16_000, "the response is queued");
  await pair.advanceUntil(
    () => {
      toHub.write(queue!.subarray(0, 250));
      queue = queue!.subarray(250);
      return caller.text.length === 16_000;
    },
    "the response has arrived",
    250,
  );
  assertEquals(pair.changes, ["up"]);
});

Deno.test("tunnel: a new one takes over at once from a dead one", async () => {
  await using pair = await TunnelPair.start();
  await using nat = await Relay.start(pair.target.port);
  await pair.site({ target: { ...pair.target, port: nat.port } });
  nat.black = true;
  await pair.site();
  await pair.connect(await pair.backend(echo)).echoes();
  assertEquals(pair.changes, ["up"]);
});

for (const cause of ["stream IDs run out", "certificate is renewed"]) {
  Deno.test(`tunnel: is replaced without a loss when its ${cause}`, async () => {
    await using proxy = await TestProxy.start();
    await using pair = await TunnelPair.start({ streamsPerTunnel: 2 });
    await pair.site({ target: { ...pair.target, proxy: { host: "127.0.0.1", port: proxy.port } } });
    const port = await pair.backend(echo);
    const open = await pair.connect(port).echoes();
    if (cause.startsWith("stream")) (await pair.connect(port).echoes()).socket.end();
    else await pair.files.writeTls(await authority.issue({ names: `URI:${SITE}` }));
    const advance = async (seconds: number) => {
      for (let second = 0; second < seconds; second++) {
        await pair.clock.advance(1000);
        await open.echoes();
      }
    };
    while (proxy.heads.length < 2) await advance(1);
    await probe(pair.target);
    await advance(OVERLAP / 1000 + 2);
    open.socket.end();
    await pair.advanceUntil(() => proxy.open === 2, "only the new tunnel is left");
    await pair.connect(port).echoes();
    assertEquals([pair.changes, pair.status.failedConnections], [["up"], 0]);
  });
}

Deno.test("tunnel: carries new connections during a handover", async () => {
  await using pair = await TunnelPair.start();
  const site = await pair.site();
  pair.hub.handOver();
  await pair.advanceUntil(
    () => /shutting down/.test(site.status().lastError?.message ?? ""),
    "it redials",
  );
  await pair.connect(await pair.backend(echo)).echoes();
  assertEquals(site.status().state, "up");
});

for (const end of ["receiver", "edge"]) {
  Deno.test(`tunnel: the ${end} lets open connections finish when it drains`, async () => {
    await using pair = await TunnelPair.start();
    const site = await pair.site();
    const port = await pair.backend(echo);
    const open = await pair.connect(port).echoes();
    let isDrained = false;
    (end === "edge" ? site : pair.hub).drain(60_000).then(() => isDrained = true);
    await until(() => pair.status.state === "down", "the tunnel takes no new connections");
    assertStringIncludes(await pair.connect(port).outcome(), "ECONNRE");
    open.socket.end(Buffer.alloc(1e6));
    assertEquals([await open.outcome(), open.text.length], ["end", 1e6 + "hello".length]);
    await until(() => isDrained, "the drain ends");
  });

  Deno.test(`tunnel: the ${end} resets what outlasts its drain`, async () => {
    await using pair = await TunnelPair.start();
    const site = await pair.site();
    const open = await pair.connect(await pair.backend(echo)).echoes();
    await (end === "edge" ? site : pair.hub).drain(20);
    assertEquals(await open.outcome(), "ECONNRESET");
    await until(() => pair.accepted.size === 0, "the backend's connection is closed");
  });
}
