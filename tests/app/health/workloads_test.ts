import { assertEquals, assertStringIncludes } from "@std/assert";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { workloadsOf } from "../../../lib/core/rollout/overlay.ts";
import { listLosses } from "../../../lib/core/safety/loss.ts";
import { labelsOfWorkload } from "../../../lib/core/snapshot/selection_indexes.ts";
import { SnapshotViews } from "../../../lib/core/view/select.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { workloadEntryCodec } from "../../../lib/base/wire/messages.ts";
import { checked, HealthSite, plain } from "./site.ts";

const labels = { app: "a" };
const SELECTOR = { workloadSelector: labels };
const SERVICE = checked("a", [], SELECTOR);

function workload(n: number): Resource {
  const metadata = { namespace: "default", name: String(n), labels, annotations: {} };
  return encodeResource(metadata, workloadEntryCodec.pack({ address: `127.0.0.${n}`, labels }));
}

async function start(): Promise<HealthSite> {
  const site = await HealthSite.start();
  site.workloads = [1, 2, 3].map(workload);
  await site.publish([SERVICE]);
  return site;
}

/** Selects by labels alone, as ambient mode does. */
function selected(site: HealthSite): number[] {
  return [...workloadsOf(site.overlay.of(1)!.snapshot)]
    .filter((one) => labelsOfWorkload(one)["app"] === "a")
    .map(({ name }) => Number(name.split("/")[1]));
}

Deno.test("workloads: an unhealthy one is withdrawn, also after a restart, until it recovers", async () => {
  await using site = await start();
  await site.fail(2);
  assertEquals(selected(site), [1, 3]);
  assertEquals(site.checks.report.summary()!.withdrawn, 1);
  await site.restart();
  assertEquals(selected(site), [1, 3]);
  await site.fail();
  assertEquals(selected(site), [1, 2, 3]);
});

Deno.test("workloads: a withdrawal is no loss for a guard, even behind a label filter", async () => {
  await using site = await start();
  await site.fail(1, 2);
  const { snapshot } = site.overlay.of(1)!;
  assertEquals(listLosses(site.newest.collections, snapshot.collections).size, 0);
  assertEquals(workloadsOf(new SnapshotViews().of({ namespaces: [], labels }, snapshot)).size, 3);
});

Deno.test("workloads: the last to fail stay in service", async () => {
  await using site = await start();
  await site.fail(1);
  await site.fail(1, 2, 3);
  assertEquals(selected(site), [2, 3]);
  assertEquals(site.checks.alerts().map(({ kind }) => kind), ["failingOpen"]);
});

Deno.test("workloads: checks follow the local entries, and never reach a remote one", async () => {
  await using site = await start();
  site.workloads = [1, 4, 5].map(workload);
  site.remoteWorkloads = ["default/5"];
  await site.publish([SERVICE]);
  await site.fail(4, 5);
  assertEquals(selected(site), [1, 5]);
  assertEquals(site.checks.report.endpoints().map(({ address }) => address), [
    "127.0.0.1",
    "127.0.0.4",
  ]);
  site.workloads = [];
  await site.publish([SERVICE]);
  assertEquals(site.checks.report.endpoints(), []);
});

Deno.test("workloads: a shared one stays until every service withdraws it", async () => {
  await using site = await start();
  await site.fail(2);
  await site.publish([SERVICE, plain("b", [], SELECTOR)]);
  assertEquals(selected(site), [1, 2, 3]);
  assertStringIncludes(site.checks.alerts()[0]!.message, "default/b still uses it");
  await site.publish([SERVICE, checked("b", [], SELECTOR)]);
  assertEquals(selected(site), [1, 3]);
  assertEquals(site.checks.alerts(), []);
});

Deno.test("workloads: a new one waits for its check, unless another service uses it", async () => {
  await using site = await start();
  site.dead.add(5);
  site.workloads = [1, 2, 3, 4, 5].map(workload);
  await site.publish([SERVICE]);
  assertEquals(selected(site), [1, 2, 3]);
  await site.clock.advance(200);
  assertEquals(selected(site), [1, 2, 3, 4]);
  await site.publish([SERVICE, plain("b", [], SELECTOR)]);
  assertEquals(selected(site), [1, 2, 3, 4, 5]);
  assertEquals([site.checks.alerts(), site.checks.report.waiting()], [[], []]);
});
