/** The default output of `pinnace status`, at running instances and for a prepared status. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { Status } from "../../../../lib/app/admin/status.ts";
import { fleetRemedy } from "../../../../lib/app/admin/problems/problem.ts";
import { summaryLines } from "../../../../lib/app/cli/status/summary/summary.ts";
import { FakeIstiod } from "../../../core/rollout/stages/fake_istiod.ts";
import { freePorts } from "../../../interop/lib/ports.ts";
import { until } from "../../../interop/lib/wait.ts";
import { fullTest } from "../../../scale.ts";
import { status } from "../../admin/statuses.ts";
import { Instance, services } from "../admin/instance.ts";
import { unwrapped } from "../admin/pasting.ts";
import { pinnace } from "../command.ts";

const occurrences = (text: string, part: string): number => text.split(part).length - 1;

function assertFits(text: string): void {
  const long = text.split("\n").filter((line) => line.length > 100 && !/^ +pinnace /.test(line));
  assertEquals(long, []);
}

/** Waits until the summary matches every pattern, and returns it unwrapped. */
function shows({ admin }: Instance, ...patterns: RegExp[]): Promise<string> {
  return until(`the summary matches ${patterns}`, async () => {
    const { code, stdout } = await pinnace("status", "--admin", admin);
    assertEquals(code, 0);
    assertFits(stdout);
    for (const pattern of patterns) assertMatch(unwrapped(stdout), pattern);
    return unwrapped(stdout);
  }, { every: 50 });
}

function print(changed: Partial<Status>): string {
  const base = { ...status(), ...changed };
  return summaryLines(base, { now: Date.parse(base.startedAt) + 60_000, colours: false }).join(
    "\n",
  );
}

function service(name: string, more: object): object {
  return { name, namespace: "shop", ports: ["80/HTTP"], ...more };
}

fullTest("summary: explains one missing grant once, at the site and at the receiver", async () => {
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const from = [{ source: "fra", namespaces: ["shop"], hosts: ["*.shop.example"] }];
  const pay = service("pay", { hosts: ["api.vendor.example"], tls: true, timeout: "2s" });
  const orders = service("orders", { hosts: ["orders.shop.example"], endpoints: ["192.0.2.1"] });
  await using edge = await Instance.start({
    instance: "fra",
    sinks: [address],
    services: [orders, pay],
  });
  await shows(edge, /shop\/orders .* unknown: /, /the sink \S+ is disconnected.*pinnace check/);
  await using receiver = await Instance.start({ instance: "hub", receive: { address, from } });
  const texts = [
    await shows(
      edge,
      /^fra: 2 services, 1 needs attention\n/,
      /DELIVERED\nshop\/pay +not checked +no: refused at \S+\nshop\/orders +not checked +yes\n/,
    ),
    await shows(
      receiver,
      /^hub: 2 services, 1 needs attention, 1 other problem\n/,
      /nothing reads this receiver/,
      /shop\/pay +fra +not checked +no: refused here\nshop\/orders +fra .* not yet: waiting for a client/,
    ),
  ];
  for (const text of texts) {
    assertEquals(occurrences(text, "have it granted"), 1, text);
    assertNotMatch(text, /NACK|parked|behind|rejected|blocked/);
  }
});

fullTest(
  "summary: a kind that is not granted has one remedy, and a site's drain shows",
  async () => {
    const address = `127.0.0.1:${freePorts(1)[0]}`;
    const from = [{ source: "fra", kinds: ["ServiceEntry"] }];
    await using receiver = await Instance.start({ receive: { address, from } });
    const endpoints = ["127.0.0.1", { address: "127.0.0.2", drain: true }];
    await using edge = await Instance.start({
      instance: "fra",
      sinks: [address],
      services: [
        service("orders", { endpoints, ports: [`80:${freePorts(1)[0]}/HTTP`], timeout: "2s" }),
      ],
    });
    const text = await shows(edge, /shop\/orders .* partly: /, /has not requested VirtualService/);
    assertEquals(occurrences(text, "pinnace grant"), 1, text);
    await shows(receiver, /shop\/orders +fra +not checked, 1 drained/);
    using istiod = new FakeIstiod();
    await istiod.connect(receiver.listen);
    await until("istiod has the service", () => istiod.endpoints.length === 1);
    const flags = ["--config", receiver.config, "--store", receiver.store];
    assertMatch((await pinnace("ping", "orders", ...flags)).stdout, /drained at fra.*1 backend/);
  },
);

fullTest("summary: a stopped backend counts unless its drain is in effect", async () => {
  await using backend = await Instance.start({ services: [] });
  const [alive, stopped] = [Number(backend.admin.split(":")[1]), freePorts(1)[0]!];
  const endpoint = (port: number, drain: boolean): object => (
    { address: "127.0.0.1", ports: { http: port }, drain }
  );
  const config = (...endpoints: object[]): object => ({
    services: [service("orders", {
      ports: [{ name: "http", number: 80, protocol: "HTTP" }],
      healthCheck: { tcp: true, interval: "1s", unhealthyAfter: 1 },
      endpoints,
    })],
  });
  await using edge = await Instance.start(config(endpoint(alive, false), endpoint(stopped, false)));
  await shows(edge, /degraded: 1 of 2 passing/, /health check of 127.0.0.1:\d+ fails/);

  edge.write(config(endpoint(alive, false), endpoint(stopped, true)));
  await shows(edge, /1 service, no known problem/, /shop\/orders +1 passing, 1 drained/);
  assertEquals((await edge.status()).serviceHealth, undefined);
  assertEquals((await edge.wait()).stderr, "");
  const pinged = await pinnace("ping", "orders", "--config", edge.config, "--store", edge.store);
  assertMatch(pinged.stdout, /drained, and so not tested: 127\.0\.0\.1/);
  assertNotMatch(pinged.stdout, /unhealthy/);

  edge.write(config(endpoint(alive, true), endpoint(stopped, false)));
  await shows(edge, /shop\/orders +failing/, /so draining endpoints get traffic/);
  const flags = ["--config", edge.config, "--store", edge.store];
  const waited = await pinnace("status", "--wait", "--timeout", "0", ...flags);
  assertEquals(waited.code, 1);
  assertMatch(
    waited.stderr,
    /^ {2}shop\/orders: too few other endpoints are healthy.*drain-ignored/ms,
  );

  edge.write(config(endpoint(alive, true)));
  await shows(edge, /1 needs attention/, /all endpoints are draining/);
  const { code, stderr } = await edge.wait();
  assertEquals([code, occurrences(stderr, "drain-ignored")], [1, 1]);
  assertMatch(stderr, /waiting would not help: shop\/orders: all endpoints are draining/);
  const checked = await pinnace("check", edge.config);
  assertEquals([checked.code, occurrences(checked.stderr, "drain-ignored")], [1, 1]);
});

Deno.test("summary: of many services, lists those with a problem and counts the rest", async () => {
  await using edge = await Instance.start({
    services: [
      ...services(40),
      service("empty", { endpoints: [] }),
      service("by-dns", { hosts: ["api.example.org"] }),
      service("by-label", { workloadSelector: { labels: { app: "a" } } }),
      service("resting", { endpoints: ["192.0.2.1", { address: "192.0.2.2", drain: true }] }),
    ],
  });
  await shows(
    edge,
    /: 44 services, 1 needs attention\n/,
    /DELIVERED\nshop\/empty +failing .*\nshop\/resting +not checked, 1 drained .*\nNot listed: 42 /,
    /shop\/empty: it has no endpoints → list a backend/,
  );
});

Deno.test("summary: keeps the problems of no service, within 100 columns", () => {
  const since = status().startedAt;
  const message = `cannot save: no space left on device in /${"long".repeat(40)}`;
  const text = print({ alerts: [{ kind: "saveFailed", since, message }] });
  assertFits(text);
  const parts = [
    "no space left",
    "a.yaml:3:5: wrong",
    "/tls/hub does not exist",
    "shop/a: no host",
  ];
  for (const part of parts) assertEquals(occurrences(text, part), 1, text);
});

Deno.test("summary: hundreds of problems of one kind hide none of another", () => {
  const findings = Array.from({ length: 300 }, (_, at) => (
    { severity: "error", rule: `a/${at}`, message: `fault ${at}`, runtime: true } as const
  ));
  const text = print({ findings });
  assertMatch(text, /connection refused[^]*\n295 more problems/);
  assert(text.split("\n").length < 50, text);
});

Deno.test("summary: two connections that fail in the same words are two problems", () => {
  const links = [
    { address: "a:1", state: "waiting", attempts: 1, lastError: "connection refused" } as const,
  ];
  const text = print({ sinks: [{ name: "hub", address: "a:1", links }] });
  assertEquals(occurrences(text, "connection refused"), 2, text);
});

Deno.test("summary: does not claim that a sink's confirmation reaches the proxies", () => {
  const text = print({});
  assertMatch(text, /"Delivered" means confirmed by the sink/);
  const joined = print({ sinks: [{ name: "receiver", address: "a:1", links: [] }] });
  assertMatch(joined, /"Delivered" means confirmed by the receiver and /);
  assertMatch(text, /`ping --from` shows it/);
  assertNotMatch(print({ sinks: [] }), /`ping --from` shows it/);
});

Deno.test("summary: says that a refusal is about the rule that a service waits for", () => {
  const since = status().startedAt;
  const block = { name: "shop/pay", code: "rejected", since, reason: "names a file", remedy: "r" };
  const rule = { ...block, kind: "DestinationRule" };
  const entry = { ...block, kind: "ServiceEntry", waitsFor: "DestinationRule shop/pay" };
  const text = unwrapped(print({ blocked: { count: 2, objects: [rule, entry] } }));
  assertMatch(text, /shop\/pay: waits for its DestinationRule, .*`tls`.* blocked: names a file/);
  assertEquals(occurrences(text, "names a file"), 1, text);
  assertNotMatch(print({ blocked: { count: 1, objects: [rule] } }), /waits for its/);
});

Deno.test("summary: a replica's fleet command works outside its pod", () => {
  const base = { ...status(), commandFlags: "--admin 127.0.0.1:1" };
  assertMatch(fleetRemedy(base, "fra").remedy, /pinnace fleet fra --admin/);
  assertMatch(fleetRemedy({ ...base, replica: true }, "fra").remedy, /pinnace fleet fra$/);
});

fullTest("summary: a service that no sink gets needs attention, also beyond the list", async () => {
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  await using _receiver = await Instance.start({ instance: "hub", receive: { address } });
  const labels = { standby: "true" };
  const peers = [{ match: { sink: address }, labels }];
  const named = (name: string, more = {}): object =>
    service(name, { endpoints: ["192.0.2.1"], ...more });
  const labelled = Array.from({ length: 40 }, (_, index) => named(`a-${index}`, { labels }));
  const config = { instance: "fra", sinks: [address], peers };
  await using edge = await Instance.start({ ...config, services: [...labelled, named("till")] });
  await shows(
    edge,
    /^fra: 41 services, 1 needs attention\n/,
    /shop\/till +not checked +no: no sink or client gets it/,
    /shop\/till: filters keep it from every sink\s+→ .*`peers`/,
  );
  const collections = ["istio/networking/v1alpha3/gateways"];
  const sinks = [{ address, collections }];
  await using other = await Instance.start({ instance: "ams", sinks, services: [named("scale")] });
  await shows(other, /^ams: 1 service, 1 needs attention\n/);
  await using alone = await Instance.start({
    instance: "lis",
    peers: [{ match: {}, labels }],
    services: [named("till")],
  });
  await shows(alone, /^lis: 1 service, no known problem\n/);
});
