import { assertEquals } from "@std/assert";
import { buildFleet } from "../../../lib/sites/fleet/fleet.ts";
import { serviceHealth } from "../../../lib/sites/fleet/service_health.ts";

function siteOf(contact: object, source = "fra") {
  return buildFleet([{ source, isConnected: true, ...contact }], [], 0).sites[0];
}

function judge(entry: object, supplier: object): string {
  return serviceHealth("shop/a", entry, () => supplier).state;
}

function own(states: string[], more: object = {}) {
  const checks = states.map((state) => ({ state }));
  return { own: { checks, isFailingOpen: false, deadBackends: [], ...more } };
}

function reporting(subject: string, severity: string, failing = 0) {
  const counts = { failing, degraded: 0, passing: 0, unchecked: 0, drainedBackends: 0 };
  const problems = [{ kind: "health", severity, subject, message: "m" }];
  const health = { counts, groups: [], omitted: failing };
  return { report: { problems, counts: {}, omitted: 0, health } };
}

Deno.test("service health: is healthy only if a check has passed", () => {
  assertEquals(judge({}, own([])), "unchecked");
  assertEquals(judge({}, own(["unknown"])), "unchecked");
  assertEquals(judge({}, own(["healthy", "healthy"])), "healthy");
  assertEquals(judge({}, own(["healthy", "unhealthy"])), "degraded");
  assertEquals(judge({}, own(["healthy", "unhealthy"], { isFailingOpen: true })), "failing");
  assertEquals(judge({}, own(["unhealthy"])), "failing");
  assertEquals(judge({}, { site: siteOf({ tunnel: { state: "up" } }) }), "unchecked");
});

Deno.test("service health: names drained backends, and ignores their state", () => {
  const checks = [{ state: "healthy" }, { state: "unhealthy", drained: true }];
  assertEquals(
    serviceHealth("shop/a", {}, () => own([], { checks, drained: 1 })),
    { state: "healthy", reason: "1 passing, 1 drained", drained: 1 },
  );
});

Deno.test("service health: only a service that needs listed endpoints fails without them", () => {
  assertEquals(judge({ resolution: "STATIC" }, {}), "failing");
  assertEquals(judge({ resolution: "STATIC", workloadSelector: { labels: {} } }, {}), "unchecked");
  for (const resolution of ["NONE", "DNS", "DNS_ROUND_ROBIN", "DYNAMIC_DNS"]) {
    assertEquals(judge({ resolution }, {}), "unchecked");
  }
});

Deno.test("service health: follows the report of a connected site, and the marks of an entry", () => {
  const reported = (contact: object): string => judge({}, { site: siteOf(contact) });
  assertEquals(reported(reporting("shop/a", "error")), "failing");
  assertEquals(reported(reporting("shop/a", "warning")), "degraded");
  assertEquals(reported(reporting("shop/b", "error")), "unchecked");
  assertEquals(reported(reporting("shop/b", "error", 1)), "suspect");
  assertEquals(reported({ ...reporting("shop/a", "error"), isConnected: false }), "unchecked");
  assertEquals(judge({ endpoints: [{ labels: { "pinnace-unhealthy": "true" } }] }, {}), "failing");
  assertEquals(judge({ annotations: { "pinnace-out-of-service": "true" } }, {}), "failing");
});

Deno.test("service health: finds a dead backend by its own address, too", () => {
  const deadBackends = [{ target: "db:8080", reason: "refused", port: 21000 }];
  const site = siteOf({ tunnel: { state: "up", deadBackends } });
  const ports = [{ name: "http", number: 80, targetPort: 8080 }];
  for (const supplier of [{ site }, own([], { deadBackends })]) {
    assertEquals(judge({ ports, endpoints: [{ address: "DB" }] }, supplier), "failing");
    assertEquals(judge({ ports, endpoints: [{ address: "web" }] }, supplier), "unchecked");
  }
});

Deno.test("service health: a tunnel that is down fails only what depends on it", () => {
  const down = siteOf({ tunnel: { state: "down" } });
  assertEquals(judge({}, { site: down }), "failing");
  assertEquals(judge({ annotations: { "pinnace-tunnel": "false" } }, { site: down }), "unchecked");
  const endpoints = ["fra", "ams"].map((name) => ({ labels: { "pinnace-source": name } }));
  const shared = serviceHealth(
    "shop/a",
    { endpoints },
    (label) => ({ site: label === "fra" ? down : siteOf({}, "ams") }),
  );
  assertEquals(shared, {
    state: "degraded",
    reason: "the site's tunnel is down (fra)",
    ailingSites: ["fra"],
  });
});
