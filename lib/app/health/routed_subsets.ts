/** Finds the subsets of a service to which any VirtualService of a snapshot sends traffic. */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { routedSubsets, subsetLabels, type TrafficSpec } from "../../core/safety/resolve/needs.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import { wildcardsOf } from "../../core/view/rules/host_rule_index.ts";
import type { Subset } from "./fail_open.ts";

/** The objects of one kind by host. A look-up takes time for what differs from the last snapshot. */
class RulesByHost {
  readonly #names = new Multimap();
  #indexed: Collection | undefined;

  constructor(
    readonly kind: string,
    readonly hostsOf: (spec: TrafficSpec) => readonly string[],
  ) {}

  find({ collections }: Snapshot, host: string): TrafficSpec[] {
    const collection = collections.get(this.kind)!;
    this.#moveTo(collection);
    return Array.from(this.#names.get(host), (name) => this.#specOf(collection.get(name)!));
  }

  #moveTo(collection: Collection): void {
    const before = this.#indexed;
    if (before === collection) return;
    const { changed, removed } = before === undefined
      ? { changed: [...collection], removed: [] }
      : collection.diff(before);
    for (const name of [...removed, ...changed.map(({ name }) => name)]) {
      const old = before?.get(name);
      for (const host of old ? this.hostsOf(this.#specOf(old)) : []) this.#names.delete(host, name);
    }
    for (const rule of changed) {
      for (const host of this.hostsOf(this.#specOf(rule))) this.#names.add(host, rule.name);
    }
    this.#indexed = collection;
  }

  #specOf(rule: Resource): TrafficSpec {
    return decodeObject(this.kind, rule).spec;
  }
}

export class RoutedSubsets {
  readonly #routes = new RulesByHost(
    "VirtualService",
    (spec) => routedSubsets(spec).map(({ host }) => host),
  );
  readonly #rules = new RulesByHost("DestinationRule", ({ host = "" }) => [host.toLowerCase()]);

  /** Returns every definition of a routed subset, because clients may differ in which they use. */
  of(snapshot: Snapshot, hosts: readonly string[]): Subset[] {
    return hosts.map((host) => host.toLowerCase()).flatMap((host) => {
      const routed = this.#routes.find(snapshot, host).flatMap((route) => routedSubsets(route));
      const names = new Set(routed.filter((one) => one.host === host).map(({ subset }) => subset));
      if (names.size === 0) return [];
      const rules = [host, ...wildcardsOf(host)].flatMap((one) => this.#rules.find(snapshot, one));
      return [...names].flatMap((name) =>
        rules.map((rule) => subsetLabels(rule, name))
          .flatMap((labels): Subset[] => labels === undefined ? [] : [[name, labels]])
      );
    });
  }
}

/** Whether two snapshots have the same VirtualServices and DestinationRules. */
export function hasSameRules(a: Snapshot, b: Snapshot): boolean {
  return ["VirtualService", "DestinationRule"]
    .every((kind) => a.collections.get(kind)?.version === b.collections.get(kind)?.version);
}
