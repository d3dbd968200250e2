/** Tests that faults, restarts and ACLs remove nothing. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { until } from "../../../core/net/sockets.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import type { Reply } from "./fake_consul.ts";
import { Following } from "./following.ts";

const web = (at: number, more = {}) => ({ service: "web", at, ...more });
const db = (at: number, more = {}) => ({ service: "db", at, ...more });
const CATALOG = [web(2), web(3), db(4)];

const BAD_REPLIES: readonly (readonly [Reply, RegExp])[] = [
  [{ status: 500, body: "No cluster leader" }, /HTTP 500: No cluster leader$/],
  [{ status: 502, body: "<html>" }, /HTTP 502$/],
  [{ status: 301, body: "", headers: { location: "/" } }, /HTTP 301$/],
  [{ body: "" }, /not JSON/],
  [{ body: '"text"' }, /format of Consul's API/],
  [{ body: "[7]" }, /format of Consul's API/],
  [{ body: "[]", headers: { "x-consul-index": "" } }, /no X-Consul-Index/],
  [{ body: "[]", headers: { "x-consul-knownleader": "false" } }, /has no leader/],
  [{ body: "[]", headers: { "x-consul-lastcontact": "60000" } }, /from a follower/],
];

Deno.test("Consul case 3: a failed list ends the connection and removes nothing", async () => {
  await using run = await Following.prepare(CATALOG);
  for (const [at, [reply, reason]] of BAD_REPLIES.entries()) {
    run.consul.intercept = () => undefined;
    await run.connect();
    run.consul.intercept = (route) => route === "catalog/services" ? reply : undefined;
    run.consul.register({ service: "other", at });
    await until(() => run.failure !== undefined && run.consul.waiting === 0, "it has failed");
    assertMatch(run.failure!, reason);
    assertEquals(run.calls, ["sync"]);
  }
});

Deno.test("Consul case 3: a failed read of one service keeps it and blocks no other", async () => {
  await using run = await Following.start(CATALOG);
  for (const [at, [reply, reason]] of BAD_REPLIES.entries()) {
    run.consul.intercept = (route) => route === "health/service/web" ? reply : undefined;
    run.consul.register(web(2, { weight: at + 2 }));
    run.consul.register(db(4, { weight: at + 2 }));
    await run.becomes("db", `4*${at + 2}`);
    await until(() => reason.test(run.unreadable.get("web") ?? ""), String(reason));
    assertEquals(run.healthy("web"), "2 3");
  }
  run.consul.intercept = () => undefined;
  await run.advanceUntil(() => run.healthy("web") === "2*10 3", 1000);
  assertEquals([run.unreadable.size, run.failure], [0, undefined]);
});

Deno.test("Consul: a request that gets 429 is repeated after a pause", async () => {
  await using run = await Following.start(CATALOG);
  let refusals = 3;
  run.consul.intercept = (route) =>
    route === "health/service/web" && refusals-- > 0 ? { status: 429, body: "" } : undefined;
  const start = run.clock.now();
  run.consul.register(web(5));
  await run.advanceUntil(() => run.healthy("web") === "2 3 5", 100);
  assert(run.clock.now() - start >= 700);
  assertEquals([run.unreadable.size, run.failure], [0, undefined]);
});

Deno.test("Consul: a frozen server ends the connection", async () => {
  await using run = await Following.start(CATALOG);
  run.consul.intercept = () => "freeze";
  await run.advanceUntil(() => run.failure !== undefined, 1000);
  assertEquals([run.failure, run.calls], ["no answer within 10 s", ["sync"]]);
});

Deno.test("Consul case 12: a lower index behind a proxy is noticed within a heartbeat", async () => {
  await using run = await Following.start(CATALOG);
  run.consul.restart({ keepsIdentity: true });
  run.consul.register(web(5));
  await run.clock.advance(1000);
  await until(() => run.failure !== undefined && run.consul.waiting === 0, "it has failed");
  assertMatch(run.failure!, /index fell from 4 to 2/);
  assertEquals(run.calls, ["sync"]);
  await run.connect();
  run.consul.register(web(6));
  await run.becomes("web", "5 6");
  assert(!run.calls.includes("remove db"), "after a sync, the shared code decides about db");
});

Deno.test("Consul case 12: a restart with a higher index is not taken for a removal", async () => {
  await using run = await Following.start(CATALOG);
  run.consul.restart({ index: 100 });
  await until(() => run.failure !== undefined, "it has failed");
  assertMatch(run.failure!, /restarted without data/);
  assertEquals(run.calls, ["sync"]);
});

for (const canAsk of [true, false]) {
  const how = canAsk ? "by asking for its permissions" : "by the index";
  Deno.test(`Consul: a token that loses rights is recognized ${how}`, async () => {
    await using run = await Following.start(CATALOG);
    const missing = { status: 404, body: "" };
    if (!canAsk) run.consul.intercept = (path) => /authorize/.test(path) ? missing : undefined;
    run.consul.hidden.add("db").add("vm-3");
    run.consul.register({ service: "other", at: 9 });
    if (canAsk) [web(3), db(4)].forEach((one) => run.consul.register({ ...one, weight: 2 }));
    await until(() => run.unreadable.size === 2, "both are unreadable");
    assertMatch(run.unreadable.get("web")!, canAsk ? /may not read node "vm-3"/ : /none was dereg/);
    assertEquals([run.healthy("web"), run.healthy("db")], ["2 3", "4"]);
    run.consul.hidden.clear();
    await run.advanceUntil(() => run.unreadable.size === 0);
    assert(!run.calls.some((call) => call.startsWith("remove")));
  });
}

Deno.test("Consul: a loss at the same index counts once cached permissions have expired", async () => {
  await using run = await Following.start(CATALOG);
  run.consul.intercept = (route) => /authorize/.test(route) ? { body: "[]" } : undefined;
  run.consul.hidden.add("vm-3");
  run.consul.register(db(5));
  await until(() => run.unreadable.has("web"), "it is in doubt");
  const start = run.clock.now();
  await run.advanceUntil(() => run.healthy("web") === "2", 1000);
  assert(run.clock.now() - start >= 45_000);
});

Deno.test("Consul: rights that are lost during an outage remove nothing", async () => {
  await using run = await Following.start(CATALOG);
  run.consul.restart({ index: 100 });
  CATALOG.forEach((one) => run.consul.register(one));
  await run.advanceUntil(() => run.failure !== undefined && run.consul.waiting === 0);
  run.consul.hidden.add("db").add("vm-3");
  await run.connect();
  assertEquals([...run.unreadable.keys()].sort(), ["db", "web"]);
});

Deno.test("Consul: names without instances are unreadable, not empty", async () => {
  await using run = await Following.prepare(CATALOG);
  run.consul.hidden.add("vm-4");
  await run.connect();
  assertEquals([...run.services.keys()], ["web"]);
  assertMatch(run.unreadable.get("db")!, /sees none of its nodes.*node_prefix/);
  run.consul.deregister(db(4));
  await until(() => run.unreadable.size === 0, "the finding goes with the service");
});

Deno.test("Consul: the last visible instance can leave while a hidden one stays", async () => {
  await using run = await Following.prepare(CATALOG);
  run.consul.hidden.add("vm-3");
  await run.connect();
  run.consul.deregister(web(2));
  await run.becomes("web", "");
});

Deno.test("Consul: a token is rotated without a reconnect, and is never quoted", async () => {
  await using folder = await TempFolder.create();
  const tokenFile = await folder.write("token", "first\r\n");
  await using run = await Following.prepare(CATALOG, { tokenFile });
  run.consul.token = "first";
  await run.connect();
  await folder.write("token", "second");
  run.consul.token = "second";
  run.consul.register(web(5));
  await run.becomes("web", "2 3 5");
  assertEquals(run.failure, undefined);
  run.consul.intercept = () => ({ status: 403, body: "token second \x1b[31mhas expired\nmore" });
  await run.advanceUntil(() => run.failure !== undefined);
  assertEquals(run.failure, "Consul returned HTTP 403: token (token) \\u{1b}[31mhas expired");
  assert(!run.consul.requests.some((path) => /first|second/.test(path)));
});
