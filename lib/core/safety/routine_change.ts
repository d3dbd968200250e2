/**
 * Backends come and go all day, and such routine changes must not displace changes of configuration
 * from the history of snapshots. This file tells the two apart.
 */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { differsOnlyInEndpoints } from "../../base/wire/entry_head.ts";
import type { Collection, Collections } from "../snapshot/collection.ts";
import { isOfRegistry } from "../snapshot/instances.ts";
import { countLosses } from "./loss.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/** A loss is not routine if it reaches both this count and this share of the resources. */
const LARGE_LOSS = { count: 20, share: 0.1 };

/** Whether the local configuration is unchanged, and sources have made only routine changes. */
export function isRoutineSnapshot(before: Snapshot | undefined, after: Snapshot): boolean {
  return before !== undefined && before.services.version === after.services.version &&
    before.manifests?.version === after.manifests?.version &&
    (before.settings === after.settings ||
      canonicalJson(before.settings) === canonicalJson(after.settings)) &&
    isRoutineChange(before.collections, after.collections);
}

/** Whether only endpoints, WorkloadEntries and services of registries differ, and few are lost. */
export function isRoutineChange(before: Collections, after: Collections): boolean {
  for (const kind of new Set([...before.keys(), ...after.keys()])) {
    const [old, now] = [before.get(kind), after.get(kind)];
    if (kind === "WorkloadEntry" || old === now) continue;
    if (old === undefined || now === undefined) {
      if ((old ?? now)!.size > 0) return false;
    } else if (kind === "ServiceEntry" ? !areRoutine(old, now) : old.version !== now.version) {
      return false;
    }
  }
  const lost = countLosses(before, after).values().reduce((a, b) => a + b, 0);
  return !isLargeLoss(lost, before.values().reduce((sum, { size }) => sum + size, 0));
}

export function isLargeLoss(lost: number, of: number): boolean {
  return lost >= Math.max(LARGE_LOSS.count, LARGE_LOSS.share * of);
}

function areRoutine(before: Collection, after: Collection): boolean {
  const { changed, removed } = after.diff(before);
  return removed.every((name) => isOfRegistry(before.get(name)!)) && changed.every((entry) => {
    const old = before.get(entry.name);
    return isOfRegistry(entry) || (old && differsOnlyInEndpoints(old.bytes, entry.bytes));
  });
}
