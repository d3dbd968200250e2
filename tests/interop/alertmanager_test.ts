// timing: none
/** Sends alerts to Debian's Alertmanager, and checks its API and what its receiver gets. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Alertmanager, REPEAT } from "../../lib/app/daemon/alertmanager.ts";
import { postJson } from "../../lib/core/net/http/json_call.ts";
import { FakeClock } from "../base/util/fake_clock.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { startAlertmanager } from "./lib/monitoring.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { until } from "./lib/wait.ts";
import { ALERT_KINDS, ALERTS } from "../../lib/base/model/alerts.ts";

interface Received {
  readonly status: unknown;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

/** Starts the webhook that Alertmanager notifies. */
function startReceiver() {
  const alerts: Received[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    alerts.push(...(await request.json()).alerts);
    return new Response();
  });
  const url = `http://127.0.0.1:${server.addr.port}`;
  return { alerts, url, [Symbol.asyncDispose]: () => server.shutdown() };
}

async function listed(port: number): Promise<Received[]> {
  return await (await fetch(`http://127.0.0.1:${port}/api/v2/alerts`)).json();
}

Deno.test("alertmanager: an edge suggests the format, then fires and resolves an alert", async () => {
  await using folder = await TempFolder.create();
  await using receiver = startReceiver();
  const port = freePort();
  await using server = await startAlertmanager(folder.path, port, receiver.url);
  const [origin, istiod] = [port, freePort()].map((one) => `http://127.0.0.1:${one}`);
  const failing = { services: [], verify: { istiod, every: "1s" } };
  await using edge = await Pinnace.start({
    ...failing,
    alerts: { webhook: `${origin}/api/v2/alerts` },
  });
  const logged = (text: RegExp) =>
    edge.process.expectObject(`it logs ${text}`, ({ error }) => text.test(String(error)));
  await logged(/HTTP 400; for Alertmanager, set `alerts.format: alertmanager`/);

  await edge.write({ ...failing, alerts: { webhook: `${origin}/wrong`, format: "alertmanager" } });
  await logged(/HTTP 40\d; the URL should end in \/api\/v2\/alerts/);

  const alerts = { webhook: origin, format: "alertmanager" };
  await edge.write({ ...failing, alerts });
  const firing = await server.expect("it notifies its receiver", () => receiver.alerts[0]);
  assertEquals(
    [firing.status, firing.labels],
    ["firing", {
      alertname: "PinnaceVerifyFailed",
      instance: "interop",
      kind: "verifyFailed",
      severity: "warning",
      subject: istiod!,
    }],
  );
  assertMatch(firing.annotations.description!, /^cannot verify http/);
  assertEquals((await listed(port)).map(({ labels }) => labels), [firing.labels]);

  await edge.write({ services: [], alerts });
  const resolved = await server.expect("the alert resolves", () => receiver.alerts[1]);
  assertEquals([resolved.status, resolved.labels], ["resolved", firing.labels]);
  assertEquals(await listed(port), []);
  assert((await edge.metrics()).sum("pinnace_webhook_notices_total", { result: "delivered" }) > 0);
  await edge.stop();
});

Deno.test("alertmanager: gets every kind from a wrong clock, and again after a restart", async () => {
  await using folder = await TempFolder.create();
  await using receiver = startReceiver();
  const port = freePort();
  const url = new URL(`http://127.0.0.1:${port}/api/v2/alerts`);
  const clock = new FakeClock(); // in 1970
  const failures: string[] = [];
  await using sender = new Alertmanager({
    clock,
    random: Math.random,
    post: (alerts, signal) => postJson({ url }, alerts, signal),
    onResult: (failure) => failure && failures.push(failure),
  });
  const odd = 'a "b"\n{{ c }} \u0000 \ud800 日本';
  const all = ALERT_KINDS.map((kind) => ({ kind, subject: odd, since: clock.now(), message: odd }));
  const lists = (alerts: typeof all) =>
    until(`Alertmanager lists ${alerts.length} alerts`, async () => {
      sender.update("edge", alerts);
      return (await listed(port)).length === alerts.length;
    });
  {
    await using _server = await startAlertmanager(folder.path, port, receiver.url);
    await lists(all);
  }
  await using server = await startAlertmanager(folder.path, port, receiver.url);
  assertEquals(await listed(port), []);
  await clock.advance(REPEAT);
  await lists(all);
  for (const { labels } of await listed(port)) {
    assertEquals(labels.subject, odd.toWellFormed());
    assertEquals(labels.severity, ALERTS[labels.kind as keyof typeof ALERTS].severity);
  }
  const notified = (status: string) =>
    server.expect(`every kind is ${status}`, () => {
      const matching = receiver.alerts.filter((alert) => alert.status === status);
      return new Set(matching.map(({ labels }) => labels.kind)).size === all.length;
    });
  await notified("firing");
  await lists([]);
  await notified("resolved");
  assertEquals(failures, []);
});
