/** Applies the rules of dependence and of endpoints to the objects of a cluster. Does no I/O. */
import type { BlockCode, ObjectName } from "../../model/blocks.ts";
import { isGone, type LiveObject, MANAGED_BY, OWNER_KEY, summarizeDesired } from "./objects.ts";
import type { Resource } from "../../model/resource.ts";
import { type References, referencesOf, referencesOfResource } from "../../snapshot/references.ts";
import type { ObjectChange } from "../../snapshot/dependence.ts";
import { type EntryFields, fitEndpoints, fitOptionsOf } from "../../snapshot/endpoints.ts";
import { renderResource } from "../../convert/render.ts";
import { MAX_ENDPOINTS } from "../../convert/crd/field_limits.ts";
import { contentHash } from "../../wire/hash.ts";
import { canonicalJson } from "../../base/canonical_json.ts";

/** The difference between the cluster and the desired state for one object. */
export interface ClusterChange extends ObjectName {
  readonly live: LiveObject | undefined;
  readonly resource?: Resource;
  readonly hasRefusedEndpoints?: boolean;
}

const liveReferences = new WeakMap<LiveObject, References>();

/** Adds what `Dependences` needs to a change. */
export function withReferences<Change extends ClusterChange>(
  change: Change,
): Change & ObjectChange {
  const { kind, live, resource } = change;
  const after = resource && referencesOfResource(kind, resource);
  if (live === undefined || isGone(live)) return { ...change, before: undefined, after };
  let before = liveReferences.get(live);
  if (before === undefined) {
    const labels = Object.entries(live.labels)
      .filter(([key]) => key !== OWNER_KEY && !Object.hasOwn(MANAGED_BY, key));
    before = referencesOf(live, JSON.parse(live.spec), Object.fromEntries(labels));
    liveReferences.set(live, before);
  }
  return { ...change, before, after };
}

export interface EndpointUpdates {
  /** The lists of endpoints to try, best first, each with its hash. */
  readonly choices: readonly { readonly endpoints: readonly object[]; readonly target: string }[];
  /** Whether the live entry has endpoints that the newest version lacks. */
  readonly isStale: boolean;
}

interface KnownUpdates extends EndpointUpdates {
  readonly newest: Resource;
  readonly input: string;
}

const knownUpdates = new WeakMap<LiveObject, KnownUpdates>();

/** Returns the writes that would give a blocked entry the endpoints of its newest version. */
export function endpointUpdates(
  live: LiveObject,
  { resource, hasRefusedEndpoints }: ClusterChange,
  code: BlockCode,
  keptLabels: readonly string[],
): EndpointUpdates {
  const newest = resource!;
  const known = knownUpdates.get(live);
  const input = `${code} ${hasRefusedEndpoints} ${keptLabels}`;
  if (known?.newest === newest && known.input === input) return known;
  if (summarizeDesired(newest).problem !== undefined) return { choices: [], isStale: true };
  const delivered: EntryFields = JSON.parse(live.spec);
  const { endpoints: current = [] } = delivered;
  const options = { ...fitOptionsOf(newest, code !== "held"), limit: MAX_ENDPOINTS, keptLabels };
  const { spec } = renderResource(newest);
  const { choices, kept, hasRetained } = fitEndpoints(delivered, spec, options);
  const hashOf = (endpoints: readonly object[]) => contentHash([canonicalJson(endpoints)]);
  const currentHash = hashOf(current);
  const updates = {
    choices: choices.filter((list) => !hasRefusedEndpoints || list === kept)
      .map((endpoints) => ({ endpoints, target: hashOf(endpoints) }))
      .filter(({ target }) => target !== currentHash),
    isStale: hasRetained || kept.length < current.length,
  };
  knownUpdates.set(live, { ...updates, newest, input });
  return updates;
}
