/**
 * A site can lose the grant for a DestinationRule and keep that for the entry which the rule
 * encrypts. The entry then loses its endpoints first, and the rule goes after that. From then on
 * those endpoints are new, and wait for their rule. A shared entry is left to its other sites. No I/O.
 */
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import {
  findExposedEntries,
  lackingTls,
  LACKS_TLS_ANNOTATION,
} from "../../../core/safety/resolve/exposed_entries.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { resourceOfLive } from "../live/live_resources.ts";
import { isGone, type LiveObject } from "../live/objects.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { workloadsFor } from "../workloads/selection.ts";
import type { PlanInput } from "./plan.ts";

type IsWithdrawn = (object: ObjectName) => boolean;

interface SentObjects extends Pick<PlanInput, "refused"> {
  readonly collections: Collections;
  readonly isWithdrawn?: IsWithdrawn;
}

/** Returns the state to plan while the cluster has a withdrawn rule that its site still sends. */
export function withoutExposedEntries<State extends SentObjects>(
  state: State,
  objects: PlanInput["objects"],
  label: string,
): State {
  const { collections, refused, isWithdrawn } = state;
  if (refused === undefined || isWithdrawn === undefined) return state;
  const isLeaving = (one: ObjectName): boolean => refused.has(keyOf(one)) && isWithdrawn(one);
  const hasLeavingRule = refused.values().some(({ kind, resource: { name } }) => {
    const live = kind === RULE ? objects.get(RULE, name) : undefined;
    return live?.owner === label && live.rule?.encrypts && isLeaving(live);
  });
  if (!hasLeavingRule) return state;

  const owned = [...objects.ownedBy(label)];
  const served = exposedAmong(owned, isLeaving);
  const entries = collections.get(SERVICE_ENTRY);
  const leaving = [...served, ...findExposed(entries ?? [], owned, isLeaving).keys()];
  const isShared = ({ name, selector }: LiveObject): boolean =>
    workloadsFor(objects, namespaceOf(name), selector?.[SELECTOR_KEY] ?? "")
      .some(({ owner }) => owner !== label);
  const emptied = leaving.flatMap((name) => {
    const live = objects.get(SERVICE_ENTRY, name);
    const stays = live?.owner === label && !isGone(live) && !isWithdrawn(live) && !isShared(live);
    const entry = stays ? resourceOfLive(live) : undefined;
    return entry ? lackingTls(entry) : [];
  });
  const keys = new Set(leaving.map((name) => keyOf({ kind: SERVICE_ENTRY, name })));
  return {
    ...state,
    collections: entries
      ? new Map(collections).set(SERVICE_ENTRY, entries.patch([], leaving).patch(emptied, []))
      : collections,
    refused: new Map(refused.entries().filter(([key]) => !keys.has(key))),
    isWithdrawn: (one) => isWithdrawn(one) && (one.kind !== RULE || served.size === 0),
  };
}

/** Returns the names of a site's entries whose backends need one of its withdrawn rules. */
export function exposedAmong(owned: readonly LiveObject[], isWithdrawn: IsWithdrawn): Set<string> {
  const inUse = owned.filter((one) =>
    one.hasEndpoints || !(LACKS_TLS_ANNOTATION in one.annotations)
  );
  return new Set(findExposed(resourcesIn(inUse, SERVICE_ENTRY), owned, isWithdrawn).keys());
}

function findExposed(
  entries: Iterable<Resource>,
  owned: readonly LiveObject[],
  isWithdrawn: IsWithdrawn,
): Map<string, string> {
  const rules = resourcesIn(owned, RULE);
  return findExposedEntries(entries, rules, ({ name }) => isWithdrawn({ kind: RULE, name }));
}

function resourcesIn(objects: readonly LiveObject[], kind: string): Resource[] {
  return objects.filter((one) => one.kind === kind && !isGone(one))
    .flatMap((one) => resourceOfLive(one) ?? []);
}
