/**
 * Who gets a service: which rules of `peers` and which sinks leave it out.
 *
 * @module
 */
import { kindByName } from "../../model/kind.ts";
import type { PeerMatch, PeerRule, SinkSettings } from "../../model/settings.ts";
import { Collection } from "../../snapshot/collection.ts";
import { makeSnapshot, type Snapshot } from "../../snapshot/snapshot.ts";
import { type Select, Views } from "../../view/select.ts";
import type { Explanation } from "./schema.ts";

type Audience = Explanation["audiences"][number];

const ENTRIES = "ServiceEntry";

/** Each rule of `peers` and each sink that is limited in some way, and whether it gets the ServiceEntry of this name and revision. */
export function audiencesOf(key: string, snapshot: Snapshot, revision?: string): Audience[] {
  const { peers, sinks } = snapshot.settings;
  const alone = only(key, snapshot);
  return [
    ...peers.map((rule, index) => ofRule(rule, index, { key, revision }, alone)),
    ...sinks.flatMap((sink) => ofSink(sink)),
  ];
}

/** The snapshot with nothing but this service. */
function only(key: string, snapshot: Snapshot): Snapshot {
  const one = (collection: Collection) => {
    const resource = collection.get(key);
    return Collection.of(collection.anyType, resource === undefined ? [] : [resource]);
  };
  const { collections, services, settings } = snapshot;
  const entries = one(collections.get(ENTRIES)!);
  return makeSnapshot({
    collections: new Map(
      [...collections].map(([kind, { anyType }]) =>
        [kind, kind === ENTRIES ? entries : Collection.empty(anyType)] as const
      ),
    ),
    services: one(services),
    settings,
  });
}

function ofRule(
  rule: PeerRule,
  index: number,
  { key, revision }: { readonly key: string; readonly revision: string | undefined },
  snapshot: Snapshot,
): Audience {
  const { match, as, namespaces, labels } = rule;
  const who = `peers[${index}] (${describeMatch(match)}${as === undefined ? "" : `, as ${as}`})`;
  // Where the rule does not say the kind, the peer may be an istiod, which tells its revision itself.
  const theirs = rule.revision ?? ((as ?? "istio") === "istio" ? revision : undefined);
  if (revision !== undefined && theirs !== revision) {
    return { who, gets: false, why: `it is for revision ${revision} alone` };
  }
  const has = (select: Select) =>
    new Views().of(select, snapshot).collections.get(ENTRIES)!.get(key) !== undefined;
  if (has({ namespaces, labels })) return { who, gets: true };
  const why = has({ namespaces, labels: {} })
    ? `it has not all of the labels ${pairs(labels)}`
    : `its namespace is none of ${namespaces.join(", ")}`;
  return { who, gets: false, why };
}

function ofSink({ name, collections = [] }: SinkSettings): Audience[] {
  if (collections.length === 0) return [];
  const gets = collections.includes(kindByName(ENTRIES)!.collection);
  const who = `sink ${name}`;
  return [gets ? { who, gets } : { who, gets, why: "its `collections` have no ServiceEntries" }];
}

function describeMatch({ annotations, metadata, ...texts }: PeerMatch): string {
  const given = [
    ...Object.entries(texts),
    ...Object.entries(annotations ?? {}),
    ...Object.entries(metadata ?? {}),
  ];
  return given.length === 0 ? "everybody" : given.map(([key, text]) => `${key} ${text}`).join(", ");
}

function pairs(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels).map(([key, value]) => `${key}=${value}`).join(", ");
}
