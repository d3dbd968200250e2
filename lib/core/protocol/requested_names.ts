/** The names of a request as a set, shared by the streams that request the same in any order. */
import type { Collection } from "../snapshot/collection.ts";

/** The resource name that subscribes to all resources. */
export const WILDCARD = "*";

/** The distinct names of a request. Immutable. */
export interface RequestedNames {
  /** Without the wildcard. */
  readonly names: ReadonlySet<string>;
  /** The total length of `names`, in characters. */
  readonly characters: number;
  readonly wildcard: boolean;
  /** Caches the resources that these names select from a collection. */
  readonly selections: WeakMap<Collection, Collection>;
}

/** Shorter lists are cheap to keep for each stream, and would displace the long ones. */
const MIN_SHARED_NAMES = 32;

/** The number of distinct recent sets that a new list is compared with. */
const MAX_RECENT = 16;

const byList = new WeakMap<readonly string[], RequestedNames>();
const recent: WeakRef<RequestedNames>[] = []; // newest first

/** Returns the names of a list. Prefers `current` if it has the same. */
export function requestedNames(list: readonly string[], current?: RequestedNames): RequestedNames {
  if (list.length === 0) return NO_NAMES;
  let requested = byList.get(list);
  if (requested === undefined) byList.set(list, requested = read(list, current));
  return requested;
}

const NO_NAMES = read([], undefined);

function read(list: readonly string[], current: RequestedNames | undefined): RequestedNames {
  const names = new Set(list);
  const wildcard = names.delete(WILDCARD);
  const isSame = (other: RequestedNames | undefined): other is RequestedNames =>
    other?.wildcard === wildcard && other.names.size === names.size &&
    names.isSubsetOf(other.names);
  if (isSame(current)) return current;
  const isLong = names.size >= MIN_SHARED_NAMES;
  const known = isLong ? recent.map((one) => one.deref()).find(isSame) : undefined;
  if (known !== undefined) return known;
  let characters = 0;
  for (const name of names) characters += name.length;
  const requested: RequestedNames = { names, characters, wildcard, selections: new WeakMap() };
  if (isLong && recent.unshift(new WeakRef(requested)) > MAX_RECENT) recent.pop();
  return requested;
}
