/** Tests that each kind of change is found, and what finding it costs. */
import { assert, assertEquals } from "@std/assert";
import { fullTest } from "../../../scale.ts";
import { until } from "../../../core/net/sockets.ts";
import { Following, many } from "./following.ts";

const PASSING = { Status: "passing", Output: "ok" };
const web = (at: number, more = {}) => ({ service: "web", at, ...more });

function readsOf({ consul }: Following): string[] {
  return consul.requests.flatMap((path) => /^health\/service\/([^?]*)/.exec(path)?.[1] ?? []);
}

function surveysOf({ consul }: Following): number {
  return consul.requests.filter((path) => path.startsWith("internal/ui/nodes")).length;
}

async function followsMany(count: number): Promise<void> {
  await using run = await Following.start(many(count));
  assertEquals(run.services.size, count);
  run.consul.requests.length = 0;
  run.consul.register({ service: "s20", at: 3 });
  await run.becomes("s20", "2 3");
  run.consul.register({ service: "s21", at: 2, weight: 5 });
  await run.becomes("s21", "2*5");
  run.consul.deregister({ service: "s22", at: 2 });
  await run.becomes("s22", undefined);
  assert(readsOf(run).length <= 15, "the other services are not read again");
  assert(run.consul.connections <= 8, `${run.consul.connections} connections`);
}

Deno.test("Consul case 11: 250 services are followed on 8 connections", () => followsMany(250));

fullTest("Consul case 11: 1,000 services are followed on 8 connections", () => followsMany(1000));

Deno.test("Consul: names and metadata that look like its JSON hide no change", async () => {
  const service = 'a"Service":"s1","ModifyIndex":1\\';
  const meta = { Service: "s2", ModifyIndex: "3", note: '"Service":"s3"' };
  await using run = await Following.prepare([...many(20), { service, at: 3, meta }, web(4)]);
  run.consul.editNode(4, { meta });
  await run.connect();
  for (const weight of [2, 3]) {
    for (const name of ["s1", "s3", "s10", "s11", "s12"]) {
      run.consul.register({ service: name, at: 2, weight });
      await run.becomes(name, `2*${weight}`);
    }
    run.consul.register({ service, at: 3, meta, weight });
    run.consul.register(web(4, { weight }));
    await run.becomes(service.toLowerCase(), `3*${weight}`);
    await run.becomes("web", `4*${weight}`);
  }
});

Deno.test("Consul: a check's status costs one read, and its output none", async () => {
  const failing = (Output: string) => web(3, { check: { Status: "critical", Output } });
  await using run = await Following.start([...many(20), web(2, { check: PASSING }), failing("0")]);
  run.consul.requests.length = 0;
  for (let n = 1; n < 10; n++) {
    run.consul.register(web(2, { check: { ...PASSING, Output: `${n} ms` } }));
    run.consul.register(failing(String(n)));
    await until(() => run.consul.waiting === 4, "the watches have returned");
  }
  run.consul.register(web(3, { check: PASSING }));
  await run.becomes("web", "2 3");
  assertEquals([readsOf(run), surveysOf(run), run.calls], [["web"], 0, ["sync", "update web"]]);
});

Deno.test("Consul: a blocking query that always answers is slowed down", async () => {
  await using run = await Following.start([web(2)]);
  const body = JSON.stringify([{ Node: "other", Status: "critical", Output: "x".repeat(2.1e6) }]);
  run.consul.intercept = (route) => route === "health/state/critical" ? { body } : undefined;
  const { sleeping } = run.clock;
  run.consul.editNode(9, { isDown: true });
  await until(() => run.consul.waiting === 3 && run.clock.sleeping === sleeping - 1, "it pauses");
  await run.clock.advance(500);
  await until(() => run.consul.waiting === 4, "it waits again");
});

Deno.test("Consul: warnings, node checks and node metadata are followed", async () => {
  await using run = await Following.start([web(2, { weight: 5 }), web(3), ...many(1)]);
  run.consul.register(web(2, { weight: 5, check: { Status: "warning" } }));
  await run.becomes("web", "2 3");
  run.consul.editNode(2, { isDown: true });
  await run.becomes("web", "3");
  await run.becomes("s0", "");
  run.consul.editNode(2, { isDown: false });
  await run.becomes("s0", "2");
  run.consul.editNode(2, { meta: { region: "eu", zone: "eu-1" } });
  await until(() => run.services.get("s0")!.instances[0]!.locality === "eu/eu-1", "the locality");
});

Deno.test("Consul: without the UI's route, it reads every service and says so once", async () => {
  await using run = await Following.start(many(20));
  const missing = { status: 404, body: "" };
  run.consul.intercept = (route) => route.startsWith("internal/") ? missing : undefined;
  run.consul.register({ service: "s10", at: 3 });
  await run.becomes("s10", "2 3");
  run.consul.deregister({ service: "s15", at: 2 });
  await run.becomes("s15", undefined);
  assertEquals([run.slowSurveys, surveysOf(run)], [["Consul returned HTTP 404"], 1]);
});

Deno.test("Consul: a survey in another format counts as unavailable", async () => {
  await using run = await Following.start(many(20));
  const body = JSON.stringify(Array(50_000).fill({ Service: "s1" }));
  run.consul.intercept = (route) => route.startsWith("internal/ui") ? { body } : undefined;
  run.consul.register({ service: "s10", at: 3 });
  await run.becomes("s10", "2 3");
  assertEquals(run.slowSurveys, ["the response does not have the format of Consul's API"]);
});

Deno.test("Consul: health and the service that changed last do not wait for a survey", async () => {
  await using run = await Following.start(many(20));
  run.consul.intercept = (route) => route.startsWith("internal/ui") ? "freeze" : undefined;
  run.consul.register(web(2));
  await run.becomes("web", "2");
  run.consul.register(web(3));
  await run.becomes("web", "2 3");
  run.consul.register({ service: "s10", at: 2, check: { Status: "critical" } });
  await run.becomes("s10", "");
});

Deno.test("Consul: a small selection of a large catalog is read by name", async () => {
  await using run = await Following.start([...many(100), web(2)], { services: ["w*"] });
  run.consul.register(web(3));
  await run.becomes("web", "2 3");
  assertEquals([new Set(readsOf(run)), surveysOf(run)], [new Set(["web"]), 0]);
});

Deno.test("Consul: tags select instances, and proxies and Consul itself are left out", async () => {
  const tags = ["mesh", "Prod"];
  await using run = await Following.start([
    ...[web(2, { tags }), web(3, { tags: ["mesh"] })],
    ...[{ service: "db", at: 2, tags: ["mesh"] }, { service: "db", at: 3, tags: ["prod"] }],
    { service: "web-sidecar-proxy", at: 2, tags, kind: "connect-proxy" },
    { service: "consul", at: 2, tags },
  ], { tags: ["mesh", "prod"], datacenter: "dc2" });
  assertEquals([[...run.services.keys()], run.healthy("web")], [["web"], "2"]);
  run.consul.register({ service: "db", at: 3, tags });
  await run.becomes("db", "3");
  run.consul.register(web(2, { tags: [] }));
  await run.becomes("web", undefined);
  assert(run.consul.requests.every((path) => /[?&]dc=dc2&leader=$/.test(path)));
});

Deno.test("Consul: spellings of a name are one service, and any name can be read", async () => {
  const odd = ["a/b?c#d %", "__proto__", "ü"];
  const others = odd.map((service) => ({ service, at: 2 }));
  await using run = await Following.start([web(2), { service: "WEB", at: 3 }, ...others]);
  assertEquals([...run.services.keys()].sort(), [...odd, "web"].sort());
  assertEquals(run.healthy("web"), "2 3");
  run.consul.deregister(web(2));
  await run.becomes("web", "3");
  await until(() => run.services.get("web")!.names.service === "WEB", "the remaining spelling");
});

Deno.test("Consul: a probe that has not run since its agent started is awaited", async () => {
  const probe = (at: number, Status: string, Output = "") =>
    web(at, { check: { Status, Output, Type: "http" } });
  await using run = await Following.start([2, 3].map((at) => probe(at, "passing", "200")));
  for (const at of [2, 3, 4]) run.consul.register(probe(at, "critical"));
  run.consul.register(web(5));
  await run.becomes("web", "2 3 5");
  run.consul.register(probe(3, "critical", "connection refused"));
  await run.becomes("web", "2 5");
  const start = run.clock.now();
  await run.advanceUntil(() => run.healthy("web") === "5", 1000);
  assert(run.clock.now() - start >= 30_000);
  assertEquals(run.services.get("web")!.instances.length, 4);
});
