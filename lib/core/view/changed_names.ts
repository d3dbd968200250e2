/** Lists the names of objects that changed between two snapshots. */
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/** Returns the names that differ between two collections. Either collection may be missing. */
export function changedNames(now: Collection | undefined, then: Collection | undefined): string[] {
  if (now === then) return [];
  if (now === undefined || then === undefined) {
    return Array.from(now ?? then ?? [], ({ name }) => name);
  }
  const { changed, removed } = now.diff(then);
  return [...Array.from(changed, ({ name }) => name), ...removed];
}

/** Returns the `namespace/name` of each object of this kind whose manifest changed. */
export function changedManifests(
  kind: string,
  { manifests }: Snapshot,
  before: Snapshot | undefined,
): string[] {
  const prefix = `${kind} `;
  return changedNames(manifests, before?.manifests).filter((name) => name.startsWith(prefix))
    .map((name) => name.slice(prefix.length));
}
