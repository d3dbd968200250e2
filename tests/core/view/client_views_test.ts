import { assert, assertEquals, assertNotEquals, assertStrictEquals } from "@std/assert";
import type { Addresses } from "../../../lib/base/model/service.ts";
import { runToCompletion } from "../../../lib/base/util/run_to_completion.ts";
import { XDS_TYPES } from "../../../lib/base/model/xds_type.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { emptySnapshot, makeSnapshot, type Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { Slices } from "../../../lib/base/util/slices.ts";
import { ClientViews, type ViewKind } from "../../../lib/core/view/client_views.ts";
import type { Select } from "../../../lib/core/view/select.ts";
import type { Catalogue } from "../../../lib/core/view/served_service.ts";
import type { ViewBuilder, XdsView } from "../../../lib/core/view/view_builder.ts";
import { resource, SETTINGS } from "../snapshot/snapshots.ts";

const ALL: Select = { namespaces: [], labels: {} };
const SHOP: Select = { namespaces: ["shop"], labels: {} };

/**
 * Builds views with one cluster whose content records the inputs. Each view looks up `dns.example`.
 */
class OneCluster implements ViewBuilder {
  /** The number of steps that the next build takes. */
  static steps = 0;
  #view: XdsView | undefined;
  #text = "";

  constructor(readonly kind: string) {}

  build(catalogue: Catalogue, addresses: Addresses): XdsView {
    return runToCompletion(this.buildSteps(catalogue, addresses));
  }

  *buildSteps({ context }: Catalogue, addresses: Addresses): Generator<void, XdsView> {
    for (let step = 0; step < OneCluster.steps; step++) yield;
    const text = `${this.kind} ${context.namespace} ${addresses.get("dns.example") ?? "?"}`;
    if (this.#view !== undefined && this.#text === text) return this.#view;
    this.#text = text;
    const collections = new Map(XDS_TYPES.map(({ name, typeUrl }) => [
      name,
      Collection.of(typeUrl, name === "Cluster" ? [resource("one", text)] : []),
    ]));
    const findings = [{ key: "s/a", rule: "view/odd", message: text }];
    return this.#view = { collections, lookUps: new Set(["dns.example"]), findings };
  }
}

/** Resolved addresses. `names` holds the hosts whose first lookup is pending. */
class FakeAddresses extends Map<string, readonly string[]> implements Addresses {
  readonly names = new Set<string>();
  pending(host: string): boolean {
    return this.names.has(host);
  }
}

function setUp() {
  const addresses = new FakeAddresses();
  const made: string[] = [];
  const ready: string[] = [];
  const deferred: (() => void)[] = [];
  let now = 0;
  const slices = new Slices({
    longest: 3,
    now: () => now++,
    defer: (next) => void deferred.push(next),
  });
  const builderFor = (kind: string) => () => new OneCluster(kind);
  const views = new ClientViews({
    builders: { envoy: builderFor("envoy"), grpc: builderFor("grpc"), dubbo: builderFor("dubbo") },
    addresses,
    onMade: (kind, { findings }) => made.push(`${kind}: ${findings[0]!.message}`),
    onReady: () => ready.push("ready"),
    slices,
  });
  const turn = () => deferred.splice(0).forEach((next) => next());
  /** Returns a view and asserts that it is available immediately. */
  const of = (kind: ViewKind, select: Select, snapshot: Snapshot) => {
    const { view, current } = views.of(kind, select, snapshot);
    assert(view !== undefined && current);
    return view;
  };
  return { views, of, addresses, made, ready, turn };
}

function clusterOf(view: Snapshot): string {
  return new TextDecoder().decode(view.collections.get("Cluster")!.get("one")!.bytes);
}

/** Returns a snapshot whose context differs from that of `emptySnapshot(SETTINGS)`. */
function inNamespace(namespace: string): Snapshot {
  const { collections, services } = emptySnapshot(SETTINGS);
  const settings = { ...SETTINGS, defaults: { ...SETTINGS.defaults, namespace } };
  return makeSnapshot({ collections, services, settings });
}

Deno.test("client views: adds xDS types to the snapshot, once per kind of client", () => {
  const { views, of, made } = setUp();
  const snapshot = emptySnapshot(SETTINGS);
  const view = of("envoy", ALL, snapshot);
  assertEquals(clusterOf(view), "envoy default ?");
  assertStrictEquals(
    view.collections.get("ServiceEntry"),
    snapshot.collections.get("ServiceEntry"),
  );
  assertStrictEquals(of("envoy", { ...ALL }, snapshot), view);
  assertEquals(made, ["envoy: envoy default ?"]);
  assertEquals(clusterOf(of("grpc", ALL, snapshot)), "grpc default ?");
  assertEquals(views.size, 2);
});

Deno.test("client views: builds a new view with a content-based id for a new snapshot", () => {
  const { of } = setUp();
  const first = of("envoy", ALL, emptySnapshot(SETTINGS));
  const second = of("envoy", ALL, inNamespace("shop"));
  assertEquals(clusterOf(second), "envoy shop ?");
  assertNotEquals(second.id, first.id);
  assertNotEquals(of("grpc", ALL, inNamespace("shop")).id, second.id);
  assertEquals(setUp().of("envoy", ALL, inNamespace("shop")).id, second.id);
});

Deno.test("client views: reuses xDS collections after an unrelated snapshot change", () => {
  const { of, made } = setUp();
  const first = emptySnapshot(SETTINGS);
  const second = makeSnapshot({ ...first, settings: { ...SETTINGS, include: [] } });
  const [a, b] = [of("envoy", ALL, first), of("envoy", ALL, second)];
  assert(a !== b && a.collections.get("Cluster") === b.collections.get("Cluster"));
  assertEquals(made.length, 1);
});

Deno.test("client views: rebuilds a view when resolved addresses change", () => {
  const { views, of, addresses } = setUp();
  const snapshot = emptySnapshot(SETTINGS);
  const before = of("dubbo", ALL, snapshot);
  assertEquals([...views.lookUps()], ["dns.example"]);
  addresses.set("dns.example", ["192.0.2.1"]);
  const after = of("dubbo", ALL, snapshot);
  assertEquals(
    [clusterOf(before), clusterOf(after)],
    ["dubbo default ?", "dubbo default 192.0.2.1"],
  );
});

Deno.test("client views: drops unused views and their findings", () => {
  const { views } = setUp();
  const snapshot = emptySnapshot(SETTINGS);
  const kinds: ViewKind[] = ["envoy", "grpc"];
  for (const kind of kinds) for (const select of [ALL, SHOP]) views.of(kind, select, snapshot);
  assertEquals(views.size, 4);
  views.retain([["envoy", ALL], ["grpc", SHOP]]);
  assertEquals(views.size, 2);
  assertEquals([...views.findings()].map(([kind, found]) => [kind, found.length]), [
    ["envoy", 1],
    ["grpc", 1],
  ]);
  views.retain([]);
  assertEquals([views.size, [...views.lookUps()]], [0, []]);
});

Deno.test("client views: builds a slow view in slices and serves the previous one meanwhile", () => {
  const { views, made, ready, turn } = setUp();
  OneCluster.steps = 7;
  const [first, second] = [emptySnapshot(SETTINGS), inNamespace("shop")];
  assertEquals(views.of("envoy", ALL, first), { current: false });
  turn();
  assertEquals([views.of("envoy", ALL, first), made, ready], [{ current: false }, [], []]);
  turn();
  turn();
  assertEquals([made, ready], [["envoy: envoy default ?"], ["ready"]]);
  OneCluster.steps = 0;
  const had = views.of("envoy", ALL, first);
  assertEquals([had.current, clusterOf(had.view!)], [true, "envoy default ?"]);
  OneCluster.steps = 7;
  const meanwhile = views.of("envoy", ALL, second);
  assertEquals([meanwhile.current, meanwhile.view], [false, had.view]);
});

Deno.test("client views: abandons builds of every kind for an outdated snapshot", () => {
  const { views, made, turn } = setUp();
  OneCluster.steps = 5;
  const [first, second] = [emptySnapshot(SETTINGS), inNamespace("shop")];
  views.of("envoy", ALL, first);
  views.of("grpc", ALL, first);
  views.of("envoy", ALL, second);
  for (let i = 0; i < 5; i++) turn();
  assertEquals(made, ["envoy: envoy shop ?"]);
  views.of("grpc", ALL, second);
  for (let i = 0; i < 5; i++) turn();
  assertEquals(made, ["envoy: envoy shop ?", "grpc: grpc shop ?"]);
  OneCluster.steps = 0;
});

Deno.test("client views: serves the previous view until DNS lookups finish", () => {
  const { views, of, addresses, made } = setUp();
  const [first, second] = [emptySnapshot(SETTINGS), inNamespace("shop")];
  addresses.names.add("dns.example");
  assertEquals(views.of("grpc", ALL, first), { current: false });
  assertEquals([...views.lookUps()], ["dns.example"], "the lookup is requested");
  assertEquals(views.of("grpc", ALL, first), { current: false });
  assertEquals(made, []);
  addresses.set("dns.example", ["192.0.2.1"]);
  addresses.names.clear();
  const had = of("grpc", ALL, first);
  assertEquals(clusterOf(had), "grpc default 192.0.2.1");

  addresses.names.add("dns.example");
  assertEquals(views.of("grpc", ALL, second), { view: had, current: false });
  assertEquals([...views.lookUps()], ["dns.example"]);
  addresses.names.clear(); // The lookup found nothing.
  assertEquals(clusterOf(of("grpc", ALL, second)), "grpc shop 192.0.2.1");
});
