import { assertEquals } from "@std/assert";
import { ServedFindings } from "../../../lib/app/daemon/served_findings.ts";
import { HeldTimers } from "../../held_timers.ts";
import { bench } from "../../base/log/log_bench.ts";
import { SETTINGS, snapshotOf } from "../../core/snapshot/snapshots.ts";

function scheduledChecks(remoteEntries, settings = {}) {
  using timers = new HeldTimers(500);
  using findings = new ServedFindings(bench().log);
  const snapshot = snapshotOf({ "default/a": "a" }, { ...SETTINGS, ...settings });
  findings.published({ ...snapshot, origins: snapshotOf(remoteEntries).collections });
  return timers.pending;
}

Deno.test("served findings: an edge without sources or sinks does not scan its services", () => {
  assertEquals(scheduledChecks({}), 0);
});

Deno.test("served findings: a remote object, a sink or an empty registry is checked", () => {
  assertEquals(scheduledChecks({ "default/a": "fra" }), 1);
  assertEquals(scheduledChecks({}, { sinks: [{ address: "127.0.0.1:9901" }] }), 1);
  assertEquals(scheduledChecks({}, { pull: [{ kind: "consul" }] }), 1);
});
