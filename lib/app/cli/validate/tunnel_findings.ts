/** Finds the objects that the tunnel of a sink cannot carry. */
import type { ReadConfig } from "../read_config.ts";
import { snapshotOf } from "../config_snapshot.ts";
import { ownersByKey, place } from "./mesh/entries.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { Assignments } from "../../../core/server/session/assignments.ts";
import { sinkFacts } from "../../../base/model/peer_rules.ts";

export async function tunnelFindings(read: ReadConfig): Promise<Finding[]> {
  const sinks = read.result.settings?.sinks.filter(({ tunnel }) => tunnel !== undefined) ?? [];
  if (sinks.length === 0) return [];
  const { ViewMarker } = await import("../../../sites/tunnel/edge/view_marker.ts");
  const views = new Assignments();
  views.update({ snapshot: snapshotOf(read)!, changedAt: 0 });
  const byObject = new Map(sinks.flatMap(({ name, tunnel, collections = [] }) => {
    const view = views.snapshotOf(views.assign(sinkFacts(name)))!;
    return [...new ViewMarker(tunnel!, collections).apply(view).findings];
  }));
  return [...ownersByKey(read)].flatMap(([key, owner]) => {
    const finding = byObject.get(key);
    return finding === undefined ? [] : [place(read, owner, { ...finding, path: [] })];
  });
}
