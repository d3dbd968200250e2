/**
 * A subset that is to get traffic waits while the endpoints that were sent for it are not served. Its
 * route then waits too, which would otherwise fail that share of the requests. Does no I/O.
 */
import { Multimap } from "../base/indexes/multimap.ts";
import { type BlockCause, keyOf } from "../model/blocks.ts";
import type { Resource } from "../model/resource.ts";
import { added, type ObjectChange } from "./dependence.ts";
import { SERVICE_ENTRY } from "./instances.ts";
import {
  endpointLabelsAmong,
  type Labelled,
  labelPairsOf,
  referencesOfResource,
} from "./references.ts";

/** The served version of a ServiceEntry whose change, or that of its endpoints, is blocked. */
export interface KeptService {
  readonly name: string;
  readonly cause: BlockCause;
  readonly hosts: readonly string[];
  readonly endpoints: readonly Labelled[];
}

/**
 * Returns the rules that must wait. `sent` are the newest versions of the kept services, with their
 * refused endpoints. A label that they lack is left to the other sites of a shared host. Both lists are
 * read only if a rule starts to use a label.
 */
export function findEmptySubsets<Change extends ObjectChange>(
  changes: readonly Change[],
  kept: Iterable<KeptService>,
  sent: Iterable<Resource>,
): Map<Change, BlockCause> {
  const waiting = new Map<Change, BlockCause>();
  const rules = changes.filter((one) => one.after?.subsets && added(one, "uses").length > 0);
  if (rules.length === 0) return waiting;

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
  const offered = new Set(
    [...new Set(sent)].flatMap((one) => referencesOfResource(SERVICE_ENTRY, one).provides),
  );
  const routed = new Set(changes.flatMap(({ after }) => after?.needs ?? []));
  for (const rule of rules) {
    const awaited = newLabelsInUse(rule, routed).filter((one) => offered.has(one));
    for (const { host, label } of endpointLabelsAmong(awaited)) {
      const cause = causes.get(host);
      if (cause !== undefined && !served.get(host).has(label)) waiting.set(rule, cause);
    }
  }
  return waiting;
}

/** An existing subset counts, because a route that does not change may use it. */
function newLabelsInUse(rule: ObjectChange, routed: ReadonlySet<string>): string[] {
  const starting = new Set(added(rule, "uses"));
  return [...rule.after!.subsets!]
    .filter(([subset]) => routed.has(subset) || rule.before?.subsets?.has(subset))
    .flatMap(([, labels]) => labels)
    .filter((label) => starting.has(label));
}
