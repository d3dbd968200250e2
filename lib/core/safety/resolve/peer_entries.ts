/**
 * A peer gets entries and rules in separate pushes, and may be slow to answer one, or reject it.
 * This file keeps the entries that would overtake their TLS rule out of a push (`tls_waits.ts`).
 */
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import type { Collection, Collections } from "../../snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { referencesOfResource } from "../references.ts";
import { RULE } from "./host_changes.ts";
import { changesBetween, findAwaitedRules, resolveSet } from "./resolve_set.ts";

export interface EntriesAndRules {
  readonly entries: Collection;
  readonly rules: Collection;
}

/** Nobody is shown it: the peer's status has the unanswered or rejected push. */
const NOT_TAKEN: BlockCause = { code: "slow", reason: "", remedy: "" };

/** Returns the entries to offer a peer that has `held`, and is to get `wanted`. */
export function entriesToOffer(held: EntriesAndRules, wanted: EntriesAndRules): Collection {
  if (held.rules.version === wanted.rules.version) return wanted.entries;
  const { changed } = wanted.rules.diff(held.rules);
  if (!changed.some((rule) => referencesOfResource(RULE, rule).encrypts)) return wanted.entries;
  const from = collectionsOf(held);
  const to = collectionsOf(wanted);
  const awaited = findAwaitedRules(from, changesBetween(from, to));
  if (awaited.length === 0) return wanted.entries;
  return resolveSet(from, to, new Set(awaited.map(keyOf)), NOT_TAKEN).served.get(SERVICE_ENTRY)!;
}

function collectionsOf({ entries, rules }: EntriesAndRules): Collections {
  return new Map([[SERVICE_ENTRY, entries], [RULE, rules]]);
}
