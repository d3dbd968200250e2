/**
 * While the guard holds a source's newest objects (the held set), they must be stored together with
 * the last accepted objects, and a crash must not separate the two sets. This file packs the held
 * set into the accepted set under prefixed kinds, so that one file and one journal record update
 * both.
 */
import type { SourceSet, SourceState } from "../received.ts";

const PREFIX = "held/";

/** Combines the accepted set and the held set into one. */
export function packSets({ set, held }: SourceState): SourceSet {
  if (held === undefined) return set;
  const pack = <T>(accepted: ReadonlyMap<string, T>, pending: ReadonlyMap<string, T>) =>
    new Map([...accepted, ...Array.from(pending, ([kind, one]) => [PREFIX + kind, one] as const)]);
  return {
    collections: pack(set.collections, held.collections),
    upstreamVersions: pack(set.upstreamVersions, held.upstreamVersions),
  };
}

/** Reverses {@link packSets} for a source that has a held set. */
export function unpackSets({ collections, upstreamVersions }: SourceSet): SourceState {
  const pick = <T>(all: ReadonlyMap<string, T>, isHeld: boolean) =>
    new Map(
      [...all].filter(([kind]) => kind.startsWith(PREFIX) === isHeld)
        .map(([kind, one]) => [kind.replace(PREFIX, ""), one]),
    );
  const half = (isHeld: boolean) => ({
    collections: pick(collections, isHeld),
    upstreamVersions: pick(upstreamVersions, isHeld),
  });
  return { set: half(false), held: half(true) };
}
