import { assert, assertEquals } from "@std/assert";
import { boundReport, MAX_REPORT_BYTES, parseReport } from "../../../lib/sites/fleet/report.ts";
import { hashOfService, readKeys, reportedKeysOf } from "../../../lib/sites/fleet/reported_keys.ts";

const KEYS = { healthCheck: { tcp: "true" } };

function reportOf(count: number) {
  const services = Array.from({ length: count }, (_, at) => hashOfService(`shop/s${at}`)).join("");
  const keys = { groups: [{ keys: KEYS, services }], unhealthy: { "shop/s0": ["192.0.2.1"] } };
  const counts = {
    configErrors: 0,
    blockedObjects: 0,
    unhealthyEndpoints: 1,
    registryOutages: 0,
    alerts: 0,
  };
  return boundReport({ version: "1.0.0", services: count, counts, problems: [], omitted: 0, keys });
}

Deno.test("reported keys: a service that a whole list lacks has none", () => {
  const { keys } = parseReport(JSON.stringify(reportOf(3)))!;
  assertEquals(["shop/s2", "shop/s3"].map((name) => reportedKeysOf(keys, name)), [KEYS, {}]);
});

Deno.test("reported keys: those that do not fit are unknown", () => {
  const report = reportOf(2000);
  const text = JSON.stringify(report);
  assert(text.length <= MAX_REPORT_BYTES);
  assertEquals(parseReport(text), report);
  const found = ["shop/s0", "shop/s1999"].map((name) => reportedKeysOf(report.keys, name));
  assertEquals([found, report.keys!.unhealthy], [[KEYS, undefined], { "shop/s0": ["192.0.2.1"] }]);
});

Deno.test("reported keys: one malformed group makes all unknown", () => {
  const good = { keys: KEYS, services: "abcdef" };
  for (const bad of [null, { ...good, services: 1 }, { ...good, keys: { a: { b: {} } } }]) {
    assertEquals(readKeys({ groups: [good, bad] }), undefined);
  }
});
