import { assertEquals } from "@std/assert";
import { namespaceOf, type Resource } from "../../../lib/base/model/resource.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { listLosses } from "../../../lib/core/safety/loss.ts";
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import {
  readEndpointSource,
  readEntryHead,
  readWorkloadLabels,
} from "../../../lib/base/wire/entry_head.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { anEntry, snapshotOf } from "../view/istio_objects.ts";
import { histories } from "../view/random_objects.ts";

/** Compares every selector with every WorkloadEntry. */
function lostServices(before: Snapshot, after: Snapshot): string[] {
  const hasEndpoints = ({ name, bytes }: Resource, { collections }: Snapshot) => {
    const { inline, selector = [] } = readEndpointSource(bytes);
    const wanted = [...selector];
    return inline || wanted.length > 0 &&
        [...collections.get("WorkloadEntry")!].some((one) =>
          namespaceOf(one.name) === namespaceOf(name) &&
          wanted.every(([key, value]) => readWorkloadLabels(one.bytes).get(key) === value)
        );
  };
  return [...before.collections.get("ServiceEntry")!].filter((old) => {
    const entry = after.collections.get("ServiceEntry")!.get(old.name);
    const hostsOf = ({ bytes }: Resource) => readEntryHead(bytes).hosts;
    return entry === undefined || hostsOf(old).every((host) => !hostsOf(entry).includes(host)) ||
      (hasEndpoints(old, before) && !hasEndpoints(entry, after));
  }).map(({ name }) => name);
}

Deno.test("losses: equal a full comparison, for any order of any two snapshots", async () => {
  const property = fc.property(histories, fc.array(fc.nat(), { minLength: 9 }), (all, picks) => {
    all.forEach((after, index) => {
      const any = all[picks[index % picks.length]! % all.length]!;
      for (const before of [all[index - 1] ?? after, any]) {
        const lost = listLosses(before.collections, after.collections).get("ServiceEntry") ?? [];
        assertEquals(lost.toSorted(), lostServices(before, after));
      }
    });
  });
  await fc.assert(property, runs(400));
});

/** Service `N` selects the entry `N`. */
function fleet(count: number): Snapshot {
  const each = <T>(make: (labels: Record<string, string>) => T) =>
    Object.fromEntries(
      Array.from({ length: count }, (_, at) => [`a/${at}`, make({ all: "yes", app: `${at}` })]),
    );
  return snapshotOf({
    ServiceEntry: each((labels) => ({
      ...anEntry(["a.test"]),
      endpoints: [],
      workloadSelector: { labels },
    })),
    WorkloadEntry: each((labels) => ({ address: "10.0.0.1", labels })),
  });
}

function without({ collections }: Pick<Snapshot, "collections">, names: readonly string[]) {
  const workloads = collections.get("WorkloadEntry")!.patch([], names);
  return { collections: new Map([...collections, ["WorkloadEntry", workloads]]) };
}

Deno.test("losses: are right in two sequences that start from the same snapshot", () => {
  const start = fleet(200);
  const many = Array.from({ length: 100 }, (_, at) => `a/${100 + at}`);
  const [one, other] = [without(start, many), without(start, ["a/0"])];
  for (
    const [before, after, lost] of [
      [start, one, many],
      [start, other, ["a/0"]],
      [one, without(one, ["a/1"]), ["a/1"]],
      [other, without(other, ["a/150"]), ["a/150"]],
    ] as const
  ) assertEquals(listLosses(before.collections, after.collections).get("ServiceEntry"), lost);
});

Deno.test("losses: a removed WorkloadEntry reads only itself and its service", () => {
  const read = new Set<string>();
  const watched = ({ name, version, bytes }: Resource): Resource => ({
    name,
    version,
    get bytes() {
      read.add(name);
      return bytes;
    },
  });
  const collections = new Map(
    Array.from(
      fleet(200).collections,
      ([kind, all]) => [kind, Collection.of(all.anyType, Array.from(all, watched))],
    ),
  );
  const after = without({ collections }, ["a/7"]).collections;
  listLosses(new Map(), collections);
  read.clear();
  assertEquals(listLosses(collections, after).get("ServiceEntry"), ["a/7"]);
  assertEquals([...read], ["a/7"]);
});
