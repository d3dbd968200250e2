import { assertEquals } from "@std/assert";
import type { SourceStatus } from "../../../lib/sources/ingest/source_events.ts";
import { STALE_AFTER, staleSourceAlerts } from "../../../lib/sources/ingest/stale_sources.ts";
import type { Overlap } from "../../../lib/sources/merge/union.ts";

function source(name: string, state: SourceStatus["state"]): SourceStatus {
  return { name, state, since: 0, resources: { ServiceEntry: 3 }, streams: 0, held: false };
}

Deno.test("stale sources: alerts only if a stale source hides a connected source's data", () => {
  const sources = [source("dead", "stale"), source("gone", "stale"), source("live", "connected")];
  const subjects = (overlap: Partial<Overlap>, now = STALE_AFTER) => {
    const overlaps = () => [{ winner: "dead", loser: "live", equal: 0, different: 1, ...overlap }];
    return staleSourceAlerts(sources, overlaps, now).map(({ subject }) => subject);
  };
  assertEquals(subjects({}), ["dead"]);
  assertEquals(subjects({ equal: 2, different: 0 }), ["dead"], "the live source deleted a service");
  assertEquals(subjects({ equal: 3, different: 0 }), []);
  assertEquals(subjects({}, STALE_AFTER - 1), []);
  assertEquals(subjects({ winner: "live", loser: "dead" }), []);
  assertEquals(subjects({ loser: "gone" }), []);
});

Deno.test("stale sources: a site alerts when its connected member cannot take over", () => {
  const sources = [source("site://fra", "stale"), { ...source("two", "connected"), site: "fra" }];
  const alerts = staleSourceAlerts(sources, () => [], STALE_AFTER);
  assertEquals(alerts.map(({ subject }) => subject), ["site://fra"]);
});
