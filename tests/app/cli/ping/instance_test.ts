/** `pinnace ping` at an edge and at a single receiver. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { pingJsonSchema } from "../../../../scripts/status_schema.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { eventually, Mesh, shows } from "../../../sources/receiver/single/tunnel/mesh.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../command.ts";
import { failureOf, flagsOf, PATIENT, ping, WebBackend } from "./rig.ts";

function service(name: string, ...ports: number[]): Record<string, unknown> {
  const endpoints = ports.map((port) => `127.0.0.1:${port}`);
  return { name, namespace: "shop", ports: ["80/HTTP"], endpoints };
}

function config(services: readonly object[], more = ""): string {
  return `instance: box\nservices: ${JSON.stringify(services)}\n${more}\n`;
}

Deno.test("ping: docs/api/ping.schema.json is up to date (run deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/ping.schema.json"), pingJsonSchema());
});

Deno.test("ping: an instance that is slow is not called unreachable", async () => {
  const answered = Promise.withResolvers<Response>();
  await using slow = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => answered.promise,
  );
  const admin = `127.0.0.1:${slow.addr.port}`;
  const { code, stdout } = await pinnace("ping", "web", "--admin", admin, "--timeout", "1s");
  answered.resolve(new Response());
  assertMatch(stdout, /did not answer in time.*raise --timeout/s);
  assertEquals(code, 1);
});

Deno.test("ping: refuses bad arguments before it asks anyone", async () => {
  const cases = [
    [["web", "--path", "healthz"], "must start with /"],
    [["web", "--path", "/ HTTP/1.1\r\nHost: other"], "must start with /"],
    [["web:80", "81"], "only once"],
    [["web:"], "the port must be"],
    [["http://web.shop/up?a=1"], "instead of a URL: web.shop:80 --path '/up?a=1'"],
    [[""], "the service must be"],
    [["web", "--timeout", "2m"], "to 60 s"],
    [["web", "--admin", "127.0.0.1:1", "--context", "prod"], "omit --kubeconfig"],
  ] as const;
  for (const [args, message] of cases) {
    const { code, stderr } = await pinnace("ping", ...args);
    assertEquals(code, 2);
    assertStringIncludes(stderr, message);
  }
});

Deno.test("ping: says that an edit is not loaded yet", async () => {
  const slow = "push: { quiet: 1m, max: 1m }";
  await using edge = await Running.start(quickLaunch(), config([], slow));
  await edge.write(config([service("web", 1)], slow));
  const { steps } = await ping("web", ...flagsOf(edge));
  assertMatch(JSON.stringify(steps), /an edit of its files is not loaded yet.*status --wait/);
});

fullTest("ping: does not pass a split to a subset without endpoints", async () => {
  await using web = new WebBackend();
  const selecting = (name: string, split: object) => (
    { ...service(name), endpoints: undefined, workloadSelector: { labels: { app: "web" } }, split }
  );
  const services = [selecting("whole", { v1: 1, v2: 0 }), selecting("gap", { v1: 1, v2: 9 })];
  const workload = {
    apiVersion: "networking.istio.io/v1",
    kind: "WorkloadEntry",
    metadata: { name: "vm", namespace: "shop", labels: { version: "v1" } },
    spec: { address: "127.0.0.1", ports: { "http-80": web.port }, labels: { app: "web" } },
  };
  const text = config(services, `---\n${JSON.stringify(workload)}`);
  await using edge = await Running.start(quickLaunch(), text);
  assertEquals((await ping("whole", ...flagsOf(edge))).result, "passed");
  const { result, steps } = await ping("gap", ...flagsOf(edge));
  assertEquals(result, "unchecked");
  assertMatch(JSON.stringify(steps), /subset v2, which has no endpoint unless a pod matches/);
});

fullTest("ping: an edge tests its own endpoints, for an administrator only", async () => {
  await using web = new WebBackend();
  const database = { ...service("db", web.port), ports: ["5432/TCP"] };
  const services = [service("web", web.port), service("half", web.port, freePort()), database];
  await using edge = await Running.start(quickLaunch(), config(services));
  const flags = flagsOf(edge);

  for (
    const name of [
      "web",
      "shop/web",
      "web.shop.svc.cluster.local:80",
      "web.shop.svc.cluster.local.",
    ]
  ) {
    const report = await ping(name, ...flags);
    assertEquals([report.result, report.service], ["passed", "shop/web"]);
    assertEquals(report.steps.map(({ step }) => step), ["site", "delivery", "endpoint"]);
    assertEquals(typeof report.endpoints[0]!.roundTripMs, "number");
  }
  assertEquals(web.requests, []);
  assertEquals((await ping("web", "--path", "/204", ...flags)).endpoints[0]!.httpStatus, 204);
  assertEquals(web.requests, ["web.shop.svc.cluster.local/204"]);

  const failure = async (...args: string[]) => failureOf(await ping(...args, ...flags));
  assertMatch(await failure("web", "--path", "/503"), /^endpoint: .*HTTP 503/);
  assertMatch(await failure("db", "--path", "/"), /needs an HTTP port/);
  assertMatch(await failure("web", "81"), /^delivery: .*without the port 81; its ports are 80/);
  assertMatch(await failure("wep"), /^site: .*did you mean web\?/);
  assertMatch(await failure(`127.0.0.1:${web.port}`), /^site: box has no service 127/);

  const { code, stdout } = await pinnace("ping", "half", ...flags, ...PATIENT);
  assertEquals(code, 1);
  assertMatch(stdout, /^service shop\/half \(half.shop.svc.cluster.local\): failed at endpoint\n/);
  assertMatch(stdout, /FAILED +endpoint +box, 127.0.0.1:\d+, for port 80: .*refuses this port/);
  assertMatch(stdout, /accepted the connection in [\d.]+ ms, but only this machine/);
  assertEquals(stdout.includes("Not tested"), false);
  assertEquals((await ping("web", ...flags)).untested, []);

  const anonymous = await ping("web", "--path", "/", "--admin", edge.admin);
  assertEquals([anonymous.result, anonymous.endpoints], ["unchecked", []]);
  assertEquals(anonymous.steps[0]!.remedy, `run ping again with ${flags.join(" ")}`);
  assertEquals((await edge.get("/api/v1/ping?service=web&path=/")).status, 404);
  assertEquals(web.requests.length, 2);
});

fullTest("ping: names the pin, the broken file and the sink that keep a service back", async () => {
  await using web = new WebBackend();
  const services = [service("web", web.port)];
  await using edge = await Running.start(quickLaunch(), config(services));
  const failsWith = (name: string, pattern: RegExp) =>
    eventually(async () => assertMatch(failureOf(await ping(name, ...flagsOf(edge))), pattern));

  const { snapshot } = await edge.status();
  assertEquals((await pinnace("snapshots", "pin", snapshot.id, ...flagsOf(edge))).code, 0);
  await edge.write(config([service("new", web.port)]));
  await failsWith("new", /^delivery: the rollout keeps it back; .* is pinned.*snapshots unpin/);
  assertEquals((await ping("web", ...flagsOf(edge))).result, "passed");

  await edge.write(config([{ ...service("odd", web.port), ports: ["80/HTPT"] }]));
  await failsWith("odd", /^site: box: .*pinnace.yaml:\d+:\d+: shop\/odd: unknown protocol/);

  assertEquals((await pinnace("snapshots", "unpin", ...flagsOf(edge))).code, 0);
  await edge.write(config(services, `sinks: [{ name: hq, address: "127.0.0.1:${freePort()}" }]`));
  await failsWith("web", /^delivery: the sink hq is not connected.*check --sink hq/);
});

fullTest("ping: names the wave that lacks a service, and the hold that keeps one", async () => {
  await using web = new WebBackend();
  const services = Array.from({ length: 20 }, (_, at) => service(`s${at}`, web.port));
  const waves = "push: { waves: { advance: manual } }\npeers: [{ match: { id: late }, wave: 2 }]";
  await using edge = await Running.start(quickLaunch(), config(services, waves));
  await edge.write(config([service("new", web.port)], waves));
  await eventually(async () => {
    const failure = failureOf(await ping("new", ...flagsOf(edge)));
    assertMatch(failure, /^delivery: .*wave 2 lacks .*snapshots promote --wave 1/);
  });
  const { result, steps } = await ping("s0", ...flagsOf(edge));
  assertEquals(result, "passed");
  assert(steps.some(({ remedy }) => remedy?.includes("snapshots confirm")));
});

fullTest("ping: a single receiver tells a dead backend from its open tunnel port", async () => {
  await using web = new WebBackend();
  await using mesh = new Mesh();
  await mesh.start({ from: [{ source: "spiffe://example.org/edge/*", namespaces: ["shop"] }] });
  const stray = { ...service("stray", web.port), namespace: "bank" };
  const services = [service("web", web.port), service("dead", freePort()), stray];
  const edge = await mesh.edge("fra", services);
  const flags = flagsOf(mesh.receiver);
  await eventually(async () => assertEquals(failureOf(await ping("web", ...flags)), "none"));

  const [endpoint] = (await ping("web", ...flags)).endpoints;
  const { site, address, backend, status } = endpoint!;
  assertEquals(
    [site, address, backend, status],
    ["fra", mesh.address, `127.0.0.1:${web.port}`, "ok"],
  );
  assertEquals(web.requests, []);
  assertEquals((await ping("web", "--path", "/", ...flags)).endpoints[0]!.httpStatus, 200);

  const [dead] = (await ping("dead", ...flags)).endpoints;
  assertEquals(dead!.cause, "deadBackend");
  assertStringIncludes(dead!.detail, "connection refused");
  // The port is open. Its reset for the dead backend can arrive before `connect` returns.
  await Deno.connect({ hostname: dead!.address, port: dead!.port }).then(
    (connection) => connection.close(),
    (error) => assert(error instanceof Deno.errors.ConnectionReset, String(error)),
  );

  for (const name of ["stray", "stray.bank.svc.cluster.local"]) {
    assertMatch(failureOf(await ping(name, ...flags)), /^delivery: hq lacks it: .*bank\/stray/);
  }
  assertMatch(failureOf(await ping("stray", ...flagsOf(edge))), /^delivery: .*hq has blocked it/);

  await edge.end("SIGTERM");
  await shows(mesh.receiver, "fleet", '"state":"disconnected"');
  const report = await ping("web", ...flags);
  assertMatch(failureOf(report), /^site: fra declares it, but is disconnected/);
  assert(report.endpoints.length === 0);
  assertMatch(failureOf(await ping("web", ...flagsOf(edge))), /^site: cannot reach Pinnace/);
});

fullTest("ping: fails if a service reaches nobody, and suggests a mistyped namespace", async () => {
  await using web = new WebBackend();
  await using mesh = new Mesh();
  const receive = { from: [{ source: "spiffe://example.org/edge/*", namespaces: ["shop"] }] };
  await mesh.start(receive, { peers: [{ match: {}, namespaces: ["bank"] }] });
  await mesh.edge("fra", [
    service("web", web.port),
    { ...service("direct", 1), endpoints: ["192.0.2.1"], tunnel: false },
    { ...service("typo", 1), namespace: "shpo" },
  ]);
  const failsWith = (name: string, pattern: RegExp) =>
    eventually(async () =>
      assertMatch(failureOf(await ping(name, ...flagsOf(mesh.receiver))), pattern)
    );
  await failsWith("web", /^delivery: rules keep it from every sink and client/);
  await failsWith("typo", /did you mean the namespace shop\?/);

  await mesh.stop();
  await mesh.configure(receive);
  await mesh.receiver.run();
  await failsWith("direct", /^delivery: .*no sink or connected client gets it; connect istiod/);
  // The tunnel is on loopback, where a caller needs no mesh.
  await failsWith("web", /^none$/);
});
