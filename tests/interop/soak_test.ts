// timing: heavy
/**
 * Makes up to 2,000 random changes at two edges while killing processes. istiod must
 * end up with exactly the edges' resources. `SEED` selects the actions.
 */
import { assert, assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { edge, receiving } from "./lib/edges.ts";
import { Istiod, type IstioObject } from "./lib/istiod.ts";
import { Pinnace, type Rendered } from "./lib/pinnace.ts";
import { below, type Random, randomFrom, RandomServices } from "./lib/random_services.ts";
import { SERVICE_ENTRIES } from "./lib/services.ts";
import { Sink } from "./lib/sink.ts";
import { pause } from "./lib/wait.ts";
import { SEED } from "../seed.ts";
import { scaled } from "../scale.ts";
import { withXdsAddresses } from "./lib/xds_address.ts";

const CHANGES = scaled(2000, 400);

/** Number of changes between convergence checks. */
const CHECK_EVERY = CHANGES / 8;

/**
 * Pause between changes in milliseconds. It outlasts a push, so most changes are pushed separately.
 */
const CHANGE_INTERVAL = 30;

/**
 * The change at which baseline memory is measured. The receiver is killed twice well before it, and
 * not again until the final measurement.
 */
const QUARTER = CHANGES / 4;

/** An edge and its current services. */
interface Edge {
  readonly name: string;
  readonly pinnace: Pinnace;
  readonly services: RandomServices;
}

/** Kills processes and restarts them a few changes later. */
class Reaper {
  readonly #random: Random;
  readonly #away = new Map<Pinnace, number>();
  kills = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Kills a running process and schedules its restart 5 to 29 changes later. */
  async kill(pinnace: Pinnace, at: number): Promise<void> {
    if (this.#away.has(pinnace)) return;
    await pinnace.kill();
    this.kills++;
    this.#away.set(pinnace, at + 5 + below(this.#random, 25));
  }

  /** Restarts the processes that are due. Pass Infinity to restart all. */
  async revive(at: number): Promise<void> {
    for (const [pinnace, due] of [...this.#away]) {
      if (due > at) continue;
      await pinnace.run();
      this.#away.delete(pinnace);
    }
  }
}

/** Returns the first endpoint address of each of the sink's entries, by name. */
function heldBy(sink: Sink): Map<string, unknown> {
  const held = new Map<string, unknown>();
  for (const { incremental, resources, removed } of sink.changes(SERVICE_ENTRIES)) {
    if (!incremental) held.clear();
    for (const name of removed) held.delete(name);
    for (const { name, body } of resources) held.set(name, firstAddress(body));
  }
  return held;
}

function firstAddress(spec: Readonly<Record<string, unknown>>): unknown {
  return (spec.endpoints as { address: string }[])[0]?.address;
}

function union(edges: readonly Edge[]): Map<string, string> {
  return new Map(edges.flatMap(({ services }) => [...services.addresses]));
}

function sorted(map: ReadonlyMap<string, unknown>): [string, unknown][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Waits until Istio's sink has exactly the edges' services. */
async function waitForSink(sink: Sink, edges: readonly Edge[]): Promise<void> {
  const wanted = sorted(union(edges));
  await sink.process.expect("the sink has exactly the edges' services", () => {
    assertEquals(sorted(heldBy(sink)), wanted);
    return true;
  }, { every: 200 });
}

/** Waits until istiod's objects match the edges' `render` output in every field. */
async function waitForIstiod(istiod: Istiod, edges: readonly Edge[]): Promise<void> {
  const rendered = new Map<string, Rendered>();
  for (const { pinnace } of edges) {
    for (const [name, object] of await pinnace.render()) rendered.set(name, object);
  }
  const wanted = comparable(withXdsAddresses(rendered));
  await istiod.process.expect("istiod has exactly what the edges render", async () => {
    assertEquals(comparable(await istiod.objects()), wanted);
    return true;
  }, { every: 500, deadline: 90_000 });
}

/** Fills in the one default that proto3 JSON omits. */
function comparable(objects: ReadonlyMap<string, IstioObject | Rendered>) {
  return sorted(objects).map(([name, object]) => {
    const { kind, spec } = object as Rendered;
    return [name, kind, { ...spec, location: spec.location ?? "MESH_EXTERNAL" }];
  });
}

async function memory(pinnace: Pinnace): Promise<number> {
  return (await pinnace.metrics()).sum("process_resident_memory_bytes");
}

interface State {
  readonly findings: readonly unknown[];
  readonly alerts: readonly unknown[];
  readonly sources: readonly { readonly name: string; readonly state: string }[];
  readonly sinks: readonly { readonly links: readonly { readonly state: string }[] }[];
  readonly peers: readonly { readonly protocol: string }[];
}

async function stateOf(pinnace: Pinnace): Promise<State> {
  return await pinnace.status() as unknown as State;
}

/** Waits until all peers are connected, then asserts that there are no findings or alerts. */
async function assertHealthy(receiver: Pinnace, edges: readonly Edge[]): Promise<void> {
  await receiver.process.expect("all peers are connected", async () => {
    const { sources, peers } = await stateOf(receiver);
    assertEquals(
      sources.map(({ name, state }) => `${name} ${state}`).sort(),
      edges.map(({ name }) => `${name} connected`),
    );
    const protocols = new Set(peers.map(({ protocol }) => protocol));
    assertEquals([...protocols].sort(), ["ads", "mcp-source"]);
    for (const { pinnace } of edges) {
      const { sinks } = await stateOf(pinnace);
      assertEquals(sinks.map(({ links }) => links.map(({ state }) => state)), [["up"]]);
    }
    return true;
  });
  for (const pinnace of [receiver, ...edges.map((one) => one.pinnace)]) {
    const { findings, alerts } = await stateOf(pinnace);
    assertEquals([findings, alerts], [[], []]);
  }
}

function print(line: string): void {
  Deno.stderr.writeSync(new TextEncoder().encode(`soak: ${line}\n`));
}

interopTest(
  `soak: istiod converges after ${CHANGES} changes at two edges with process kills`,
  ["istiod", "mcp-sink-client"],
  async () => {
    const random = randomFrom(SEED);
    const { config, dialled } = receiving();
    await using receiver = await Pinnace.start({ ...config, log: { level: "info" } });
    const configOf = (name: string, services: RandomServices) =>
      edge(name, dialled, services.list, {
        push: { quiet: "10ms", max: "100ms" },
        log: { level: "info" },
      });
    await using started = new AsyncDisposableStack();
    const edges: Edge[] = [];
    for (const name of ["edge-a", "edge-b"]) {
      const services = new RandomServices(name, random);
      const pinnace = started.use(await Pinnace.start(configOf(name, services)));
      edges.push({ name, pinnace, services });
    }
    await using istiod = await Istiod.start(receiver.address);
    await using sink = Sink.dialling(receiver.address, { incremental: true });
    await waitForSink(sink, edges);

    const reaper = new Reaper(random);
    const restarts = new Set(
      [0.06, 0.45].map((share) => Math.round((share + 0.08 * random()) * QUARTER)),
    );
    let early = 0;
    for (let change = 1; change <= CHANGES; change++) {
      const one = edges[below(random, edges.length)]!;
      one.services.step();
      await one.pinnace.write(configOf(one.name, one.services));
      await pause(CHANGE_INTERVAL);
      if (random() < 10 / CHANGES) await reaper.kill(one.pinnace, change);
      if (restarts.has(change)) await reaper.kill(receiver, change);
      await reaper.revive(change);
      if (change % CHECK_EVERY !== 0) continue;
      await reaper.revive(Infinity);
      await waitForSink(sink, edges);
      print(`${change} changes, ${await memory(receiver) >> 20} MiB, ${reaper.kills} killed`);
      if (change === QUARTER) early = await memory(receiver);
    }
    const late = await memory(receiver);
    const pushes = (await receiver.metrics()).sum("pinnace_source_pushes_total");
    assert(late <= 1.5 * early, `memory: ${early} bytes after a quarter, ${late} at the end`);
    assert(pushes > CHANGES / 4, `too few separate pushes: ${pushes}`);
    assert(reaper.kills >= 4, `too few kills: ${reaper.kills}`);

    // Kill everything at once, then make one change at each edge to show that all of them recover.
    for (const pinnace of [receiver, ...edges.map((one) => one.pinnace)]) {
      await reaper.kill(pinnace, CHANGES);
    }
    await reaper.revive(Infinity);
    for (const { name, pinnace, services } of edges) {
      services.step();
      await pinnace.write(configOf(name, services));
    }
    await waitForSink(sink, edges);
    await waitForIstiod(istiod, edges);
    await assertHealthy(receiver, edges);
  },
);
