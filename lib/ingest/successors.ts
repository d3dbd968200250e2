/**
 * Recognizes an `include` entry whose address or name was edited, which gives it a new source name.
 * An `xds` entry is exempt, because the next server need not answer for every kind.
 */
import type { SourceSettings } from "../model/settings.ts";
import { coversNames } from "./limit_set.ts";
import type { KnownSource } from "./source.ts";

type Predecessor = Pick<KnownSource, "name" | "accepted" | "leaving">;

/**
 * Returns the name of the entry that takes over from a source that is no longer configured: one of
 * the same kind that already has all its resources, or else the most similar new one.
 */
export function findSuccessor(
  source: Predecessor,
  known: ReadonlyMap<string, Predecessor>,
  before: readonly SourceSettings[],
  after: readonly SourceSettings[],
): string | undefined {
  const entries = after.filter(({ kind }) => kind && source.name.startsWith(`${kind}://`));
  const complete = entries.find(({ url }) => {
    const other = known.get(url);
    return other && coversNames(other.accepted.collections, source.accepted.collections);
  });
  if (complete !== undefined) return complete.url;
  const old = before.find(({ url }) => url === source.name);
  // A crash can leave the new settings in the store, together with the set under its old name.
  const wasInterrupted = old === undefined && !source.leaving;
  const added = entries.filter(({ url }) =>
    !known.has(url) && (wasInterrupted || !before.some((one) => one.url === url))
  );
  return added.toSorted((a, b) => countEqualKeys(old, b) - countEqualKeys(old, a))[0]?.url;
}

function countEqualKeys(a: object | undefined, b: object): number {
  const fields = (entry: object) => Object.entries(entry).map((one) => JSON.stringify(one));
  return new Set(fields(a ?? {})).intersection(new Set(fields(b))).size;
}
