/**
 * `failoverPriority` can crash istiod if it applies to DNS endpoints in several localities. This
 * file indexes the merged DestinationRules that have that field, to tell which hosts they cover.
 */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { coveringHosts } from "../../core/convert/analysis/visibility_index.ts";
import { bareHost, isShortHost } from "../../base/model/full_host.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import { changesOf } from "../../core/snapshot/changes_of.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { hasPriorities } from "../../core/safety/priorities.ts";

export class PriorityRules {
  readonly #namesByKey = new Multimap<string>();
  #rules: Collection | undefined;

  /** Returns the keys that have gained or lost such a rule. See {@link ruleKeysOf}. */
  follow(rules: Collection | undefined): Set<string> {
    const keys = new Set<string>();
    for (const { name, before, after } of changesOf(this.#rules, rules)) {
      const oldKey = before && keyOf(before);
      const newKey = after && keyOf(after);
      if (oldKey === newKey) continue;
      if (oldKey !== undefined) this.#namesByKey.delete(oldKey, name);
      if (newKey !== undefined) this.#namesByKey.add(newKey, name);
      for (const key of [oldKey, newKey]) if (key !== undefined) keys.add(key);
    }
    this.#rules = rules;
    return keys;
  }

  covers(host: string): boolean {
    return ruleKeysOf(host).some((key) => this.#namesByKey.has(key));
  }
}

/** Returns the keys of all rules that can apply to a host. */
export function ruleKeysOf(host: string): string[] {
  const [name, namespace] = host.split(".");
  return [...coveringHosts(host), `${namespace}/${name}`];
}

/** A short host stands for that name in the rule's namespace, under any domain. */
function keyOf(rule: Resource): string | undefined {
  const spec: { readonly host?: string } = decodeObject("DestinationRule", rule).spec;
  if (!hasPriorities(spec)) return undefined;
  const host = bareHost(spec.host ?? "");
  return isShortHost(host) ? `${namespaceOf(rule.name)}/${host}` : host;
}
