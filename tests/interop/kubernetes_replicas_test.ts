// timing: heavy
/**
 * Injects faults into receiver replicas and their edges during constant edits, and checks every
 * change that reaches a real Kubernetes API. See docs/contributing/chaos.md.
 */
import { assert, assertEquals } from "@std/assert";
import type { Status } from "../../lib/app/admin/status_schema.ts";
import { SEED } from "../seed.ts";
import { interopTest } from "./lib/binaries.ts";
import { ownerOf, SHARED } from "./lib/edit_history.ts";
import { Kube, KUBE_PEERS } from "./lib/kube.ts";
import type { KubeEvent } from "./lib/kube_recorder.ts";
import { SERVICE_ENTRIES, WORKLOAD_ENTRIES } from "./lib/kube_resources.ts";
import { randomFrom } from "./lib/random_services.ts";
import { FaultInjector, faultSchedule, type Injected } from "./lib/replica_faults.ts";
import { finishAll, holderOf, PATIENCE, ReplicaFleet } from "./lib/replica_fleet.ts";
import { pause, until } from "./lib/wait.ts";
import { scaled, variantsOf } from "../scale.ts";

const SIZE = { replicas: 3, edges: 10 };

/** The time between two edits in the fleet, in milliseconds. */
const EDIT_INTERVAL = scaled(100, 200);

/** Edits the edges in turn until `task` has ended. */
async function editDuring(fleet: ReplicaFleet, task: Promise<void>): Promise<void> {
  let isOver = false;
  const edit = async () => {
    for (let turn = 0; !isOver; turn++) {
      await fleet.edit(fleet.edges[turn % fleet.edges.length]!);
      await pause(EDIT_INTERVAL);
    }
  };
  await finishAll([task.finally(() => isOver = true), edit()]);
}

/** Waits until the cluster equals the edges' files, and every edge reports its sink as current. */
async function converge({ kube, edges, mode }: ReplicaFleet): Promise<void> {
  const expected = edges.flatMap(({ history: { owner, services } }) =>
    services.map(({ hosts, endpoints }) => `${hosts} ${owner} ${endpoints[0].locality}`)
  );
  await until("the cluster equals the edges' files", async () => {
    const workloads = await kube.list(WORKLOAD_ENTRIES);
    const byLabel = Map.groupBy(workloads, ({ spec }) => spec.labels["pinnace-entry"]);
    const actual = (await kube.list(SERVICE_ENTRIES)).flatMap((entry) => {
      const { hosts, endpoints = [], workloadSelector } = entry.spec;
      const selected = byLabel.get(workloadSelector?.labels["pinnace-entry"]) ??
        [{ ...entry, spec: endpoints[0] }];
      return selected.map((one) => `${hosts} ${ownerOf(one)} ${one.spec?.locality}`);
    });
    assertEquals(actual.sort(), expected.sort());
    assertEquals(workloads.length, mode.merge ? expected.length : 0);
    return true;
  }, PATIENCE);
  for (const { name, pinnace } of edges) {
    await pinnace.process.expect(`the sink of ${name} is current`, async () => {
      const { behind, links } = (await pinnace.status() as Status).sinks[0]!;
      assertEquals([behind, links.map(({ state }) => state)], [undefined, ["up"]]);
      return true;
    }, PATIENCE);
  }
}

async function assertNoViolations({ entries, workloads, edges }: ReplicaFleet): Promise<void> {
  for (const events of [await entries.sync(), await workloads.sync()]) {
    assertEquals(edges.flatMap(({ history }) => history.violations(events)), []);
  }
  const shared = entries.events.filter(({ object }) => object.metadata.name === SHARED);
  assertEquals(shared.filter(({ type }) => type === "DELETED"), []);
  assert(new Set(shared.map(({ object }) => ownerOf(object))).size <= 1);
}

/** Counts how often a Lease passed from one replica to another. */
function countMoves(leases: readonly KubeEvent[]): number {
  const held = leases.map(({ object }) => object).filter(holderOf).filter(ownerOf);
  return [...Map.groupBy(held, ownerOf).values()].flatMap((states) =>
    states.slice(1).filter((state, at) => holderOf(state) !== holderOf(states[at]!))
  ).length;
}

/** Checks that the faults met live traffic. The bounds are far below the figures of a usual run. */
function checkCoverage(t: Deno.TestContext, fleet: ReplicaFleet, faults: readonly Injected[]) {
  const [from, to] = [faults[0]!.from, faults.at(-1)!.to];
  const landed = fleet.entries.events.filter(({ at }) => at > from && at < to);
  const count = (type: KubeEvent["type"]) => landed.filter((event) => event.type === type).length;
  const [updates, creates, deletes] = [count("MODIFIED"), count("ADDED"), count("DELETED")];
  const moves = countMoves(fleet.leases.events);
  const summary = `seed ${SEED}: the faults met ${updates} updates, ${creates} creates and ` +
    `${deletes} deletes, and Leases moved ${moves} times`;
  return t.step(summary, () => {
    assertEquals(faults.length, 34);
    assertEquals(faults.filter(({ role, leases }) => role === "replicas" && !leases.length), []);
    assert(updates >= 100 && creates >= 10 && deletes >= 10, "too few edits reached the cluster");
    assert(moves >= 10, "too few Leases moved");
  });
}

function timeline(faults: readonly Injected[]): string {
  const second = (time: number) => ((time - faults[0]!.from) / 1000).toFixed(1);
  return faults.map(({ from, to, kind, target, leases }) =>
    `${second(from)}-${second(to)} s: ${kind} of ${target}` +
    (leases.length > 0 ? `, which held ${leases.join(", ")}` : "")
  ).join("\n");
}

async function injectFaults(t, mode) {
  const random = randomFrom(SEED);
  await using kube = await Kube.start({ crds: ["ServiceEntry", "WorkloadEntry"] });
  await using fleet = await ReplicaFleet.start(kube, SIZE, random, mode);
  const injector = new FaultInjector(fleet);
  const faults = () => injector.injected.toSorted((a, b) => a.from - b.from);
  await converge(fleet);
  try {
    await editDuring(fleet, injector.run(faultSchedule(random)));
    await assertNoViolations(fleet);
    await converge(fleet);
    await assertNoViolations(fleet);
    for (const { pinnace: { process } } of fleet.replicas) {
      assertEquals(process.ended, undefined, process.describe());
    }
    await checkCoverage(t, fleet, faults());
  } catch (cause) {
    throw new Error(`seed ${SEED}, with these faults:\n${timeline(faults())}`, { cause });
  }
}

const MODES = [{ merge: "endpoints" }, {}, { merge: "endpoints", liveness: "replica" }];

for (const mode of variantsOf("faults", MODES)) {
  interopTest(
    `replicas ${JSON.stringify(mode)}: faults cause no unintended delete or older content`,
    KUBE_PEERS,
    (t) => injectFaults(t, mode),
  );
}
