/**
 * Disk fault injection. Repeats a run that saves, loads and prunes, and each time a different file
 * system call fails (a write fails halfway), hangs, or is the last before a crash. Pinnace must
 * keep serving, and the next start must find the last snapshot reported as saved, or a newer one,
 * undamaged.
 *
 * @module
 */
import { FileSourceStore } from "../../lib/sources/ingest/store/source_store.ts";
import { FileStore } from "../../lib/core/store/file_store.ts";
import { contentOf } from "../sources/ingest/sets.ts";
import { type Fault, SimulatedDisk } from "../core/store/simulated_disk.ts";
import type { CheckResult } from "./bench.ts";
import {
  SimulatedProcess,
  snapshotAt,
  sourceAt,
  STORE_DIR,
  type StoreProgress,
} from "./simulated_process.ts";
import { seeded } from "./random.mjs";

export interface DiskFaultOptions {
  readonly seed: number;
  /** The number of power-loss states to check after each run. */
  readonly states: number;
  /** The number of changes in each run. */
  readonly changes: number;
  /** Injects a fault at every nth call only. Defaults to 1. */
  readonly every?: number;
  /** A flush operation that reports success without flushing, which the test must detect. */
  readonly lie?: SimulatedDisk["lie"];
}

export interface DiskFaultReport {
  /** The number of file system calls in a run without faults. */
  readonly calls: number;
  readonly lives: number;
  /** The number of disk states on which a restart was tried. */
  readonly starts: number;
}

/** The revision on disk before the run with the fault. */
const BEFORE = 2;

const CODES = {
  ENOSPC: () => withCode(new Error("No space left on device (os error 28)"), "ENOSPC"),
  EIO: () => withCode(new Error("Input/output error (os error 5)"), "EIO"),
  EACCES: () => withCode(new Deno.errors.PermissionDenied("os error 13"), "EACCES"),
  EROFS: () => withCode(new Error("Read-only file system (os error 30)"), "EROFS"),
};

/** Operations that modify the disk. Only these fail with ENOSPC or EROFS. */
const WRITE_OPERATIONS = new Set([
  "makeFolder",
  "create",
  "append",
  "write",
  "sync",
  "rename",
  "remove",
]);

/** A fault that is injected at call number `at`, counting from 1. */
interface FaultSpec {
  readonly name: string;
  /** Whether the process dies at that call. */
  readonly crashes?: boolean;
  /** Whether only that call fails. */
  readonly once?: boolean;
  readonly plant: (at: number) => Fault;
}

function faults(): FaultSpec[] {
  const planted: FaultSpec[] = [];
  for (const [code, error] of Object.entries(CODES)) {
    const writesOnly = code === "ENOSPC" || code === "EROFS";
    const fails = (operation: string) => !writesOnly || WRITE_OPERATIONS.has(operation);
    planted.push({
      name: `${code} once`,
      once: true,
      plant: (at) =>
        counted((count) => {
          if (count === at) throw error();
        }),
    });
    planted.push({
      name: `${code} persistently`,
      plant: (at) =>
        counted((count, operation) => {
          if (count >= at && fails(operation)) throw error();
        }),
    });
  }
  planted.push({
    name: "hang",
    plant: (at) => counted((count) => count === at ? new Promise(() => {}) : undefined),
  });
  planted.push({
    name: "crash",
    crashes: true,
    plant: (at) =>
      counted((count) => {
        if (count > at) throw new Error("the process has crashed");
      }),
  });
  return planted;
}

/**
 * Runs every fault at every call. Throws on the first violation, naming the fault, call and seed.
 */
export async function exploreDiskFaults(options: DiskFaultOptions): Promise<DiskFaultReport> {
  const prepared = await prepare();
  const calls = await countCalls(prepared, options.changes);
  let [lives, starts] = [0, 0];
  const every = options.every ?? 1;
  for (const [index, fault] of faults().entries()) {
    for (let at = 1 + (options.seed + index) % every; at <= calls; at += every) {
      const where = `${fault.name} at call ${at} of ${calls}, seed ${options.seed}`;
      try {
        starts += await runWithFault(prepared, { fault, at }, options);
      } catch (cause) {
        throw new Error(`${where}: ${cause instanceof Error ? cause.message : cause}`, { cause });
      }
      lives++;
    }
  }
  return { calls, lives, starts };
}

/** Runs {@link exploreDiskFaults} as one check of the chaos run. */
export async function diskFaults(options: DiskFaultOptions): Promise<CheckResult> {
  try {
    const { calls, lives, starts } = await exploreDiskFaults(options);
    const what = `disk faults: ${lives} runs with faults at ${calls} calls, ${starts} restarts: ` +
      "every change served, no data lost or corrupted";
    return { ok: true, what };
  } catch (error) {
    return { ok: false, what: `disk faults: ${error instanceof Error ? error.message : error}` };
  }
}

/** Returns a fully flushed disk whose store contains revision {@link BEFORE}. */
async function prepare(): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const nothing = { saved: -1, begun: -1 };
  const first = new SimulatedProcess(disk, { snapshots: { ...nothing }, sets: { ...nothing } });
  await first.start();
  for (let revision = 0; revision <= BEFORE; revision++) await first.change(revision);
  await first.drop();
  return disk;
}

/** Copies the disk and starts a run on the copy. */
function begin(
  prepared: SimulatedDisk,
  { fault, lie }: { readonly fault: Fault; readonly lie: SimulatedDisk["lie"] },
): [SimulatedDisk, SimulatedProcess] {
  const disk = prepared.afterPowerLoss(() => 0); // everything is flushed, so nothing is lost
  disk.fault = fault;
  disk.lie = lie;
  const before = { saved: BEFORE, begun: BEFORE };
  return [disk, new SimulatedProcess(disk, { snapshots: { ...before }, sets: { ...before } })];
}

async function countCalls(prepared: SimulatedDisk, changes: number): Promise<number> {
  const [disk, life] = begin(prepared, { fault: () => {}, lie: undefined });
  await runChanges(life, changes, () => false);
  await life.drop();
  return disk.log.length;
}

async function runChanges(
  life: SimulatedProcess,
  changes: number,
  isOver: () => boolean,
): Promise<void> {
  await life.start();
  for (let i = 1; i <= changes && !isOver(); i++) await life.change(BEFORE + i);
}

/** Performs one run with one fault, then checks the restarts. Returns their number. */
async function runWithFault(
  prepared: SimulatedDisk,
  { fault: { crashes, once, plant }, at }: { readonly fault: FaultSpec; readonly at: number },
  { seed, states, changes, lie }: DiskFaultOptions,
): Promise<number> {
  const planted = plant(at);
  let calls = 0;
  const fault: Fault = (operation, path) => {
    calls++;
    return planted(operation, path);
  };
  const [disk, life] = begin(prepared, { fault, lie });
  const { progress } = life;
  await runChanges(life, changes, () => crashes === true && calls > at);
  if (once) await expectRecovery(life);
  await life.drop();
  const random = seeded(seed + at);
  for (let state = 0; state < states; state++) {
    // The first two states keep all or none of the unflushed data; the rest are random.
    const choose = (count: number) =>
      state === 0 ? 0 : state === 1 ? count - 1 : random.below(count);
    await checkRestart(disk.afterPowerLoss(choose), progress);
  }
  await checkRestart(disk.afterKill(), progress); // last, because it modifies the original disk
  return states + 1;
}

/**
 * Checks that the store recovers from a single failure, after which the served revision must be on
 * disk.
 */
async function expectRecovery(life: SimulatedProcess): Promise<void> {
  if (life.restored === undefined || life.restored < BEFORE - 1) {
    throw new Error(`served revision ${life.restored} at startup, but ${BEFORE} was stored`);
  }
  await life.rest(120_000);
  if (life.trouble !== undefined) {
    throw new Error(`the store still reports: ${life.trouble.message}`);
  }
  if (!life.durable) throw new Error("the store is still in memory only");
  const { snapshots, sets } = life.progress;
  [snapshots.saved, sets.saved] = [snapshots.begun, sets.begun];
}

/**
 * Restarts on the remaining files. They must be undamaged, contain everything reported as saved,
 * and accept further saves.
 */
async function checkRestart(
  files: SimulatedDisk,
  { snapshots, sets }: StoreProgress,
): Promise<void> {
  const { signal } = new AbortController();
  await using store = await FileStore.open(STORE_DIR, { files, now: () => 0 });
  const found = (await store.load())?.snapshot;
  const allowed = range(snapshots.saved, snapshots.begun);
  if (found === undefined || !allowed.some((r) => snapshotAt(r).id === found.id)) {
    throw new Error(`the restart serves ${found?.id ?? "nothing"}, expected one of ${allowed}`);
  }
  await using sources = await FileSourceStore.open(STORE_DIR, { files });
  const [source, ...more] = (await sources.load()).map((one) => JSON.stringify(contentOf(one)));
  const expected = range(sets.saved, sets.begun);
  const holds = expected.some((r) => JSON.stringify(contentOf(sourceAt(r))) === source);
  if (!holds || more.length > 0) {
    throw new Error(`the source's resources match none of revisions ${expected}`);
  }
  const wrong = [...store.findings(), ...sources.findings()]
    .filter(({ rule }) => rule !== "store/unfinished");
  if (wrong.length > 0) {
    throw new Error(`findings at restart: ${wrong.map((w) => w.message).join("; ")}`);
  }
  const next = snapshotAt(snapshots.begun + 1);
  await store.save(next, { signal });
  if ((await store.load())?.snapshot.id !== next.id) {
    throw new Error("cannot save after the restart");
  }
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

/** Wraps a fault so that it receives the call count, including the current call. */
function counted(fault: (count: number, operation: string) => void | Promise<void>): Fault {
  let count = 0;
  return (operation) => fault(++count, operation);
}

function withCode(error: Error, code: string): Error {
  return Object.assign(error, { code });
}
