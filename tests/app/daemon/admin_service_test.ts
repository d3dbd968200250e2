import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { AdminListenError } from "../../../lib/app/admin/http.ts";
import { EventLog } from "../../../lib/app/admin/events.ts";
import { statusSchema } from "../../../lib/app/admin/status_schema.ts";
import type { ListenerStatus } from "../../../lib/core/net/listen/listeners.ts";
import { AdminService } from "../../../lib/app/daemon/admin_service.ts";
import type { AdminServiceSources } from "../../../lib/app/daemon/admin_sources.ts";
import { logPorts } from "../../../lib/app/daemon/telemetry/port_log.ts";
import { systemClock } from "../../../lib/base/util/clock.ts";
import { Publisher } from "../../../lib/core/publish/publisher.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import type { SnapshotStore } from "../../../lib/core/store/store.ts";
import { rolloutOn } from "../../core/rollout/site.ts";
import { SETTINGS, snapshotOf } from "../../core/snapshot/snapshots.ts";
import { bench as logBench } from "../../base/log/log_bench.ts";
import { Holds } from "../../../lib/core/publish/holds.ts";

const OPEN = { ...SETTINGS, admin: "127.0.0.1:0" };

/** An `AdminService` with a real cache, publisher and rollout. */
class Fixture implements AsyncDisposable {
  readonly cache = new SnapshotCache();
  readonly warnings: string[] = [];
  readonly service: AdminService;
  readonly #publisher: Publisher;
  readonly #rollout = rolloutOn(this.cache);
  listen: readonly ListenerStatus[] = [];

  constructor(store: SnapshotStore = new MemoryStore({ keep: 3, now: Date.now })) {
    const { cache } = this;
    this.#publisher = new Publisher({ cache, store, clock: systemClock, onEvent: () => {} });
    const sources: AdminServiceSources = {
      config: "/etc/pinnace.yaml",
      listenerOptions: () => ({ folder: "/", hooks: {}, ports: logPorts(logBench().log, "admin") }),
      cache,
      store,
      publisher: () => this.#publisher,
      snapshot: () => cache.current?.snapshot,
      holds: () => new Holds(this.#publisher),
      blocked: () => [],
      rollout: () => this.#rollout,
      consumers: () => [],
      checks: () => undefined,
      served: () => undefined,
      withheld: () => [],
      istiods: () => ({ isMissing: false }),
      backend: () => ({ name: "single", publishesSources: true, whyNotReady: undefined }),
      forget: (name) => Promise.resolve({ ok: true, message: name }),
      alerts: () => this.#publisher.status().alerts,
      notices: () => ({}),
      reload: () => undefined,
      disk: () => Promise.resolve({ kind: "starting" }),
      sessions: () => [],
      sinks: () => [],
      ports: () => ({ listen: this.listen, receive: [] }),
      clientCertificates: () => [],
      sources: () => [],
      events: () => new EventLog({ now: Date.now }),
      findings: () => [],
      connections: () => 0,
      pushLoop: () => ({ waiting: false, progressedAt: 0 }),
      warn: (message) => this.warnings.push(message),
    };
    this.service = new AdminService(sources);
  }

  /** Publishes a snapshot with one ServiceEntry. */
  publish(): void {
    this.cache.publish({ snapshot: snapshotOf({ "shop/a": "x" }), changedAt: Date.now() });
  }

  request(path: string, init: RequestInit = {}): Promise<Response> {
    return fetch(`http://${this.service.address}${path}`, init);
  }

  async ready(): Promise<[number, string]> {
    const answer = await this.request("/readyz");
    return [answer.status, await answer.text()];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.service[Symbol.asyncDispose]();
    await this.#rollout[Symbol.asyncDispose]();
    await this.#publisher[Symbol.asyncDispose]();
  }
}

/** Returns a memory store that claims to be durable and located in this folder. */
function storeIn(folder: string): SnapshotStore {
  const memory = new MemoryStore({ keep: 3, now: Date.now });
  return new Proxy(memory, {
    get(target, key) {
      if (key === "durable") return true;
      if (key === "place") return folder;
      const value = Reflect.get(target, key, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

Deno.test("admin service: is ready once a snapshot is published and a port is open", async () => {
  await using fixture = new Fixture();
  await fixture.service.open(OPEN);
  assertEquals(await fixture.ready(), [503, "no snapshot to serve yet\n"]);
  fixture.publish();
  assertEquals(await fixture.ready(), [503, "no port is open\n"]);
  const port = { configured: "127.0.0.1:15010", address: "127.0.0.1:15010", alive: true };
  fixture.listen = [port];
  assertEquals(await fixture.ready(), [200, "ok\n"]);
  fixture.listen = [{ ...port, alive: false }];
  const dead = "127.0.0.1:15010 is not accepting connections; reopening it\n";
  assertEquals(await fixture.ready(), [503, dead]);
  fixture.listen = [port, {
    ...port,
    alive: false,
    waitingReason: "cannot listen on x: no tls.crt",
  }];
  assertEquals(await fixture.ready(), [503, "cannot listen on x: no tls.crt\n"]);
  const status = statusSchema.parse(await (await fixture.request("/api/v1/status")).json());
  const { address } = port;
  assertEquals(status.listen, [
    { address, use: "peers", tls: false, alive: true },
    { address, use: "peers", tls: true, alive: false, problem: "cannot listen on x: no tls.crt" },
  ]);
  assertEquals(status.certificates, [
    { use: `listen ${address}`, problem: "cannot listen on x: no tls.crt" },
  ]);
});

Deno.test("admin service: is ready without a port if `listen` is empty", async () => {
  await using fixture = new Fixture();
  await fixture.service.open({ ...OPEN, listen: [] });
  fixture.publish();
  assertEquals(await fixture.ready(), [200, "ok\n"]);
});

Deno.test("admin service: serves status and metrics before the first snapshot", async () => {
  await using fixture = new Fixture();
  await fixture.service.open(OPEN);
  const status = statusSchema.parse(await (await fixture.request("/api/v1/status")).json());
  assertEquals([status.instance, status.snapshot], [OPEN.instance, undefined]);
  assertMatch(await (await fixture.request("/metrics")).text(), /^pinnace_snapshot_held 0$/m);
  fixture.publish();
  assertMatch(
    await (await fixture.request("/metrics")).text(),
    /^pinnace_resources\{kind="ServiceEntry"\} 1$/m,
  );
});

Deno.test("admin service: confirming requires the token from the store", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await using fixture = new Fixture(storeIn(folder));
    await fixture.service.open(OPEN);
    const path = "/api/v1/snapshots/x/confirm";
    const without = await fixture.request(path, { method: "POST" });
    assertEquals(without.status, 401);
    await without.body?.cancel();
    const token = (await Deno.readTextFile(`${folder}/admin.token`)).trim();
    const headers = { authorization: `Bearer ${token}` };
    const answer = await fixture.request(path, { method: "POST", headers });
    assertEquals(answer.status, 409);
    assertMatch((await answer.json()).error, /no snapshot is waiting/);
    assertEquals(fixture.warnings, []);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("admin service: warns about an unavailable token and still serves reads", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${folder}/admin.token`);
    await using fixture = new Fixture(storeIn(folder));
    await fixture.service.open(OPEN);
    assertEquals(fixture.warnings.length, 1);
    assertMatch(fixture.warnings[0]!, /admin token is unavailable: .*admin\.token/);
    const status = await fixture.request("/api/v1/status");
    assertEquals(status.status, 200);
    await status.body?.cancel();
    const action = await fixture.request("/api/v1/snapshots/x/confirm", { method: "POST" });
    assertEquals(action.status, 403);
    assertMatch((await action.json()).error, /admin\.token/);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("admin service: rejects actions with a reason if the store is not on disk", async () => {
  await using fixture = new Fixture();
  await fixture.service.open(OPEN);
  const action = await fixture.request("/api/v1/snapshots/x/confirm", { method: "POST" });
  assertEquals(action.status, 403);
  assertMatch((await action.json()).error, /the store is not on disk/);
});

Deno.test("admin service: moves to a new address, and names the setting if it is in use", async () => {
  await using fixture = new Fixture();
  await fixture.service.open(OPEN);
  const first = fixture.service.address!;
  await fixture.service.open({ ...OPEN, admin: "localhost:0" });
  assert(fixture.service.address !== first);
  await assertRejects(
    () => Deno.connect({ port: Number(first.split(":")[1]) }),
    Deno.errors.ConnectionRefused,
  );
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const admin = `127.0.0.1:${taken.addr.port}`;
  const error = await assertRejects(
    () => fixture.service.open({ ...OPEN, admin }),
    AdminListenError,
  );
  assertMatch(
    error.message,
    new RegExp(`${admin}: the port is already in use; change .admin. in the`),
  );
});
