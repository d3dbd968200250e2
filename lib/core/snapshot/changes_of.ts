/** Lists the differences between two versions of a collection, either of which may be absent. */
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "./collection.ts";

export interface ChangedResource {
  readonly name: string;
  readonly before: Resource | undefined;
  readonly after: Resource | undefined;
}

export function* changesOf(from?: Collection, to?: Collection): Generator<ChangedResource, void> {
  if (from === to) return;
  if (from === undefined || to === undefined) {
    for (const before of from ?? []) yield { name: before.name, before, after: undefined };
    for (const after of to ?? []) yield { name: after.name, before: undefined, after };
    return;
  }
  const { changed, removed } = to.diff(from);
  for (const name of removed) yield { name, before: from.get(name), after: undefined };
  for (const after of changed) yield { name: after.name, before: from.get(after.name), after };
}
