import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { type PortLease, QUARANTINE } from "../../../lib/sites/tunnel/port_table.ts";
import { portUsageFindings } from "../../../lib/sites/tunnel/port_usage.ts";

const DEFAULT_RANGE = { first: 21_000, last: 21_999 };

function leasesFrom(first: number, count: number, releasedAt?: number): PortLease[] {
  return Array.from({ length: count }, (_, at) => {
    return { port: first + at, site: "fra", target: `192.0.2.1:${at}`, releasedAt };
  });
}

function hintForFull(first: number, last: number): string {
  return portUsageFindings(leasesFrom(first, last - first + 1), { first, last }, 0)[0]!.hint!;
}

Deno.test("port usage: the warning starts at four fifths, and keeps its text", () => {
  const findingsAt = (count: number) =>
    portUsageFindings(leasesFrom(21_000, count), DEFAULT_RANGE, 0);
  assertEquals(findingsAt(799), []);
  assertEquals(findingsAt(800).map(({ rule }) => rule), ["tunnel/ports-low"]);
  assertEquals(findingsAt(1000), findingsAt(800));
});

Deno.test("port usage: a port in quarantine counts, and one outside the range does not", () => {
  const released = leasesFrom(21_000, 800, 0);
  assertEquals(portUsageFindings(released, DEFAULT_RANGE, QUARANTINE - 1).length, 1);
  assertEquals(portUsageFindings(released, DEFAULT_RANGE, QUARANTINE), []);
  assertEquals(portUsageFindings(leasesFrom(20_999, 800), DEFAULT_RANGE, 0), []);
});

Deno.test("port usage: the advised range has the old one, and no ephemeral or reserved port", () => {
  assertMatch(hintForFull(21_000, 21_999), / to 21000-22999, and open /);
  assertMatch(hintForFull(32_000, 32_499), / to 31500-32499,/);
  assertMatch(hintForFull(14_000, 14_999), / to 13000-14999,/);
  assertMatch(hintForFull(21_000, 24_999), /21000-28999, and `limits.connections` to 32000 /);
  assertNotMatch(hintForFull(16_000, 31_999), /\d/);
});
