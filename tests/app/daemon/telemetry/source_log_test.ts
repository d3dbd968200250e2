import { assertEquals, assertMatch } from "@std/assert";
import { STATE_CHANGES, Throttle } from "../../../../lib/base/log/throttle.ts";
import {
  logPulls,
  logReceiver,
  logSources,
  logTokenProblems,
} from "../../../../lib/app/daemon/telemetry/source_log.ts";
import type { ReceivedStreamInfo } from "../../../../lib/sources/receiver/stream/receiver_observer.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { bench } from "../../../base/log/log_bench.ts";

Deno.test("source log: logs connections, rejections, save failures and removal", () => {
  const { log, lines } = bench();
  using changes = new Throttle(STATE_CHANGES);
  const report = logSources(log, changes);
  const name = "spiffe://example.org/edge";
  report({ kind: "connected", name, address: "192.0.2.1:1", instance: "edge" });
  for (let i = 0; i < 5; i++) {
    report({ kind: "refused", name, type: "t", message: "shop/a: no host" });
  }
  report({ kind: "pushed", name, type: "t", version: "v", resources: 3, removed: 0, held: false });
  report({ kind: "disconnected", name });
  report({ kind: "saveFailed", name, error: new Error("disk full") });
  report({ kind: "forgotten", name, why: "expired" });
  assertEquals(lines.map((line) => line.split("  ").slice(0, 3).join("|")), [
    "INFO|source|source connected",
    "WARN|source|rejected a push from the source (NACK)",
    "WARN|source|source disconnected; keeping its resources",
    'ERROR source|cannot save the source\'s resources; serving them anyway|source=spiffe://example.org/edge error="disk full"',
    "INFO|source|source forgotten",
  ]);
  assertMatch(lines[1]!, /reason="shop\/a: no host"$/);
});

Deno.test("source log: throttles access denials and includes the reason", () => {
  const { log, lines } = bench();
  const observer = logReceiver(log);
  for (let i = 0; i < 5; i++) observer.denied("192.0.2.1:1", "no rule of `receive.from` names it");
  assertEquals(lines.length, 1);
  assertMatch(lines[0]!, /access denied for source .*peer=192\.0\.2\.1:1 reason="no rule/);
});

Deno.test("source log: logs a pull outage once, and its recovery", () => {
  const { log, lines } = bench();
  const observer = logPulls(log);
  for (let i = 0; i < 5; i++) observer.down("xds://hub:1", "192.0.2.1:1", "refused", 1000);
  observer.up("xds://hub:1", "192.0.2.1:1", "delta");
  observer.down("xds://hub:1", "192.0.2.1:1", "ended", 1000);
  assertEquals(lines.map((line) => line.slice(0, 5).trim()), ["WARN", "INFO", "WARN"]);
});

Deno.test("source log: logs an unusable token, and its recovery", () => {
  const { log, lines } = bench();
  const report = logTokenProblems(log);
  report("edge-fra", "/tokens/edge-fra is empty");
  report("edge-fra", undefined);
  assertEquals(lines, [
    'WARN  source  cannot use the source token  source=edge-fra problem="/tokens/edge-fra is empty"',
    "INFO  source  source token is usable again  source=edge-fra",
  ]);
});

Deno.test("source log: throttles a flapping source but always logs its last state", async () => {
  const { log, lines } = bench();
  const clock = new FakeClock();
  using changes = new Throttle({ ...STATE_CHANGES, clock });
  const report = logSources(log, changes);
  for (let i = 0; i < 100; i++) {
    report({ kind: "connected", name: "edge", address: `192.0.2.1:${i}` });
    if (i < 99) report({ kind: "disconnected", name: "edge" });
  }
  report({ kind: "connected", name: "other", address: "192.0.2.2:1" });
  assertEquals(lines.map((line) => line.split(/ {2,}/)[2]), [
    "source connected",
    "source disconnected; keeping its resources",
    "source connected",
    "source disconnected; keeping its resources",
    "source connected",
  ]);
  await clock.advance(10_000);
  assertEquals(lines.length, 6);
  assertMatch(lines[5]!, /source connected {2}source=edge address=192\.0\.2\.1:99 unsaid=194$/);
});

Deno.test("source log: throttles repeated stream closures and held updates", () => {
  const { log, lines } = bench();
  const observer = logReceiver(log);
  using changes = new Throttle(STATE_CHANGES);
  const report = logSources(log, changes);
  for (let i = 0; i < 100; i++) {
    observer.closed(stream("edge", i), `reason ${i}`);
    report({ ...PUSHED, name: "edge", version: `${i}` });
  }
  observer.closed(stream("other", 100), "reason");
  assertEquals(lines.map((line) => line.split(/ {2,}/)[2]), [
    "stream ended",
    "source update needs confirmation: it deletes too many resources",
    "stream ended",
  ]);
});

Deno.test("source log: throttles warnings about postponed collections", () => {
  const { log, lines } = bench();
  const observer = logReceiver(log);
  const one = { collection: "a/b/v1/c", requested: true, unanswered: 0, acks: 0, nacks: 0 };
  observer.opened({ ...stream("edge", 1), collections: () => [one] });
  assertEquals(lines, []);
  const collections = () => [one, { ...one, collection: "a/b/v1/d", askedAgainAt: 9 }];
  for (let i = 0; i < 5; i++) observer.opened({ ...stream("edge", i), collections });
  assertEquals(lines.length, 1);
  assertMatch(lines[0]!, /^WARN .* closed earlier streams .*source=edge collections=.*a\/b\/v1\/d/);
});

const PUSHED = { kind: "pushed", type: "t", resources: 3, removed: 20, held: true } as const;

function stream(source: string, key: number): ReceivedStreamInfo {
  return {
    key,
    source,
    namedBy: "uri",
    address: `192.0.2.1:${key}`,
    instance: undefined,
    openedAt: 0,
    bytesReceived: 0,
    collections: () => [],
  };
}
