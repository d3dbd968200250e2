/**
 * A generated WorkloadEntry keeps only the labels that are needed, and no other service may select
 * it. This finds the labels that DestinationRules use, and any Service or ServiceEntry that would
 * select such a WorkloadEntry.
 */
import { type LiveObject, summarizeDesired } from "../live/objects.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { ObjectIndex } from "../live/object_index.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { labelPairsOf } from "../../../core/safety/references.ts";
import { ruleKey, selectorKey } from "../live/index_keys.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

export class LabelUsers {
  readonly #objects: ObjectIndex;
  readonly #domain: string;
  /** The labels that the desired rules use, by host. */
  readonly #desired = new Multimap<string>();
  /** Most hosts have the same wildcards. */
  readonly #byPattern = new Map<string, readonly string[]>();

  /** `domain` completes the short hosts of rules. */
  constructor(objects: ObjectIndex, desired: Collections, domain: string) {
    this.#objects = objects;
    this.#domain = domain;
    for (const resource of desired.get("DestinationRule") ?? []) {
      const { rule } = summarizeDesired(resource);
      if (rule === undefined) continue;
      const host = fullHost(rule.host, namespaceOf(resource.name), domain);
      for (const label of rule.labels) this.#desired.add(host, label);
    }
  }

  /**
   * Returns the labels that the rules for these hosts use, in the cluster or once written. The labels of
   * `lingering` WorkloadEntries count too, because a proxy may still have a rule that uses them.
   */
  usedFor(hosts: readonly string[], lingering: readonly LiveObject[] = []): string[] {
    const patterns = hosts.flatMap((host) => [host, ...coveringHosts(host), "*"]);
    const labels = patterns.flatMap((one) => this.#used(one));
    const kept = lingering.flatMap(({ spec }) => labelPairsOf(JSON.parse(spec)));
    return [...new Set([...labels, ...kept])].sort();
  }

  /** Returns a Service or ServiceEntry that would send its traffic to a workload. */
  selectorOf(namespace: string, labels: StringMap): LiveObject | undefined {
    return Object.entries(labels)
      .flatMap((label) => [...this.#objects.find(selectorKey(namespace, label))])
      .find(({ selector }) => hasLabels({ labels }, selector!));
  }

  #used(pattern: string): readonly string[] {
    const labels = this.#byPattern.get(pattern) ??
      [...this.#desired.get(pattern), ...this.#usedLive(pattern)];
    this.#byPattern.set(pattern, labels);
    return labels;
  }

  #usedLive(host: string): string[] {
    return liveRulesFor(this.#objects, host, this.#domain).flatMap(({ rule }) => rule!.labels);
  }
}

/** Returns the DestinationRules that have exactly this host, once `domain` completes short ones. */
export function liveRulesFor(objects: ObjectIndex, host: string, domain: string): LiveObject[] {
  const shortHost = host.split(".")[0]!;
  return [host, shortHost]
    .flatMap((written) => [...objects.find(ruleKey(written))])
    .filter(({ name, rule }) => fullHost(rule!.host, namespaceOf(name), domain) === host);
}
