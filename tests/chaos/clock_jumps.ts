/**
 * Steps the wall clock of running processes forwards and backwards with libfaketime. The monotonic
 * clock is unaffected, as on a real machine.
 *
 * @module
 */
import type { Status } from "../../lib/app/admin/status_schema.ts";
import { pause, until } from "../interop/lib/wait.ts";
import { type CheckResult, honestPeers, type PartOptions, portOf } from "./bench.ts";
import { type ProxiedBench, startProxiedBench } from "./proxied_bench.ts";
import { libfaketime } from "../interop/lib/faketime.ts";

const HOUR = 3600;
const YEAR = 365 * 24 * HOUR;

/** Successive offsets from the real time, in seconds. */
const OFFSETS = {
  short: [YEAR, -HOUR],
  long: [120, -120, HOUR, -HOUR, YEAR, -YEAR, 20 * YEAR, -40 * YEAR, 0],
};

/** Tolerance in seconds: longer than any operation here, and shorter than any jump. */
const TOLERANCE = 30;

/** Seconds for which the receiver keeps a disconnected source. */
const KEEP = 2;

/** The clock of every process started with `env`. */
interface SettableClock extends Disposable {
  readonly env: Readonly<Record<string, string>>;
  /** Sets the clock `offset` seconds ahead of the real time. */
  set(offset: number): void;
}

/** Steps the clock repeatedly and yields the results of the checks. */
export async function* clockJumps(
  { short, seed, seconds = short ? 1 : 15 }: PartOptions,
): AsyncIterable<CheckResult> {
  using clock = await settableClock();
  const receive = { keep: `${KEEP}s` };
  await using site = await startProxiedBench({ seed, env: clock.env, receive });
  const dialled = () => site.links.reduce((sum, { proxy }) => sum + proxy.accepted, 0);
  const before = dialled();
  for (const offset of short ? OFFSETS.short : OFFSETS.long) {
    yield await jump(site, clock, offset);
    await pause(seconds * 1000);
  }
  yield { ok: dialled() === before, what: `reconnects: ${dialled() - before}` };
  yield await expiry(site, clock);
  yield* await site.bench.verdicts();
  yield site.bench.latency({ short });
  yield await restart(site, clock);
}

/** Steps the clock while pushes await their ACKs, so that a measurement spans the jump. */
async function jump(
  site: ProxiedBench,
  clock: SettableClock,
  offset: number,
): Promise<CheckResult> {
  const { pinnace } = site.bench;
  const { proxy } = site.links.find(({ name }) => name === "clients")!;
  const unacked = async () => (await pinnace.metrics()).sum("pinnace_unacked_age_seconds");
  proxy.fault = "frozen";
  const last = site.bench.revision;
  await until(
    "an unacknowledged push",
    async () => site.bench.revision > last + 1 && await unacked() > 0,
  );
  clock.set(offset);
  const age = await unacked();
  proxy.fault = undefined;
  await site.caughtUp();
  const metrics = await pinnace.metrics();
  const { snapshot } = await pinnace.status() as Status;
  const mean = metrics.sum("pinnace_ack_latency_seconds_sum") /
    metrics.sum("pinnace_ack_latency_seconds_count");
  // These timestamps follow the fake clock, which also proves that the jump took effect.
  const ago = [
    Date.parse(snapshot!.publishedAt) / 1000,
    metrics.sum("pinnace_snapshot_published_time_seconds"),
  ].map((at) => Date.now() / 1000 + offset - at);
  return {
    ok: age > 0 && [age, mean, ...ago].every((one) => Math.abs(one) < TOLERANCE),
    what: `clock offset ${offset} s: changes arrive; unacknowledged push age ${age} s, ` +
      `mean ACK latency ${mean.toFixed(2)} s; status and metrics date the last change ` +
      `${ago.map((one) => one.toFixed(1)).join(" and ")} s ago`,
  };
}

/** Checks that a timer started before a backward jump still fires on time. */
async function expiry(site: ProxiedBench, clock: SettableClock): Promise<CheckResult> {
  const source = async () => (await site.receiver.status() as Status).sources[0];
  const began = performance.now();
  site.fail("cut");
  await until("the source disconnects", async () => (await source())?.state !== "connected");
  clock.set(-2 * YEAR);
  await until("the source expires despite the backward jump", async () => !await source());
  const took = (performance.now() - began) / 1000;
  return {
    ok: took >= KEEP && took < TOLERANCE,
    what: `backward jump: a source with keep ${KEEP} s expired ${
      took.toFixed(1)
    } s after disconnecting`,
  };
}

/** Checks a restart when the newest snapshots have the earliest timestamps, all in the future. */
async function restart({ bench }: ProxiedBench, clock: SettableClock): Promise<CheckResult> {
  const { pinnace, revision } = bench;
  await until(
    "the snapshot is saved",
    async () => (await pinnace.status() as Status).snapshot?.saved,
  );
  await pinnace.kill();
  await pinnace.write({ services: [], broken: true });
  clock.set(-3 * YEAR);
  await pinnace.run();
  await using peer = honestPeers(portOf(pinnace), 1);
  await peer.reach(0);
  const [served] = await peer.newest();
  return {
    ok: served === revision,
    what: `restart from the store after a backward jump: serves revision ${served} of ${revision}`,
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
