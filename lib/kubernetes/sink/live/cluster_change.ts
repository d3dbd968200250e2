/**
 * Describes the change of one object in a cluster by what the object provides and needs (hosts,
 * subsets and so on), before and after. From that, other code finds the changes that depend on a
 * blocked one, and must wait with it. No I/O.
 */
import type { ObjectName } from "../../../base/model/blocks.ts";
import { isGone, type LiveObject } from "./objects.ts";
import type { Resource } from "../../../base/model/resource.ts";
import {
  type References,
  referencesOf,
  referencesOfResource,
} from "../../../core/safety/references.ts";
import type { ObjectChange } from "../../../core/safety/dependence.ts";
import { withoutMarks } from "./live_resources.ts";

/** The difference between the cluster and the desired state for one object. */
export interface ClusterChange extends ObjectName {
  readonly live: LiveObject | undefined;
  readonly resource?: Resource | undefined;
  readonly hasRefusedEndpoints?: boolean;
}

const liveReferences = new WeakMap<LiveObject, References>();

/** Adds what the object provides and needs before and after the change. */
export function withReferences<Change extends ClusterChange>(
  change: Change,
): Change & ObjectChange {
  const { kind, live, resource } = change;
  const after = resource && referencesOfResource(kind, resource);
  if (live === undefined || isGone(live)) return { ...change, before: undefined, after };
  let before = liveReferences.get(live);
  if (before === undefined) {
    before = referencesOf(live, JSON.parse(live.spec), withoutMarks(live.labels));
    liveReferences.set(live, before);
  }
  return { ...change, before, after };
}
