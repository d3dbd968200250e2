/** Finds the wanted entries that have traffic keys, by their rules. No I/O. */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import type { TrafficKey } from "../../../base/model/traffic_keys.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { summarizeDesired } from "../live/objects.ts";
import { outlineOfEntry, outlineOfRule } from "./outlines.ts";
import { keysOf } from "./rule_keys.ts";

export interface KeyedEntry {
  /** `namespace/name`. */
  readonly name: string;
  readonly exportTo: readonly string[];
  /** Its rules, each of which has a key. */
  readonly rules: readonly KeyedRule[];
}

export interface KeyedRule {
  readonly keys: readonly TrafficKey[];
  readonly exportTo: readonly string[];
}

export function keyedEntries(desired: Collections): KeyedEntry[] {
  const index = rulesByHost(desired);
  return [...desired.get(SERVICE_ENTRY) ?? []].flatMap((entry) => {
    const found = summarizeDesired(entry).hosts.flatMap((
      host,
    ) => [...index.get(hostKey(entry, host))]);
    if (found.length === 0) return [];
    const { ports, exportTo } = outlineOfEntry(entry);
    const rules = found.map(outlineOfRule)
      .map((rule) => ({ keys: keysOf(rule, ports), exportTo: rule.exportTo }))
      .filter(({ keys }) => keys.length > 0);
    return rules.length === 0 ? [] : [{ name: entry.name, exportTo, rules }];
  });
}

/** Indexes the rules of both kinds by {@link hostKey}. */
function rulesByHost(desired: Collections): Multimap<Resource> {
  const index = new Multimap<Resource>();
  for (const rule of RULE_KINDS.flatMap((kind) => [...desired.get(kind) ?? []])) {
    for (const host of summarizeDesired(rule).ruledHosts ?? []) {
      index.add(hostKey(rule, host), rule);
    }
  }
  return index;
}

function hostKey({ name }: Resource, host: string): string {
  return `${namespaceOf(name)} ${host}`;
}
