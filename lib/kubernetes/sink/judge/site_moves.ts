/** Reports the blocks of one owner's services that move from another owner in the cluster. No I/O. */
import { type BlockedObject, keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { NO_SITE, withSiteMoves } from "../../../sources/hosts/site_moves.ts";
import type { SinkProblem } from "../findings.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, ownerLabel, ownerNameOf } from "../live/objects.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { workloadsFor } from "../workloads/selection.ts";

interface ClusterView {
  readonly owner: string;
  readonly desired: Collections;
  readonly objects: ObjectIndex;
}

export function withClusterMoves(
  blocked: readonly BlockedObject[],
  { owner, desired, objects }: ClusterView,
): readonly BlockedObject[] {
  const label = ownerLabel(owner);
  const siteOf = (live: LiveObject): string =>
    live.owner === label ? owner : ownerNameOf(live) ?? NO_SITE;
  const isMemberOf = ({ name, selector }: LiveObject): boolean =>
    workloadsFor(objects, namespaceOf(name), selector?.[SELECTOR_KEY] ?? "")
      .some((one) => one.owner === label);
  return withSiteMoves(blocked, {
    source: owner,
    sent: (name) => desired.get(SERVICE_ENTRY)?.get(name),
    ownerOf: ({ kind, name }) => {
      const live = objects.get(kind, name);
      return live === undefined || isGone(live) ? undefined : siteOf(live);
    },
    servingSites: (host, entry) =>
      [...objects.find(host)].filter((live) => !isGone(live))
        // An entry that Pinnace does not manage holds its hosts only in its own namespace.
        .filter((live) => live.owner !== undefined || namespaceOf(live.name) === namespaceOf(entry))
        .flatMap((live) => isMemberOf(live) ? [siteOf(live), owner] : siteOf(live)),
  });
}

/** Leaves out the findings about the objects that wait for a move. */
export function withoutMoving(
  problems: readonly SinkProblem[],
  blocked: readonly BlockedObject[],
): readonly SinkProblem[] {
  const moving = new Set(blocked.filter(({ code }) => code === "moving").map(keyOf));
  return problems.filter(({ kind, subject = "" }) => !moving.has(keyOf({ kind, name: subject })));
}
