/**
 * A new subset waits while a blocked service has no endpoint for it. Its route then waits too, which
 * would otherwise fail its share of the requests. Does no I/O.
 */
import { Multimap } from "../base/indexes/multimap.ts";
import { type BlockCause, keyOf } from "../model/blocks.ts";
import { added, type ObjectChange } from "./dependence.ts";
import { SERVICE_ENTRY } from "./instances.ts";
import { endpointLabelsAmong, type Labelled, labelPairsOf } from "./references.ts";

/** The served version of a ServiceEntry whose change, or that of its endpoints, is blocked. */
export interface KeptService {
  readonly name: string;
  readonly cause: BlockCause;
  readonly hosts: readonly string[];
  readonly endpoints: readonly Labelled[];
}

/** Returns the rules that must wait. `kept` is read only if a rule starts to use a label. */
export function findEmptySubsets<Change extends ObjectChange>(
  changes: readonly Change[],
  kept: Iterable<KeptService>,
): Map<Change, BlockCause> {
  const waiting = new Map<Change, BlockCause>();
  const needs = changes.flatMap((change) =>
    endpointLabelsAmong(added(change, "uses")).map((need) => ({ change, ...need }))
  );
  if (needs.length === 0) return waiting;

  const causes = new Map<string, BlockCause>();
  const served = new Multimap<string>();
  for (const { name, cause, hosts, endpoints } of kept) {
    const waitsFor = cause.waitsFor ?? keyOf({ kind: SERVICE_ENTRY, name });
    const labels = new Set(endpoints.flatMap(labelPairsOf));
    for (const host of hosts.map((one) => one.toLowerCase())) {
      causes.set(host, { ...cause, waitsFor });
      for (const label of labels) served.add(host, label);
    }
  }
  for (const { change, host, label } of needs) {
    const cause = causes.get(host);
    if (cause !== undefined && !served.get(host).has(label)) waiting.set(change, cause);
  }
  return waiting;
}
