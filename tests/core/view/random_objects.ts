/** Generates histories of Istio objects that share few hosts and labels, so that they interact. */
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import type { ClientWorkload } from "../../../lib/core/view/client_workload.ts";
import fc from "../../fast_check.ts";
import { anEntry, type Objects, snapshotOf, SUBSETS, to } from "./istio_objects.ts";

const NAMESPACES = ["a", "b", "c"];
const EXACT_HOSTS = [
  ...["x.one.test", "y.one.test", "x-api.two.test"],
  ...["x.a.svc.cluster.local", "x.b.svc.cluster.local", "p.b.svc.cluster.local"],
];
const HOSTS = [...EXACT_HOSTS, "*.one.test", "*.test", "*-api.two.test"];

const some = <T>(values: readonly T[], maxLength: number) =>
  fc.shuffledSubarray([...values], { minLength: 1, maxLength });
const mostly = <T>(usual: T, other: fc.Arbitrary<T>) =>
  fc.oneof({ weight: 2, arbitrary: fc.constant(usual) }, other);

const labels = fc.dictionary(fc.constantFrom("app", "tier", "env"), fc.constantFrom("1", "2"), {
  noNullPrototype: true,
});
const selector = labels.map((all) => Object.fromEntries(Object.entries(all).slice(0, 2)));
const exportTo = mostly<string[]>([], some([".", "~", ...NAMESPACES], 2));

const SPECS: Readonly<Record<keyof Objects, fc.Arbitrary<unknown>>> = {
  ServiceEntry: fc.tuple(
    some(HOSTS, 2),
    fc.constantFrom<Record<number, string>>({ 80: "HTTP" }, { 81: "GRPC" }, { 20880: "TCP" }),
    fc.constantFrom("10.0.0", "10.0.1"),
    exportTo,
    fc.option(selector, { freq: 3 }),
  ).map(([hosts, ports, network, exportTo, labels]) => ({
    ...anEntry(hosts, ports, network),
    exportTo,
    ...(labels && { endpoints: [], workloadSelector: { labels } }),
  })),
  WorkloadEntry: fc.record({ address: fc.nat(9).map((last) => `10.1.0.${last}`), labels }),
  VirtualService: fc.tuple(
    some(HOSTS, 3),
    fc.constantFrom(...EXACT_HOSTS).map((host) => to(host)),
    mostly<object[]>(
      [],
      fc.tuple(fc.record({ sourceLabels: selector, sourceNamespace: fc.constantFrom("", "c") })),
    ),
    exportTo,
  ).map(([hosts, route, match, exportTo]) => ({ hosts, exportTo, http: [{ match, route }] })),
  DestinationRule: fc.record({
    host: fc.constantFrom(...HOSTS),
    subsets: some(SUBSETS, 2),
    exportTo,
    workloadSelector: mostly({}, fc.record({ matchLabels: selector })),
  }),
  Sidecar: fc.record({
    egress: fc.tuple(fc.record({ hosts: some(["./*", "a/*", "*/*.one.test", "b/*"], 2) })),
    workloadSelector: fc.record({ labels: mostly({}, selector) }),
  }),
};

const edits = fc.oneof(
  ...Object.entries(SPECS).map(([kind, spec]) => ({
    weight: kind.endsWith("Entry") ? 3 : kind === "VirtualService" ? 2 : 1,
    arbitrary: fc.tuple(
      fc.constant(kind as keyof Objects),
      fc.constantFrom("a/p", "a/q", "a/x", "b/p", "b/q", "istio-system/p"),
      fc.option(spec, { freq: 4 }),
    ),
  })),
);

/** Snapshots that each add, replace or remove one object, so that no change hides another. */
export const histories: fc.Arbitrary<Snapshot[]> = fc.array(edits, {
  minLength: 1,
  maxLength: 60,
  size: "max",
}).map((all) => {
  let objects: Objects = {};
  let snapshot: Snapshot | undefined;
  const snapshots = all.map(([kind, name, spec]) => {
    const { [name]: _, ...rest } = objects[kind] ?? {};
    objects = { ...objects, [kind]: spec === null ? rest : { ...rest, [name]: spec } };
    return snapshot = snapshotOf(objects, snapshot);
  });
  return Object.assign(snapshots, { [fc.toStringMethod]: () => JSON.stringify(all) });
});

export const clients: fc.Arbitrary<ClientWorkload> = fc.record(
  { namespace: fc.constantFrom(...NAMESPACES, "d"), labels },
  { requiredKeys: ["labels"], noNullPrototype: true },
);
