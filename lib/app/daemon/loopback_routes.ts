/** Decides which loopback endpoints reach clients on other machines without a tunnel. */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { isRemote } from "../../core/config/remote_address.ts";
import { kindByName, MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import {
  causeAt,
  decisiveCause,
  LOOPBACK_REMEDIES,
  type NoTunnel,
  REGISTRY_LOOPBACK_REMEDIES,
} from "../../base/model/loopback_endpoint.ts";
import { type PeerFacts, ruleFor, sinkFacts } from "../../base/model/peer_rules.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import type { Settings, SinkSettings } from "../../base/model/settings.ts";
import { TUNNEL_ANNOTATION } from "../../base/model/tunnel.ts";
import { Collection } from "../../core/snapshot/collection.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { isOfRegistry, SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../core/snapshot/instances.ts";
import type { LoopbackObject, LoopbackObjects } from "../../core/snapshot/loopback_objects.ts";
import { emptySnapshot, type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import { SnapshotViews } from "../../core/view/select.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { readWorkloadLabels } from "../../base/wire/entry_head.ts";

export interface LeavingObject extends LoopbackObject {
  /** The names of the sinks that take it away. Empty if only a listener does. */
  readonly sinks: readonly string[];
  readonly remedy: string;
}

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** Returns the objects whose loopback endpoints leave this machine. */
export function leavingObjects(snapshot: Snapshot, tracker: LoopbackObjects): LeavingObject[] {
  const { settings } = snapshot;
  const sinks = settings.sinks.filter(isRemote);
  const listeners = settings.listen.filter(isRemote);
  if (sinks.length + listeners.length === 0) return [];
  const objects = tracker.in(snapshot.collections);
  if (objects.length === 0) return [];
  const selectedFor = selectionAmong(objects, settings);
  const listened = listeners.map(({ address }) => selectedFor(listenerFacts(address)));
  const sent = sinks.map((sink) => ({ sink, has: selectedFor(sinkFacts(sink.name)) }));
  return objects.flatMap((object) => {
    const takers = sent.filter(({ sink, has }) => has(object) && isOffered(object, sink))
      .filter(({ sink }) => sink.tunnel === undefined || avoidsTunnel(object, snapshot))
      .map(({ sink }) => sink);
    const causes = takers.map(causeAt);
    if (listened.some((has) => has(object))) causes.push("impossible");
    if (causes.length === 0) return [];
    const remedy = remedyFor(object, decisiveCause(causes), snapshot);
    return [{ ...object, sinks: takers.map(({ name }) => name), remedy }];
  });
}

/** The edge that has sent an object can tunnel it, whatever the routes from here are. */
function remedyFor(
  { kind, name, resource }: LoopbackObject,
  cause: NoTunnel,
  { origins }: Snapshot,
): string {
  if (kind === SERVICE_ENTRY && isOfRegistry(resource)) return REGISTRY_LOOPBACK_REMEDIES[cause];
  return LOOPBACK_REMEDIES[sourceOf(origins, kind, name) === undefined ? cause : "off"];
}

function listenerFacts(listener: string): PeerFacts {
  return { protocol: "xds", id: "", annotations: {}, metadata: {}, identities: [], listener };
}

export function isOffered(
  { kind }: { readonly kind: string },
  { collections = [] }: SinkSettings,
): boolean {
  return collections.length === 0 || collections.includes(kindByName(kind)!.collection);
}

/** Applies `peers` to these objects alone, so that the cost does not follow the whole snapshot. */
function selectionAmong(
  objects: readonly LoopbackObject[],
  settings: Settings,
): (peer: PeerFacts) => (object: LoopbackObject) => boolean {
  const empty = emptySnapshot(settings);
  const collections = new Map(empty.collections);
  for (const [kind, some] of Map.groupBy(objects, ({ kind }) => kind)) {
    collections.set(kind, EMPTY.patch(some.map(({ resource }) => resource), []));
  }
  const all = { ...empty, collections };
  const views = new SnapshotViews();
  return (peer) => {
    const rule = ruleFor(settings.peers, peer);
    const view = rule === undefined ? all : views.of(rule, all);
    return ({ kind, name }) => view.collections.get(kind)!.get(name) !== undefined;
  };
}

/** A WorkloadEntry also avoids the tunnel if all entries that select it do. */
function avoidsTunnel({ kind, name, resource }: LoopbackObject, snapshot: Snapshot): boolean {
  if (optsOut(snapshot, kind, resource)) return true;
  if (kind !== WORKLOAD_ENTRY) return false;
  const labels = readWorkloadLabels(resource.bytes);
  const selecting = [...snapshot.collections.get(SERVICE_ENTRY)!].filter((entry) => {
    const selector = namespaceOf(entry.name) === namespaceOf(name) ? selectorOf(entry) : undefined;
    return selector?.every(([key, value]) => labels.get(key) === value);
  });
  return selecting.length > 0 && selecting.every((one) => optsOut(snapshot, SERVICE_ENTRY, one));
}

/** A tunnel ignores the annotation on the objects of other sources than files and registries. */
function optsOut({ origins }: Snapshot, kind: string, resource: Resource): boolean {
  if (decodeObject(kind, resource).annotations[TUNNEL_ANNOTATION] !== "false") return false;
  return sourceOf(origins, kind, resource.name) === undefined || isOfRegistry(resource);
}

const selectorOf = cachedByIdentity((entry: Resource): [string, string][] | null => {
  const labels = decodeEntry(entry)?.entry.workloadSelector?.labels;
  return labels === undefined ? null : Object.entries(labels);
});
