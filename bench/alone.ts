/**
 * Workloads with no equivalent in other servers, and baselines that measure the runtime's share.
 *
 * @module
 */
import { Istiod } from "../tests/interop/lib/istiod.ts";
import { freePort } from "../tests/interop/lib/ports.ts";
import type { Process } from "../tests/interop/lib/process.ts";
import { type Figures, median } from "./figures.ts";
import { startLoad } from "./load.ts";
import { denoRun, Ours, type Stage } from "./ours.ts";
import { calm, heard, PATIENTLY, pause, usageOf } from "./programs.ts";
import { ackedAt, recorded } from "./rivals.ts";

const ONE = { services: 10_000, streams: 1, mode: "sotw" } as const;

/**
 * Measures the slowest health check, polled every 2 ms, while every service changes and is pushed.
 */
export async function reloading(stage: Stage): Promise<Figures> {
  await using ours = await Ours.start(stage, ONE);
  await using client = startLoad(ours.address, ONE);
  await heard(client, "round");
  const check = async () => {
    const from = performance.now();
    await (await fetch(`${ours.admin}/healthz`)).text();
    return performance.now() - from;
  };
  await check();
  await calm(ours.process);
  const { renamedAt } = ours.change(true);
  const pushed = heard(client, "round", 1);
  let held = 0;
  while (await Promise.race([pushed, pause(2)]) === undefined) held = Math.max(held, await check());
  return { held, file: (await pushed).at - renamedAt! };
}

/** Measures the time from process start to the ACK of the stored snapshot. */
export async function starting(stage: Stage): Promise<Figures> {
  await using ours = await Ours.start(stage, ONE);
  await calm(ours.process);
  await ours.process[Symbol.asyncDispose]();
  return await untilAnswered(stage, ours.address, () => ours.launch());
}

/** Measures the startup time of the baseline server, which reads one pre-encoded response. */
export async function floorStarting(stage: Stage): Promise<Figures> {
  const [address, response] = [`127.0.0.1:${freePort()}`, await recorded(stage, ONE)];
  return await untilAnswered(stage, address, () => denoRun([...stage.floor, address, response]));
}

async function untilAnswered(stage: Stage, address: string, launch: () => Process) {
  const empty = await emptyProgram(stage);
  await using client = startLoad(address, ONE);
  await heard(client, "ready");
  const from = Date.now();
  await using _server = launch();
  const start = (await heard(client, "round")).at - from;
  return { start, ours: start - empty.start };
}

/** Measures memory use a few seconds after startup. */
export async function idling(stage: Stage): Promise<Figures> {
  await using ours = await Ours.start(stage, { services: 1000 });
  const { memory: empty } = await emptyProgram(stage);
  await pause(3000);
  return { memory: usageOf(ours.process).memory, empty };
}

/** Measures the idle memory of the baseline server, with as many empty workers as Pinnace runs. */
export async function floorIdling(stage: Stage): Promise<Figures> {
  const response = await recorded(stage, { ...ONE, services: 1000 });
  await using floor = denoRun([...stage.floor, `127.0.0.1:${freePort()}`, response, "2"]);
  await heard(floor, "ready");
  await pause(3000);
  return { memory: usageOf(floor).memory };
}

/** Measures memory use while services change and clients subscribe but never read. */
export async function stalling(stage: Stage): Promise<Figures> {
  await using ours = await Ours.start(stage, ONE);
  await using clients = startLoad(ours.address, { ...ONE, streams: 100 }, "-stall");
  await heard(clients, "asked");
  // Run long enough for a write to start on every stream.
  for (let change = 0; change < 6; change++) {
    await Promise.all([ours.change().publishedAt(), pause(1000)]);
  }
  const { memory, peak } = usageOf(ours.process);
  return { memory, peak };
}

/** Measures the latency that a receiver adds between an edge and istiod. */
export async function receiving(stage: Stage): Promise<Figures> {
  const receive = `127.0.0.1:${freePort()}`;
  await using receiver = await Ours.start(stage, { services: 0, settings: { receive } });
  const edgeOf = (first: number) =>
    Ours.start(stage, {
      services: 5000,
      first,
      settings: { instance: `e${first}`, sinks: [receive] },
    });
  await using edge = await edgeOf(0);
  await using _other = await edgeOf(5000);
  const hasAll = () => receiver.process.text.some((line) => line.includes("resources=10000"));
  await receiver.process.expect("the receiver has the resources of both edges", hasAll, PATIENTLY);
  await using istiod = await Istiod.start(receiver.address);
  const [relay, own]: [number[], number[]] = [[], []];
  for (let change = 0; change < 5; change++) {
    await calm(istiod.process);
    const { renamedAt, publishedAt } = edge.change();
    await pause(500);
    const acked = await ackedAt(receiver, renamedAt!);
    const relayed = Date.parse((await receiver.published(renamedAt!)).at);
    relay.push(relayed - await publishedAt());
    own.push(acked - relayed);
  }
  return { relay: median(relay), istiod: median(own) };
}

async function emptyProgram({ folder }: Stage): Promise<{ start: number; memory: number }> {
  const path = `${folder}/empty.js`;
  const say = "console.log(JSON.stringify({ event: 'ready', at: Date.now() }))";
  await Deno.writeTextFile(path, `${say}; await Deno.stdin.read(new Uint8Array(1));`);
  const from = Date.now();
  await using process = denoRun([path]);
  return { start: (await heard(process, "ready")).at - from, memory: usageOf(process).memory };
}
