/** When a sidecar without DNS capture fails `ping --from`. */
import { assertEquals } from "@std/assert";
import { captureSteps, readPodDns } from "../../../../../lib/app/cli/ping/caller/dns_capture.ts";
import { read, serve } from "./comparing.ts";
import { answer, cluster, counting, type EnvoyState } from "./envoy.ts";

const NEEDY = "pay.shop.svc.corp.local";

interface Situation {
  readonly addresses?: readonly string[];
  readonly ports?: readonly object[];
  readonly rule?: object;
  readonly pod?: object;
  readonly state?: EnvoyState;
}

/** The cluster's only Service is `shop/known`. */
async function statusFor(
  host: string,
  { addresses = [], ports, rule, pod, state }: Situation = {},
) {
  const envoy = { hasDnsCapture: false, ...state };
  const service = await serve({ entry: { hosts: [host], addresses, ...ports && { ports } }, rule });
  const steps = await captureSteps(
    { namespace: "web", name: "app", ownNames: [], hasOwnDns: false, ...pod },
    await readPodDns((path) => Promise.resolve(answer(envoy, path))),
    service,
    await read(service, envoy),
    (namespace, name) => Promise.resolve(namespace === "shop" && name === "known"),
  );
  return steps.map(({ status }) => status).join();
}

Deno.test("ping --from: fails without DNS capture if the cluster's DNS cannot know the host", async () => {
  assertEquals(await statusFor(NEEDY), "failed");
  assertEquals(await statusFor("PAY.shop.svc.corp.local"), "failed");
  assertEquals(await statusFor("pay.svc.corp.local"), "failed");
  assertEquals(await statusFor("*.pay.shop.svc.corp.local"), "failed");
  assertEquals(await statusFor(NEEDY, { state: { hasDnsCapture: true } }), "");
});

Deno.test("ping --from: only warns if the pod may reach the host without DNS capture", async () => {
  assertEquals(await statusFor("api.vendor.example"), "warning");
  assertEquals(await statusFor("known.shop.svc.corp.local"), "warning");
  assertEquals(await statusFor("db-0.known.shop.svc.corp.local"), "warning");
  assertEquals(await statusFor("*.shop.svc.corp.local"), "warning");
  assertEquals(await statusFor(NEEDY, { addresses: ["240.0.0.1"] }), "warning");
  assertEquals(await statusFor(NEEDY, { pod: { ownNames: [NEEDY] } }), "warning");
  assertEquals(await statusFor(NEEDY, { pod: { hasOwnDns: true } }), "warning");
  const used = cluster(`outbound|80||${NEEDY}`, [counting("192.0.2.1", { rq_total: 1 })]);
  assertEquals(await statusFor(NEEDY, { state: { clusters: [used] } }), "warning");
});

Deno.test("ping --from: fails without DNS capture if the pod would bypass the TLS of a TCP port", async () => {
  const host = "cache.vendor.example";
  const ports = [{ name: "tcp", number: 80, protocol: "TCP" }];
  const rule = { host, trafficPolicy: { tls: { mode: "SIMPLE" } } };
  const cache = { addresses: ["240.0.0.1"], ports, rule };
  assertEquals(await statusFor(host, cache), "failed");
  assertEquals(await statusFor(host, { ...cache, state: { hasDnsCapture: true } }), "");
  assertEquals(await statusFor(host, { ...cache, addresses: [] }), "warning");
  assertEquals(await statusFor(host, { ...cache, rule: undefined }), "warning");
  const used = cluster(`outbound|80||${host}`, [
    counting("192.0.2.1", { cx_total: 1, rq_total: 1 }),
  ]);
  assertEquals(await statusFor(host, { ...cache, state: { clusters: [used] } }), "warning");
});
