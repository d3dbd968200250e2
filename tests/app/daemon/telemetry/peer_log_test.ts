import { assertEquals, assertMatch } from "@std/assert";
import { DownTargets } from "../../../../lib/base/log/down_targets.ts";
import {
  logLinks,
  logSessions,
  logSummaries,
} from "../../../../lib/app/daemon/telemetry/peer_log.ts";
import { bench } from "../../../base/log/log_bench.ts";
import { nack, peer } from "./session_events.ts";

Deno.test("peer log: logs repeated NACKs once per type and counts the rest", () => {
  const { log, lines } = bench();
  let now = 0;
  const sessions = logSessions(log, { now: () => now });
  for (let i = 0; i < 100; i++) {
    // The peer may reconnect from a new port each time.
    const session = { ...peer(i), address: `192.0.2.1:${1000 + i}` };
    sessions.event(session, nack("a", `because ${i}`));
  }
  sessions.event(peer(1), nack("b"));
  sessions.event({ ...peer(2), address: "192.0.2.2:1" }, nack("a"));
  assertEquals(lines.length, 3);
  assertMatch(lines[0]!, /rejected by the peer \(NACK\).*type=a .*reason="because 0"/);
  now = 10_000;
  sessions.event(peer(1), nack("a"));
  assertMatch(lines[3]!, /type=a .*unsaid=99/);
});

Deno.test("peer log: throttles repeated stream closures and counts the rest", () => {
  const { log, lines } = bench();
  let now = 0;
  const sessions = logSessions(log, { now: () => now });
  const end = (i: number) => sessions.closed({ ...peer(i), address: `192.0.2.1:${1000 + i}` }, "x");
  for (let i = 0; i < 100; i++) end(i);
  sessions.closed({ ...peer(1), address: "192.0.2.2:1" }, "x");
  sessions.closed(peer(2));
  assertEquals(lines.length, 2);
  now = 10_000;
  end(100);
  assertMatch(lines[2]!, /stream ended .*reason=x unsaid=99$/);
});

Deno.test("peer log: throttles overdue transitions and includes the phase", () => {
  const { log, lines } = bench();
  let now = 0;
  const sessions = logSessions(log, { now: () => now });
  for (let i = 0; i < 3; i++) sessions.transitionOverdue(peer(1), "clusters");
  assertEquals(lines.length, 1);
  assertMatch(lines[0]!, /^WARN .*did not move to the new clusters .*phase=clusters$/);
  now = 10_000;
  sessions.transitionOverdue(peer(1), "routes");
  assertMatch(lines[1]!, /phase=routes unsaid=2$/);
});

Deno.test("peer log: a NACK includes the peer's authenticated identity", () => {
  const { log, lines } = bench();
  logSessions(log).event({ ...peer(1), identity: "spiffe://example.org/a" }, nack("a"));
  assertMatch(lines[0]!, /identity=spiffe:\/\/example\.org\/a/);
});

Deno.test("peer log: warns about a change only if some peers have not responded", () => {
  const { log, lines } = bench();
  const report = logSummaries(log);
  report({ acks: 3, nacks: 0, lost: 0, waiting: 1, late: false, slowest: 12.4 });
  report({ acks: 0, nacks: 0, lost: 1, waiting: 0, late: true, slowest: 0 });
  report({ acks: 4, nacks: 0, lost: 0, waiting: 0, late: false, slowest: 9 });
  assertEquals(lines, [
    "WARN  peer  some peers have not responded to the change  acks=3 waiting=1 ms=12",
    "INFO  peer  slow peers have responded or disconnected  acks=0 lost=1 ms=0",
    "INFO  peer  all peers have responded to the change  acks=4 ms=9",
  ]);
});

Deno.test("peer log: logs a sink outage once, and its recovery", () => {
  const { log, lines } = bench();
  const observer = logLinks(log);
  for (let i = 0; i < 5; i++) observer.down("mesh-a", "192.0.2.1:1", "refused", 1000);
  observer.down("mesh-a", "192.0.2.2:1", "refused", 1000);
  observer.up("mesh-a", "192.0.2.1:1");
  observer.down("mesh-a", "192.0.2.1:1", "ended", 1000);
  assertEquals(lines.map((line) => /^(\S+) .*address=(\S+)/.exec(line)!.slice(1)), [
    ["WARN", "192.0.2.1:1"],
    ["WARN", "192.0.2.2:1"],
    ["INFO", "192.0.2.1:1"],
    ["WARN", "192.0.2.1:1"],
  ]);
});

Deno.test("peer log: logs each cause of an outage once, up to a limit", () => {
  const { log, lines } = bench();
  const observer = logLinks(log);
  const fail = (reason: string) => observer.down("mesh-a", "192.0.2.1:1", reason, 1000);
  ["dropped after 1s", "revoked", "dropped after 25s", "revoked"].forEach(fail);
  assertEquals(lines.map((line) => /reason="?(\w+)/.exec(line)![1]), ["dropped", "revoked"]);
  for (let length = 1; length < 100; length++) fail("x".repeat(length));
  assertEquals(lines.length, 10);
});

Deno.test("peer log: forgets sink replicas that disappear while they are down", () => {
  const { log } = bench();
  let now = 0;
  const down = new DownTargets(() => now);
  const observer = logLinks(log, down);
  const stays = () => observer.down("mesh-a", "192.0.2.1:1", "refused", 30_000);
  for (let i = 0; i < 5000; i++) {
    observer.down("mesh-a", `198.51.100.1:${i}`, "refused", 30_000);
    if (i % 3 === 0) stays();
    now += 10_000;
  }
  assertEquals(down.size < 100, true, `${down.size} targets are tracked`);
  assertEquals(down.failed("mesh-a 192.0.2.1:1", "refused", 30_000), true); // still being retried
});

Deno.test("peer log: a peer that invents types cannot flood the log or hide others", () => {
  const { log, lines } = bench();
  const sessions = logSessions(log, { now: () => 0 });
  for (let i = 0; i < 1000; i++) sessions.event(peer(1), nack(`type-${i}`));
  sessions.event({ ...peer(2), address: "192.0.2.2:1" }, nack("a"));
  assertEquals(lines.length, 202);
  assertMatch(lines[200]!, /NACKs: too many to log individually/);
});

Deno.test("peer log: omits a sink's refusal of gzip, after which the link dials again", () => {
  const { log, lines } = bench();
  const sessions = logSessions(log);
  const session = { ...peer(1), sink: "mesh" };
  sessions.closed(session, 'UNIMPLEMENTED: grpc: Decompressor is not installed for "gzip"');
  assertEquals(lines, []);
  sessions.closed(session, "UNIMPLEMENTED: unknown service");
  assertEquals(lines.length, 1);
});
