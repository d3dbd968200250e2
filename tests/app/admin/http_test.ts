import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { adminApp, type AdminOptions } from "../../../lib/app/admin/http.ts";
import { ListenError } from "../../../lib/core/net/listen/listener.ts";
import { openAdmin } from "./listening.ts";
import type { EventQuery } from "../../../lib/app/admin/events.ts";
import { eventsSchema } from "../../../lib/app/admin/event_schema.ts";
import type { Status } from "../../../lib/app/admin/status.ts";
import { largeSnapshot } from "../../core/snapshot/snapshots.ts";
import { NO_ROLLOUT, status } from "./statuses.ts";
import { HeldTimers } from "../../held_timers.ts";
import { until } from "../../core/net/sockets.ts";

const TOKEN = "t".repeat(64);

/** Creates an admin application that records confirmations and event queries. */
function bench(options: Partial<AdminOptions> = {}, shown: Status = status()) {
  const confirmed: string[] = [];
  const asked: EventQuery[] = [];
  const all: AdminOptions = {
    host: "127.0.0.1",
    port: 0,
    token: { kind: "token", text: TOKEN },
    sources: {
      forget: (name) => Promise.resolve({ ok: true, message: name }),
      health: () => ({ ok: true }),
      ready: () => ({ ok: false, reason: "no snapshot to serve yet" }),
      metrics: () => Promise.resolve("pinnace_build_info 1\n"),
      status: () => shown,
      events: (query) => {
        asked.push(query);
        return shown.events;
      },
      snapshots: () =>
        Promise.resolve([
          {
            id: "a",
            savedAt: "2026-01-01T00:00:00.000Z",
            sequence: 1,
            resources: 2,
            published: true,
          },
        ]),
      published: () => undefined,
      rollout: NO_ROLLOUT,
      confirm: (id) => {
        confirmed.push(id);
        return id === "held" ? { ok: true } : { ok: false, message: "no snapshot waits" };
      },
    },
    ...options,
  };
  const app = adminApp(all);
  const ask = (path: string, init: RequestInit = {}, host = "127.0.0.1:15014") =>
    app.request(`http://${host}${path}`, { ...init, headers: { host, ...init.headers } });
  return { ask, asked, confirmed, options: all };
}

const bearer = { authorization: `Bearer ${TOKEN}` };

Deno.test("admin: /healthz returns 200 while /readyz returns 503 with the reason", async () => {
  const { ask } = bench();
  assertEquals((await ask("/healthz")).status, 200);
  const ready = await ask("/readyz");
  assertEquals([ready.status, await ready.text()], [503, "no snapshot to serve yet\n"]);
});

Deno.test("admin: reads need no token on loopback", async () => {
  const { ask } = bench();
  for (const host of ["127.0.0.1:1", "localhost:1", "[::1]:1"]) {
    assertEquals((await ask("/api/v1/status", {}, host)).status, 200);
  }
  const metrics = await ask("/metrics");
  assertEquals(metrics.headers.get("content-type"), "text/plain; version=0.0.4");
  assertEquals(await metrics.text(), "pinnace_build_info 1\n");
});

Deno.test("admin: passes event query parameters on and rejects invalid ones", async () => {
  const { ask, asked } = bench();
  const answer = await ask("/api/v1/events?after=7&limit=3");
  assertEquals([answer.status, asked], [200, [{ after: 7, limit: 3 }]]);
  assertEquals(eventsSchema.parse(await answer.json()).events.length, 1);
  for (const query of ["after=x", "limit=-1", "limit=1e3", "since=1", "after="]) {
    const wrong = await ask(`/api/v1/events?${query}`);
    assertEquals([query, wrong.status], [query, 400]);
    assertMatch((await wrong.json()).error, /non-negative integer|unknown parameter since/);
  }
  assertEquals(asked.length, 1);
});

Deno.test("admin: requires the token for a non-loopback Host (DNS rebinding)", async () => {
  const { ask } = bench();
  for (
    const host of ["evil.example", "evil.example:15014", "127.0.0.1.evil.example", "localhost.evil"]
  ) {
    for (const path of ["/api/v1/status", "/metrics", "/api/v1/snapshots"]) {
      const answer = await ask(path, {}, host);
      assertEquals([host, answer.status], [host, 401]);
      assertMatch(
        (await answer.json()).error,
        /admin\.token, or .* localhost or a loopback address as the Host/,
      );
    }
  }
  assertEquals((await ask("/metrics", { headers: bearer }, "evil.example")).status, 200);
});

Deno.test("admin: requires the token on a non-loopback address, except for health", async () => {
  const { ask } = bench({ host: "0.0.0.0" });
  assertEquals((await ask("/healthz")).status, 200);
  for (const path of ["/metrics", "/api/v1/status", "/api/v1/snapshots"]) {
    assertEquals((await ask(path)).status, 401);
    assertEquals((await ask(path, { headers: { authorization: "Bearer wrong" } })).status, 401);
    assertEquals((await ask(path, { headers: bearer })).status, 200);
  }
});

Deno.test("admin: actions require the token even on loopback", async () => {
  const { ask, confirmed } = bench();
  const path = "/api/v1/snapshots/held/confirm";
  assertEquals((await ask(path, { method: "POST" })).status, 401);
  assertEquals(confirmed, []);
  assertEquals((await ask(path, { method: "POST", headers: bearer })).status, 200);
  const none = await ask("/api/v1/snapshots/x/confirm", { method: "POST", headers: bearer });
  assertEquals([none.status, await none.json()], [409, { error: "no snapshot waits" }]);
  assertEquals(confirmed, ["held", "x"]);
});

Deno.test("admin: rejects actions with a reason if the token is unavailable", async () => {
  const { ask } = bench({ token: { kind: "none", reason: "the disk is full" } });
  const answer = await ask("/api/v1/snapshots/held/confirm", { method: "POST", headers: bearer });
  assertEquals(answer.status, 403);
  assertEquals(
    (await answer.json()).error,
    "the admin token is required but unavailable: the disk is full",
  );
  assertEquals((await ask("/api/v1/status")).status, 200);
});

Deno.test("admin: the snapshot list includes held snapshots and sources", async () => {
  const held = {
    id: "h",
    since: "2026-01-01T00:00:00.000Z",
    removes: 20,
    of: 30,
    message: "too much",
  };
  const { ask } = bench({}, { ...status(), held });
  const body = await (await ask("/api/v1/snapshots")).json();
  assertEquals([body.snapshots[0].id, body.held.id], ["a", "h"]);
  const [{ id, source }] = body.heldSources;
  assertEquals([id, source], ["h1", "spiffe://example.org/edge/fra"]);
});

Deno.test("admin: the 404 response and the index list the available routes", async () => {
  const { ask } = bench();
  for (const path of ["/nope", "/api/v1/", "/metrics/"]) {
    const answer = await ask(path);
    assertEquals(answer.status, 404);
    assertStringIncludes((await answer.json()).error, "/api/v1/status");
  }
  const index = await (await ask("/")).text();
  for (const path of ["/healthz", "/readyz", "/metrics", "/api/v1/findings", "/api/v1/peers"]) {
    assertStringIncludes(index, `${path}\n`);
    assertEquals((await ask(path)).status, path === "/readyz" ? 503 : 200);
  }
});

Deno.test("admin: names the address if the port is in use", async () => {
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = taken.addr;
  const error = await assertRejects(() => openAdmin({ ...bench().options, port }), ListenError);
  assertMatch(error.message, new RegExp(`127\\.0\\.0\\.1:${port}: the port is already in use`));
  await using open = await openAdmin(bench().options);
  const answer = await fetch(`http://${open.address}/healthz`);
  assertEquals([answer.status, await answer.text()], [200, "ok\n"]);
});

Deno.test("admin: returns an internal error as a JSON 500 and keeps serving", async () => {
  const sources = {
    ...bench().options.sources,
    snapshots: () => Promise.reject(new Error("the store cannot be read")),
  };
  const { ask } = bench({ sources });
  const answer = await ask("/api/v1/snapshots");
  assertEquals([answer.status, await answer.json()], [500, { error: "the store cannot be read" }]);
  assertEquals((await ask("/api/v1/status")).status, 200);
});

/** Sends `text` on a new connection and, if `answered` is set, waits for the response to start. */
async function connect(address: string, text: string, answered = true): Promise<Deno.TcpConn> {
  const [hostname, port] = address.split(":");
  const connection = await Deno.connect({ hostname: hostname!, port: Number(port) });
  await connection.write(new TextEncoder().encode(text));
  if (answered) await connection.read(new Uint8Array(10));
  else await new Promise((resolve) => setTimeout(resolve, 50));
  return connection;
}

Deno.test("admin: no client can keep the listener from closing", async (t) => {
  const large: Status = { ...status(), version: "x".repeat(50_000_000) };
  const host = "host: localhost\r\n";
  const requests: Record<string, [string, boolean]> = {
    "a partial request line": ["GET /healthz HT", false],
    "a partial body": [`POST /x HTTP/1.1\r\n${host}content-length: 1000\r\n\r\nabc`, true],
    "an unread response": [`GET /api/v1/status HTTP/1.1\r\n${host}\r\n`, true],
    "a hanging handler": [`GET /metrics HTTP/1.1\r\n${host}\r\n`, false],
    "an idle keep-alive connection": [`GET /healthz HTTP/1.1\r\n${host}\r\n`, true],
  };
  for (const [name, [text, answered]] of Object.entries(requests)) {
    await t.step(name, async () => {
      const { options } = bench({}, large);
      const sources = { ...options.sources, metrics: () => new Promise<string>(() => {}) };
      // With these held, only the drain timeout can end the connection.
      using _requestTimeouts = new HeldTimers(10_000, 70_000);
      const admin = await openAdmin({ ...options, sources });
      using _ = await connect(admin.address, text, answered);
      let isClosed = false;
      admin[Symbol.asyncDispose]().then(() => isClosed = true);
      await until(() => isClosed, "the listener is closed");
    });
  }
});

Deno.test("admin: completes an in-flight response while closing", async () => {
  using _drainTimeout = new HeldTimers(1000);
  const { options } = bench();
  const answer = Promise.withResolvers<string>();
  const asked = Promise.withResolvers<void>();
  const metrics = () => {
    asked.resolve();
    return answer.promise;
  };
  const admin = await openAdmin({ ...options, sources: { ...options.sources, metrics } });
  const response = fetch(`http://${admin.address}/metrics`);
  await asked.promise;
  const closed = admin[Symbol.asyncDispose]();
  await assertRejects(() => fetch(`http://${admin.address}/healthz`), TypeError);
  answer.resolve("pinnace_build_info 1\n");
  assertEquals(await (await response).text(), "pinnace_build_info 1\n");
  await closed;
});

Deno.test("admin: at the connection limit, evicts a silent connection but not an active one", async () => {
  const { options } = bench();
  const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const metrics = () => (asked.resolve(), answer.promise);
  await using admin = await openAdmin({ ...options, sources: { ...options.sources, metrics } }, 4);
  const readAll = (connection: Deno.Conn) => new Response(connection.readable).text();
  const full = /^HTTP.1.1 503 .*limits.adminConnections/s;
  const silent = await connect(admin.address, "", false);
  const active = await connect(admin.address, "GET /metrics HTTP/1.0\r\n\r\n", false);
  assertMatch(await readAll(silent), full);
  await asked.promise;
  const late = await fetch(`http://${admin.address}/healthz`);
  assertEquals(late.status, 503);
  assertMatch((await late.json()).error, /limits.adminConnections/);
  answer.resolve("all of it");
  assertMatch(await readAll(active), /^HTTP.1.1 200 .*all of it$/s);
});

Deno.test("admin: lists published resources as JSON lines to authorized clients", async () => {
  const published = () => ({ snapshot: largeSnapshot(300), instance: "edge-1" });
  const { options } = bench();
  const { ask } = bench({ sources: { ...options.sources, published } });
  const lines = (await (await ask("/api/v1/resources")).text()).trimEnd().split("\n");
  assertEquals([lines.length, JSON.parse(lines[0]!).instance], [302, "edge-1"]);
  const none = await ask("/api/v1/resources?kind=Gateway");
  assertEquals((await none.text()).trimEnd().split("\n").length, 2);
  const wrong = await ask("/api/v1/resources?kind=Pod");
  assertEquals(wrong.status, 400);
  assertMatch((await wrong.json()).error, /^unknown kind; expected one of ServiceEntry, /);
  assertEquals((await ask("/api/v1/resources", {}, "evil.example")).status, 401);
  assertEquals((await bench().ask("/api/v1/resources")).status, 503);
});
