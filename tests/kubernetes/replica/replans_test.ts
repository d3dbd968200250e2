/** A replica plans again only the sites that have read a changed object, and misses none. */
import { assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { runToCompletion } from "../../../lib/base/util/run_to_completion.ts";
import { sitePlanner as plannerOfSites } from "../../../lib/kubernetes/replica/sharing/site_plan.ts";
import { Cluster } from "../../../lib/kubernetes/sink/live/cluster.ts";
import { manifestOf, summarizeLive } from "../../../lib/kubernetes/sink/live/objects.ts";
import { Planner } from "../../../lib/kubernetes/sink/plan/planner.ts";
import { Reconciler } from "../../../lib/kubernetes/sink/reconciler.ts";
import { Retries } from "../../../lib/kubernetes/sink/write/retries.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { runs } from "../../scale.ts";
import { SETTINGS } from "../../core/snapshot/snapshots.ts";
import { anEntry, snapshotOf, SUBSETS } from "../../core/view/istio_objects.ts";

const SHARED = "pos.example.org";
const GRANTS = {
  namespaces: ["shop"],
  confined: true,
  hosts: [SHARED],
  addresses: ["10.8.0.0/16"],
};

function hostOf(name) {
  return `${name}.shop.svc.cluster.local`;
}

/** A cluster whose index is complete, and which sends no request. */
class IndexedCluster extends Cluster {
  #version = 0;

  constructor() {
    super({ access: { namespace: "pinnace" } }, undefined, new FakeClock(), AbortSignal.any([]));
  }

  override isWatched() {
    return true;
  }

  put(kind, fullName, { metadata = {}, spec }) {
    const [namespace, name] = fullName.split("/");
    const resourceVersion = `${++this.#version}`;
    const uid = this.objects.get(kind, fullName)?.uid ?? resourceVersion.padStart(6, "0");
    const managedFields = [{
      manager: metadata.labels ? "pinnace" : "kubectl",
      operation: "Apply",
    }];
    const all = { ...metadata, namespace, name, uid, resourceVersion, managedFields };
    this.objects.written(summarizeLive(kind, { metadata: all, spec }));
  }

  remove(kind, name) {
    const live = this.objects.get(kind, name);
    if (live !== undefined) this.objects.deleted(live);
  }
}

class Site {
  readonly options;
  readonly #planner;

  constructor(readonly cluster, readonly owner, public objects, merges = true) {
    const sitePlanner = () => merges ? plannerOfSites(() => undefined) : undefined;
    this.options = { cluster, owner, sitePlanner, settings: () => SETTINGS, mayWrite: () => true };
    this.#planner = new Planner(this.options, { retries: new Retries(), storedAs: new WeakMap() });
  }

  get state() {
    return { collections: snapshotOf(this.objects).collections };
  }

  plan() {
    return runToCompletion(this.#planner.plan(this.state, () => GRANTS));
  }

  /** Carries out the writes and deletions of a few plans. */
  write() {
    for (let round = 0; round < 4; round++) {
      const { plan, workloads } = this.plan();
      for (const { kind, name, resource } of [...workloads.steps, ...plan.writes]) {
        if (resource === undefined) this.cluster.remove(kind, name);
        else this.cluster.put(kind, name, manifestOf(resource, this.owner));
      }
    }
  }
}

function shop(n, network = `10.1.${n}`) {
  const own = { ...anEntry([hostOf(`s${n}`)], undefined, network), addresses: [`10.8.0.${n}`] };
  return {
    ServiceEntry: { [`shop/s${n}`]: own, "shop/pos": anEntry([SHARED], undefined, network) },
    DestinationRule: { [`shop/s${n}`]: { host: hostOf(`s${n}`) }, "shop/pos": { host: SHARED } },
  };
}

Deno.test("replans: a Service or another site's edit wakes only the sites that it concerns", async () => {
  using cluster = new IndexedCluster();
  const sites = [1, 2, 3, 4, 5, 6].map((n) => new Site(cluster, `s${n}`, shop(n)));
  for (const site of sites) site.write();
  const planned = new Set();
  const stop = new AbortController();
  const running = sites.map(({ options, owner, state }) => {
    const reconciler = new Reconciler({
      ...options,
      namespaces: { add: () => {} },
      grantsIn: () => () => GRANTS,
      review: () => ({ removable: [], problems: [] }),
      onOutcome: () => planned.add(owner),
      // A site that must write has been planned, and this cluster takes no requests.
      fence: () => {
        planned.add(owner);
        throw new Error("stopped before a write");
      },
    });
    reconciler.set(state);
    return reconciler.run(stop.signal).catch(() => {});
  });
  const plannedBy = async (change) => {
    planned.clear();
    change();
    await settle();
    return [...planned].sort();
  };
  const service = (name, spec) => () => cluster.put("Service", name, { spec });
  assertEquals((await plannedBy(() => {})).length, sites.length);
  const unrelated = { clusterIPs: ["10.96.0.1"], selector: { app: "web" } };
  assertEquals(await plannedBy(service("bank/web", unrelated)), []);
  assertEquals(await plannedBy(service("shop/web", unrelated)), []);
  const subsets = { spec: { host: "web.example.org", subsets: SUBSETS } };
  assertEquals(await plannedBy(() => cluster.put("DestinationRule", "shop/web", subsets)), []);
  assertEquals(await plannedBy(() => new Site(cluster, "s7", shop(7)).write()), []);
  assertEquals(await plannedBy(() => new Site(cluster, "s7", shop(7, "10.2.7")).write()), []);
  assertEquals(await plannedBy(service("bank/pay", { clusterIPs: ["10.8.0.2"] })), ["s2"]);
  assertEquals(await plannedBy(service("shop/s3", {})), ["s3"]);
  stop.abort();
  await Promise.all(running);
  assertEquals(cluster.readers.of([SHARED]).size, 0, "a site that has stopped reads nothing");
});

const name = fc.constantFrom("shop/x", "shop/y", "shop/z");
const host = fc.constantFrom(hostOf("x"), hostOf("y"), SHARED, SHARED, "*.example.org");
const entry = fc.tuple(
  host,
  fc.constantFrom(80, 80, 81),
  fc.constantFrom("10.0.1", "10.0.2"),
  fc.constantFrom([], [], ["10.8.0.1"], ["10.8.0.0/24"]),
).map(([host, port, network, addresses]) => (
  { ...anEntry([host], { [port]: "HTTP" }, network), addresses }
));
const rule = fc.record({ host, subsets: fc.constantFrom([], SUBSETS) });
const objects = fc.record({
  ServiceEntry: fc.dictionary(name, entry, { maxKeys: 2 }),
  DestinationRule: fc.dictionary(name, rule, { maxKeys: 2 }),
});
const service = fc.record({
  clusterIPs: fc.constantFrom(["10.96.0.1"], ["10.8.0.1"], ["10.8.0.9"]),
  selector: fc.constantFrom({ app: "web" }, { version: "v1" }),
});
const foreign = fc.oneof(
  fc.tuple(fc.constant("Service"), name, fc.option(service)),
  fc.tuple(fc.constant("ServiceEntry"), name, fc.option(entry)),
  fc.tuple(fc.constant("DestinationRule"), name, fc.option(rule)),
);
const event = fc.oneof(
  fc.record({ foreign }),
  fc.record({ at: fc.nat(2), objects }),
  fc.record({ at: fc.nat(2) }),
);

function describe({ plan, workloads, tolerated }) {
  const names = (items) => items.map(({ kind, name }) => `${kind} ${name}`).sort();
  return {
    writes: plan.writes.map(({ name, resource }) => `${name} ${resource.version}`),
    refused: plan.refused.map(({ name, cause }) => `${name} ${cause?.reason}`).sort(),
    problems: [...plan.problems, ...workloads.problems].map(({ rule, subject }) =>
      `${rule} ${subject}`
    ).sort(),
    removed: names([...plan.orphans, ...plan.displaced]),
    steps: names(workloads.steps),
    tolerated: names(tolerated),
  };
}

Deno.test("replans: a site that is not woken would make the same plan", async () => {
  await fc.assert(
    fc.property(fc.boolean(), fc.array(event, { minLength: 10 }), (merges, events) => {
      using cluster = new IndexedCluster();
      const sites = ["a", "b", "c"].map((owner) => new Site(cluster, owner, {}, merges));
      for (const { foreign, at, objects } of events) {
        if (objects) sites[at].objects = objects;
        const before = new Map(sites.map((site) => [site, site.plan()]));
        // Which objects a plan has read is tested here, and not which of them it chooses to ignore.
        const listeners = sites.map((site) => () => before.delete(site));
        sites.forEach((site, n) => cluster.readers.set(listeners[n], before.get(site).reads));
        const [kind, name, spec] = foreign ?? [];
        if (foreign === undefined) sites[at].write();
        else if (spec === null) cluster.remove(kind, name);
        else cluster.put(kind, name, { spec });
        for (const [site, plan] of before) assertEquals(describe(site.plan()), describe(plan));
        for (const listener of listeners) cluster.readers.delete(listener);
      }
    }),
    runs(60),
  );
});
