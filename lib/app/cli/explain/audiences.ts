/** Determines which `peers` rules and sinks receive a service. */
import { kindByName } from "../../../base/model/kind.ts";
import type { PeerMatch, PeerRule, SinkSettings } from "../../../base/model/settings.ts";
import { Collection } from "../../../core/snapshot/collection.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { type Select, SnapshotViews } from "../../../core/view/select.ts";
import type { Explanation } from "./schema.ts";

type Audience = Explanation["audiences"][number];

const ENTRIES = "ServiceEntry";
const RULES = "DestinationRule";

/**
 * Returns, for each `peers` rule and each sink with a `collections` filter, whether it receives the
 * ServiceEntry with this name and revision.
 */
export function audiencesOf(key: string, snapshot: Snapshot, revision?: string): Audience[] {
  const { peers, sinks } = snapshot.settings;
  const filtered = filterSnapshot(key, snapshot);
  return [
    ...peers.map((rule, index) => ruleAudience(rule, index, { key, revision }, filtered)),
    ...sinks.flatMap((sink) => sinkAudience(sink)),
  ];
}

/** Returns a snapshot with only this service, and the rules that may encrypt it. */
function filterSnapshot(key: string, snapshot: Snapshot): Snapshot {
  const entries = snapshot.collections.get(ENTRIES)!;
  const entry = entries.get(key);
  const collections = new Map([
    [ENTRIES, Collection.of(entries.anyType, entry === undefined ? [] : [entry])],
    [RULES, snapshot.collections.get(RULES)!],
  ]);
  return { ...snapshot, collections, services: Collection.empty(snapshot.services.anyType) };
}

function ruleAudience(
  rule: PeerRule,
  index: number,
  { key, revision }: { readonly key: string; readonly revision: string | undefined },
  snapshot: Snapshot,
): Audience {
  const { match, as, namespaces, labels } = rule;
  const who = `peers[${index}] (${describeMatch(match)}${as === undefined ? "" : `, as ${as}`})`;
  // If the rule sets no client type, the peer may be an istiod, which reports its own revision.
  const peerRevision = rule.revision ?? ((as ?? "istio") === "istio" ? revision : undefined);
  if (revision !== undefined && peerRevision !== revision) {
    return { who, gets: false, why: `the service is only for revision ${revision}` };
  }
  const entries = new Map([[ENTRIES, snapshot.collections.get(ENTRIES)!]]);
  const versionFor = (select: Select, among: Snapshot = { ...snapshot, collections: entries }) =>
    new SnapshotViews().of(select, among).collections.get(ENTRIES)!.get(key)?.version;
  const whole = { namespaces, labels, ...(peerRevision && { revision: peerRevision }) };
  const selected = versionFor(whole);
  if (selected !== undefined) {
    if (versionFor(whole, snapshot) === selected) return { who, gets: true };
    return { who, gets: false, why: "the DestinationRule with its TLS is not selected" };
  }
  const why = versionFor({ namespaces, labels: {} }) !== undefined
    ? `the service does not have all of the labels ${pairs(labels)}`
    : `the service's namespace does not match ${namespaces.join(", ")}`;
  return { who, gets: false, why };
}

function sinkAudience({ name, collections = [] }: SinkSettings): Audience[] {
  if (collections.length === 0) return [];
  const gets = collections.includes(kindByName(ENTRIES)!.collection);
  const who = `sink ${name}`;
  return [
    gets ? { who, gets } : { who, gets, why: "its `collections` do not include ServiceEntries" },
  ];
}

function describeMatch({ annotations, metadata, ...texts }: PeerMatch): string {
  const given = [
    ...Object.entries(texts),
    ...Object.entries(annotations ?? {}),
    ...Object.entries(metadata ?? {}),
  ];
  return given.length === 0 ? "all peers" : given.map(([key, text]) => `${key} ${text}`).join(", ");
}

function pairs(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels).map(([key, value]) => `${key}=${value}`).join(", ");
}
