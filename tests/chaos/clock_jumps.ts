/**
 * The clock of real processes is set forwards and backwards while they run, by libfaketime. As when a
 * machine's clock is set, the monotonic one goes on.
 *
 * @module
 */
import type { Status } from "../../lib/admin/status_schema.ts";
import { pause, until } from "../interop/lib/wait.ts";
import { type Finding, honestPeers, type PartOptions, portOf } from "./bench.ts";
import { type ProxiedBench, startProxiedBench } from "./proxied_bench.ts";

const HOUR = 3600;
const YEAR = 365 * 24 * HOUR;

/** What the clock is ahead of the true time, one after the other. Seconds. */
const OFFSETS = {
  short: [YEAR, -HOUR],
  long: [120, -120, HOUR, -HOUR, YEAR, -YEAR, 20 * YEAR, -40 * YEAR, 0],
};

/** More than anything takes here, and less than any jump. Seconds. */
const SLACK = 30;

/** How long the receiver keeps a source that is away. Seconds. */
const KEEP = 2;

/** The clock of all processes that are started with its environment. */
interface SettableClock extends Disposable {
  readonly env: Readonly<Record<string, string>>;
  /** Sets it so many seconds ahead of the true time. */
  set(offset: number): void;
}

/** Sets the clock again and again; says what had to hold. */
export async function* clockJumps(
  { short, seed, seconds = short ? 1 : 15 }: PartOptions,
): AsyncIterable<Finding> {
  using clock = await settableClock();
  const receive = { keep: `${KEEP}s` };
  await using site = await startProxiedBench({ seed, env: clock.env, receive });
  const dialled = () => site.links.reduce((sum, { proxy }) => sum + proxy.accepted, 0);
  const before = dialled();
  for (const offset of short ? OFFSETS.short : OFFSETS.long) {
    yield await jump(site, clock, offset);
    await pause(seconds * 1000);
  }
  yield { ok: dialled() === before, what: `links dialled anew: ${dialled() - before}` };
  yield await expiry(site, clock);
  yield* await site.bench.verdicts();
  yield site.bench.latency({ short });
  yield await restart(site, clock);
}

/** Jumps while pushes wait for their ACKs, so that something is being timed. */
async function jump(site: ProxiedBench, clock: SettableClock, offset: number): Promise<Finding> {
  const { pinnace } = site.bench;
  const { proxy } = site.links.find(({ name }) => name === "clients")!;
  const unacked = async () => (await pinnace.metrics()).sum("pinnace_unacked_age_seconds");
  proxy.fault = "frozen";
  const last = site.bench.revision;
  await until("a push waits", async () => site.bench.revision > last + 1 && await unacked() > 0);
  clock.set(offset);
  const age = await unacked();
  proxy.fault = undefined;
  await site.caughtUp();
  const metrics = await pinnace.metrics();
  const { snapshot } = await pinnace.status() as Status;
  const mean = metrics.sum("pinnace_ack_latency_seconds_sum") /
    metrics.sum("pinnace_ack_latency_seconds_count");
  // That these follow the clock also proves that it was set.
  const ago = [
    Date.parse(snapshot!.publishedAt) / 1000,
    metrics.sum("pinnace_snapshot_published_time_seconds"),
  ].map((at) => Date.now() / 1000 + offset - at);
  return {
    ok: age > 0 && [age, mean, ...ago].every((one) => Math.abs(one) < SLACK),
    what: `clock off by ${offset} s: changes arrive; a push that waited is ${age} s old, ` +
      `ACKs take ${mean.toFixed(2)} s; by status and metric the last change was ` +
      `${ago.map((one) => one.toFixed(1)).join(" and ")} s ago`,
  };
}

/** A wait that began before the clock is set back ends in its time. */
async function expiry(site: ProxiedBench, clock: SettableClock): Promise<Finding> {
  const source = async () => (await site.receiver.status() as Status).sources[0];
  const began = performance.now();
  site.fail("cut");
  await until("the source is away", async () => (await source())?.state !== "connected");
  clock.set(-2 * YEAR);
  await until("a source is forgotten though the clock was set back", async () => !await source());
  const took = (performance.now() - began) / 1000;
  return {
    ok: took >= KEEP && took < SLACK,
    what: `set back: a source that is kept for ${KEEP} s is forgotten ${
      took.toFixed(1)
    } s after the cut`,
  };
}

/** The snapshots saved last bear the earliest dates, and all are of the future. */
async function restart({ bench }: ProxiedBench, clock: SettableClock): Promise<Finding> {
  const { pinnace, revision } = bench;
  await until("all is saved", async () => (await pinnace.status() as Status).snapshot?.saved);
  await pinnace.kill();
  await pinnace.write({ services: [], broken: true });
  clock.set(-3 * YEAR);
  await pinnace.run();
  await using peer = honestPeers(portOf(pinnace), 1);
  await peer.reach(0);
  const [served] = await peer.newest();
  return {
    ok: served === revision,
    what:
      `killed, set back, started from the store alone: serves revision ${served} of ${revision}`,
  };
}

async function settableClock(): Promise<SettableClock> {
  const library = await libfaketime();
  const file = await Deno.makeTempFile({ prefix: "pinnace-clock-" });
  const set = (offset: number) => {
    Deno.writeTextFileSync(`${file}.new`, `${offset < 0 ? "" : "+"}${offset}\n`);
    Deno.renameSync(`${file}.new`, file);
  };
  set(0);
  const env = {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: "1",
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    NO_FAKE_STAT: "1",
  };
  return { env, set, [Symbol.dispose]: () => Deno.removeSync(file) };
}

/** Where the library for programs with threads is: its own command knows. */
async function libfaketime(): Promise<string> {
  try {
    const args = ["-m", "-f", "+0", "printenv", "LD_PRELOAD"];
    const { stdout } = await new Deno.Command("faketime", { args }).output();
    return new TextDecoder().decode(stdout).trim();
  } catch (cause) {
    throw new Error("faketime cannot be run; install it (apt-get install faketime)", { cause });
  }
}
