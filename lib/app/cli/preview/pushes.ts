/** Works out what the edge of a site would send to its receiver, if it ran these files. */
import { shortHostDomain } from "../../../base/model/full_host.ts";
import { KINDS } from "../../../base/model/kind.ts";
import { sinkFacts } from "../../../base/model/peer_rules.ts";
import type { ShownObject } from "../../../base/model/preview.ts";
import type { McpSinkSettings, Settings } from "../../../base/model/settings.ts";
import { matchesAny } from "../../../base/util/pattern.ts";
import { pluginOf } from "../../../core/plugin/plugin.ts";
import { Assignments } from "../../../core/server/session/assignments.ts";
import { isOfRegistry, SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { claimsOfResource } from "../../../sources/grants/claims.ts";
import type { Source } from "../../../sources/plugin/source.ts";
import { pushesFor } from "../../kinds/mcp/diagnose_dry_run.ts";
import * as sourceKinds from "../../kinds/sources.ts";
import { resourceOf, withEdgeChoices } from "./edge_choices.ts";
import { type UnhealthyAddresses, withoutUnhealthy } from "./unhealthy.ts";

/** The receiver itself says what it does not take. */
const ANY_RECEIVER = {
  receiver: "",
  namespaces: [],
  collections: KINDS.map(({ collection }) => collection),
};

/** Returns the sinks that lead to a receiver, or only those of them that have one of `names`. */
export function receiverSinks({ sinks }: Settings, names: readonly string[]): McpSinkSettings[] {
  return sinks.filter(({ kind = "mcp", name }) =>
    kind === "mcp" && (names.length === 0 || names.includes(name))
  ) as McpSinkSettings[];
}

/** `served` has the site's objects at the receiver, and `reported` what its edge has found. */
export function pushesOf(
  files: Snapshot,
  sink: McpSinkSettings,
  served: readonly ShownObject[],
  reported: UnhealthyAddresses,
): Promise<Uint8Array[]> {
  const snapshot = withoutUnhealthy(withEdgeChoices(files, served), served, reported);
  const view = viewsOf(snapshot);
  const removed = missingIn(view(sinkFacts(sink.name)), served);
  return pushesFor(ANY_RECEIVER, sink, { settings: files.settings, view }, removed);
}

/** Returns the served objects that the files no longer have. */
export function lostBy(files: Snapshot, served: readonly ShownObject[]): ShownObject[] {
  return missingIn(withEdgeChoices(files, served), served);
}

function viewsOf(snapshot: Snapshot): (peer: Parameters<Assignments["assign"]>[0]) => Snapshot {
  const views = new Assignments();
  views.update({ snapshot, changedAt: 0 });
  return (peer) => views.snapshotOf(views.assign(peer))!;
}

function missingIn(
  { collections, settings }: Snapshot,
  served: readonly ShownObject[],
): ShownObject[] {
  return served.filter((one) =>
    collections.get(one.kind)?.get(one.name) === undefined && !mayBeRemote(one, settings)
  );
}

/** Whether a served object may come from a source that only the running edge reads. */
function mayBeRemote(object: ShownObject, { receive, pull, defaults }: Settings): boolean {
  if (receive !== undefined) return true;
  if (pull.length === 0) return false;
  const { kind } = object;
  const resource = resourceOf(object);
  const { hosts } = claimsOfResource(kind, resource, shortHostDomain(defaults));
  return pull.some((entry) => {
    const patterns = pluginOf<Source>(sourceKinds, entry.kind ?? "xds").hosts?.(entry);
    if (patterns === undefined) return true;
    if (kind === SERVICE_ENTRY && !isOfRegistry(resource)) return false;
    return hosts.some((host) => matchesAny(patterns, host));
  });
}
