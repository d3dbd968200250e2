/** Finds the objects that read the labels of a WorkloadEntry. */
import { SERVICE } from "../api/resources.ts";
import { type LiveObject, summarizeDesired } from "../objects.ts";
import { Multimap } from "../../../base/indexes/multimap.ts";
import { ObjectIndex } from "../object_index.ts";
import type { Collections } from "../../../publish/source_states.ts";
import { SERVICE_ENTRY } from "../../../snapshot/instances.ts";
import { namespaceOf } from "../../../model/resource.ts";
import { fullHost } from "../../../model/full_host.ts";
import { coveringHosts } from "../../../convert/analysis/visibility_index.ts";
import type { StringMap } from "../../../wire/messages/common.ts";
import { hasLabels } from "../../../model/in_service.ts";

export class LabelUsers {
  /** By namespace and the first label of the selector. */
  readonly #selectors = new Multimap<LiveObject>();
  readonly #usedByHost = new Multimap<string>();

  /** `domain` completes the short hosts of rules. */
  constructor(objects: ObjectIndex, desired: Collections, domain: string) {
    for (const live of [...objects.ofKind(SERVICE), ...objects.ofKind(SERVICE_ENTRY)]) {
      const first = live.selector && Object.entries(live.selector)[0];
      if (first) this.#selectors.add(`${namespaceOf(live.name)} ${first}`, live);
    }
    const wanted = Array.from(desired.get("DestinationRule") ?? [], (resource) => ({
      name: resource.name,
      rule: summarizeDesired(resource).rule,
    }));
    for (const { name, rule } of [...objects.ofKind("DestinationRule"), ...wanted]) {
      if (rule === undefined) continue;
      const host = fullHost(rule.host, namespaceOf(name), domain);
      for (const label of rule.labels) this.#usedByHost.add(host, label);
    }
  }

  /** Returns the labels that the rules for these hosts use, in the cluster or once written. */
  usedFor(hosts: readonly string[]): string[] {
    const patterns = hosts.flatMap((host) => [host, ...coveringHosts(host), "*"]);
    return [...new Set(patterns.flatMap((one) => [...this.#usedByHost.get(one)]))].sort();
  }

  /** Returns a Service or ServiceEntry that would send its traffic to a workload. */
  selectorOf(namespace: string, labels: StringMap): LiveObject | undefined {
    return Object.entries(labels)
      .flatMap((label) => [...this.#selectors.get(`${namespace} ${label}`)])
      .find(({ selector }) => hasLabels({ labels }, selector!));
  }
}
