import { assert, assertEquals } from "@std/assert";
import { runToCompletion } from "../../../lib/base/util/run_to_completion.ts";
import { differingKeys } from "../../../lib/base/util/sorted_map.ts";
import { CatalogueBuilder } from "../../../lib/core/view/catalogue.ts";
import { hasLabels } from "../../../lib/core/view/client_workload.ts";
import { SidecarScopes } from "../../../lib/core/view/rules/sidecar_scopes.ts";
import { NO_ADDRESSES } from "../../../lib/core/view/translator.ts";
import type { XdsView } from "../../../lib/core/view/view_builder.ts";
import { VIEW_BUILDERS } from "../../../lib/core/view/view_builders.ts";
import { mcpResourceCodec, workloadEntryCodec } from "../../../lib/base/wire/messages.ts";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import { anEntry, type Objects, scopeOf, snapshotOf, SUBSETS, to } from "./istio_objects.ts";
import { clients, histories } from "./random_objects.ts";

Deno.test("incremental: an updated catalogue equals a rebuilt one", async () => {
  const property = fc.property(histories, fc.option(clients, { freq: 2 }), (history, client) => {
    const scope = scopeOf(history.at(-1)!, client ?? undefined);
    const catalogues = new CatalogueBuilder(scope);
    for (const snapshot of history) {
      const fresh = new CatalogueBuilder(scope).build(snapshot);
      assertEquals([...catalogues.build(snapshot).services], [...fresh.services]);
    }
  });
  await fc.assert(property, runs(400));
});

Deno.test("incremental: updated Envoy, gRPC and Dubbo views equal rebuilt ones", async () => {
  const summary = ({ collections, findings }: XdsView) => [
    Array.from(collections.values(), ({ version }) => version),
    findings.map((one) => JSON.stringify(one)).sort(),
  ];
  const property = fc.property(histories, (history) => {
    for (const create of Object.values(VIEW_BUILDERS)) {
      const [catalogues, builder] = [new CatalogueBuilder(), create()];
      const views = history.map((one) => builder.build(catalogues.build(one), NO_ADDRESSES));
      const fresh = create().build(new CatalogueBuilder().build(history.at(-1)!), NO_ADDRESSES);
      assertEquals(summary(views.at(-1)!), summary(fresh));
    }
  });
  await fc.assert(property, runs(100));
});

Deno.test("incremental: a selector has the entries of its namespace with all its labels", async () => {
  const property = fc.property(histories, (history) => {
    const catalogues = new CatalogueBuilder();
    for (const snapshot of history) {
      const entries = Array.from(snapshot.collections.get("WorkloadEntry")!, ({ name, bytes }) => (
        { name, ...workloadEntryCodec.decode(mcpResourceCodec.decode(bytes).body!.value) }
      ));
      for (const { service } of catalogues.build(snapshot).services.values()) {
        const { namespace, workloadSelector: wanted, endpoints } = service;
        if (wanted === undefined) continue;
        const selected = Object.keys(wanted).length === 0
          ? []
          : entries.filter((one) => one.name.startsWith(`${namespace}/`) && hasLabels(one, wanted));
        assertEquals(endpoints.map((one) => one.address), selected.map((one) => one.address));
      }
    }
  });
  await fc.assert(property, runs(200));
});

Deno.test("incremental: updated scopes equal rebuilt ones", async () => {
  const someClients = fc.array(clients, { minLength: 6, maxLength: 6 });
  const property = fc.property(histories, someClients, fc.nat(2), (history, clients, skipped) => {
    const scopes = new SidecarScopes();
    history.forEach((snapshot, index) => {
      scopes.update(snapshot);
      if (index % (skipped + 1) > 0) return;
      for (const client of clients) {
        assertEquals(scopes.scopeOf(client)?.key, scopeOf(snapshot, client)?.key);
      }
    });
  });
  await fc.assert(property, runs(200));
});

const SERVICES = 150;

const labelsOf = (service: number) => ({ all: "yes", app: `a${service}` });
const selecting = (service: number, labels = labelsOf(service)) => ({
  ...anEntry([`s${service}.n${service}.test`]),
  endpoints: [],
  workloadSelector: { labels },
});
const each = <T>(count: number, make: (index: number) => T) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`a/${index}`, make(index)]));

/** Every service has two entries, and routes to the first service. */
const FLEET: Objects = {
  ServiceEntry: each(SERVICES, (index) => selecting(index)),
  WorkloadEntry: each(2 * SERVICES, (index) => (
    { address: `10.0.${index & 1}.${index >> 1}`, labels: labelsOf(index >> 1) }
  )),
  VirtualService: each(SERVICES, (index) => (
    { hosts: [`s${index}.n${index}.test`], http: [{ route: to("s0.n0.test") }] }
  )),
};

function edited(kind: keyof Objects, name: string, spec?: unknown): Objects {
  const { [name]: _, ...rest } = FLEET[kind] ?? {};
  return { ...FLEET, [kind]: spec === undefined ? rest : { ...rest, [name]: spec } };
}

Deno.test("incremental: a change rebuilds only the services that it affects", () => {
  const workload = (service: number) => ({ address: "10.9.0.1", labels: labelsOf(service) });
  const routes = { hosts: ["other.test"], http: [{ route: to("s1.n1.test") }] };
  const cases: [Objects, string[]][] = [
    [edited("WorkloadEntry", "a/0", workload(0)), ["a/0"]],
    [edited("WorkloadEntry", "a/2", workload(7)), ["a/1", "a/7"]],
    [edited("WorkloadEntry", "a/new", workload(7)), ["a/7"]],
    [edited("WorkloadEntry", "b/new", workload(7)), []],
    [edited("WorkloadEntry", "a/6"), ["a/3"]],
    [edited("ServiceEntry", "a/4", selecting(4, labelsOf(5))), ["a/4"]],
    [edited("DestinationRule", "a/new", { host: "*.n8.test", subsets: SUBSETS }), ["a/8"]],
    [edited("VirtualService", "a/new", routes), ["VirtualService a/new"]],
  ];
  const base = snapshotOf(FLEET);
  const catalogues = new CatalogueBuilder();
  for (const [objects, expected] of cases) {
    const [before, after] = [base, snapshotOf(objects, base)].map((one) => catalogues.build(one));
    assertEquals(differingKeys(before!.services, after!.services).sort(), expected);
  }
});

Deno.test("incremental: a build that is abandoned at any step loses no change", () => {
  const base = snapshotOf(FLEET);
  const moved = each(2 * SERVICES, (index) => ({ address: "10.9.0.1", labels: labelsOf(index) }));
  const abandoned = snapshotOf({ ...FLEET, WorkloadEntry: moved }, base);
  const last = snapshotOf(edited("WorkloadEntry", "a/6"), base);
  const expected = [...new CatalogueBuilder().build(last).services];
  const catalogues = new CatalogueBuilder();
  for (let steps = 1; steps <= 7; steps += 3) {
    catalogues.build(base);
    const building = catalogues.buildSteps(abandoned);
    for (let step = 0; step < steps; step++) assertEquals(building.next().done, false);
    assertEquals([...catalogues.build(last).services], expected);
  }
});

Deno.test("incremental: first builds that run in turns give one catalogue", () => {
  const base = snapshotOf(FLEET);
  const catalogues = new CatalogueBuilder();
  const builds = [catalogues.buildSteps(base), catalogues.buildSteps(base)];
  for (const build of builds) assertEquals(build.next().done, false);
  const [second, first] = builds.reverse().map((build) => runToCompletion(build));
  assert(first === second);
  const next = catalogues.build(snapshotOf(edited("WorkloadEntry", "a/6"), base));
  assertEquals(differingKeys(first!.services, next.services), ["a/3"]);
});
