/**
 * Measures replicas that write to Kubernetes, with a tenth of the fleet and with all of it.
 * `FLEET_EDGES` sets another size, for a trial with `--runs 1`.
 */
import { KUBERNETES } from "../tests/interop/lib/build.ts";
import { type Figures, median } from "./figures.ts";
import type { BenchContext } from "./pinnace_server.ts";
import { pause, usageOf } from "./programs.ts";
import { SERVICES_PER_EDGE } from "./simulated_edge.ts";
import { SimulatedFleet, USER } from "./simulated_fleet.ts";
import { releasedProgram } from "./released.ts";

const EDGES = Number(Deno.env.get("FLEET_EDGES") ?? 1000);
const FEW_EDGES = 10;

/** The first half warms the processes up, and is not counted. */
const EDITS = 60;

/** Milliseconds. One heartbeat of an edge, and a multiple of both renewal intervals. */
const IDLE = 30_000;

export async function measureFleet(context: BenchContext): Promise<Figures> {
  const released = await releasedProgram(KUBERNETES);
  await using fleet = await SimulatedFleet.start(context);
  await using few = await SimulatedFleet.start(context);
  await few.growTo(FEW_EDGES);

  await fleet.growTo(EDGES / 10);
  const tenthEdits = await timeEdits(fleet, few, 0);
  const tenth = await measureIdle(fleet, IDLE);
  await fleet.growTo(EDGES);
  const edits = await timeEdits(fleet, few, EDITS);
  await few[Symbol.asyncDispose]();
  const whole = await measureIdle(fleet, IDLE);
  const failover = await measureFailover(fleet);
  await fleet.downgrade({ ...context, program: released });
  const before = await measureIdle(fleet, IDLE / 3);
  return {
    idleWritesTenth: tenth.writes,
    idleWrites: whole.writes,
    idleWritesReleased: before.writes,
    idleShare: 100 * whole.writes / before.writes,
    coreTenth: tenth.core,
    core: whole.core,
    memoryTenth: tenth.memory,
    memory: whole.memory,
    peak: whole.peak,
    edit: edits.time,
    editGrowthTenth: tenthEdits.growth,
    editGrowth: edits.growth,
    ...failover,
  };
}

/** Edits both fleets in turn, so that other load affects them equally. */
async function timeEdits(fleet: SimulatedFleet, few: SimulatedFleet, earlier: number) {
  const times = new Map<SimulatedFleet, number[]>([[fleet, []], [few, []]]);
  for (let edit = 1; edit <= EDITS; edit++) {
    for (const [one, samples] of times) {
      const edge = one.edges[edit % FEW_EDGES]!;
      edge.publish(earlier + edit);
      const from = performance.now();
      await one.synced(edge, 1);
      if (edit > EDITS / 2) samples.push(performance.now() - from);
      await pause(50);
    }
  }
  const time = median(times.get(fleet)!);
  return { time, growth: time / median(times.get(few)!) };
}

/** Returns the writes a second of all replicas, and the usage of the one that needs the most. */
async function measureIdle(fleet: SimulatedFleet, duration: number) {
  const from = performance.now();
  const { length: writes } = await fleet.kube.writes(USER);
  const before = usagesOf(fleet);
  await pause(from + duration - performance.now());
  const elapsed = performance.now() - from;
  const after = usagesOf(fleet);
  return {
    writes: ((await fleet.kube.writes(USER)).length - writes) * 1000 / elapsed,
    core: Math.max(...after.map(({ cpu }, at) => 100 * (cpu - before[at]!.cpu) / elapsed)),
    memory: Math.max(...after.map(({ memory }) => memory)),
    peak: Math.max(...after.map(({ peak }) => peak)),
  };
}

async function measureFailover(fleet: SimulatedFleet): Promise<Figures> {
  const objectWrites = async () =>
    (await fleet.kube.writes(USER)).filter(({ resource }) => resource !== "leases").length;
  const before = await objectWrites();
  if (before < EDGES * SERVICES_PER_EDGE) throw new Error(`only ${before} objects were written`);
  const from = performance.now();
  await fleet.killReplica();
  await fleet.current();
  return {
    failover: performance.now() - from,
    failoverWrites: await objectWrites() - before,
    failoverPeak: Math.max(...usagesOf(fleet).map(({ peak }) => peak)),
  };
}

function usagesOf({ replicas }: SimulatedFleet): ReturnType<typeof usageOf>[] {
  return replicas.map(({ server }) => usageOf(server.process));
}
