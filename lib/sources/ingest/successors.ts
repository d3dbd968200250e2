/**
 * An entry of `include` gets a new source name when its address or name is edited, which would look
 * like the loss of all its services. This file finds the `include` entry that continues the old
 * one, and can take over its objects. An `xds` entry is exempt, because the next server need not
 * answer for every kind.
 */
import type { SourceSettings } from "../../base/model/settings.ts";
import { coversNames } from "./limit_set.ts";
import type { KnownSource } from "./source.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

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
  const entries = entriesOfKind(source.name, after);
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

/**
 * Whether the resources that a snapshot attributes to a removed entry are stored under another one.
 * A takeover changes no resource, so it is not saved in a snapshot until the next change.
 */
export function wasTakenOver(
  name: string,
  served: Collections,
  known: ReadonlyMap<string, Predecessor>,
  pull: readonly SourceSettings[],
): boolean {
  const services = [...served.get("ServiceEntry") ?? []];
  return !pull.some(({ url }) => url === name) && entriesOfKind(name, pull).some(({ url }) => {
    const others = known.get(url)?.accepted.collections.get("ServiceEntry");
    return services.some((one) => others?.get(one.name));
  });
}

function entriesOfKind(name: string, pull: readonly SourceSettings[]): SourceSettings[] {
  return pull.filter(({ kind }) => kind && name.startsWith(`${kind}://`));
}

function countEqualKeys(a: object | undefined, b: object): number {
  const fields = (entry: object) => Object.entries(entry).map((one) => JSON.stringify(one));
  return new Set(fields(a ?? {})).intersection(new Set(fields(b))).size;
}
