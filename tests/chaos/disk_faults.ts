/**
 * Faults of disks at every call: a life of the program that saves, loads and removes is lived again and
 * again, and each time another call to the disk fails (a write after its first half), hangs, or is the
 * last one before a crash. Whatever
 * happens, the program goes on serving; and the next start finds what was last promised to be saved, or
 * something newer, never nothing and never damage.
 *
 * @module
 */
import { FileSourceStore } from "../../lib/ingest/store/source_store.ts";
import { FileStore } from "../../lib/store/file_store.ts";
import { contentOf } from "../ingest/sets.ts";
import { type Fault, SimulatedDisk } from "../store/simulated_disk.ts";
import type { Finding } from "./bench.ts";
import { DiskLife, PLACE, snapshotAt, sourceAt, type StoreProgress } from "./disk_life.ts";
import { seeded } from "./random.mjs";

/** How thoroughly to look. */
export interface DiskFaultOptions {
  readonly seed: number;
  /** States that a loss of power may leave, looked at after each life. */
  readonly states: number;
  /** Changes in each life. */
  readonly changes: number;
  /** Only every so many calls get a fault; default 1: each of them. */
  readonly every?: number;
  /** A flush that does nothing, though it says so: this must be found out. */
  readonly lie?: SimulatedDisk["lie"];
}

/** What was looked at. */
export interface DiskFaultReport {
  /** Calls to the disk in a life without faults. */
  readonly calls: number;
  readonly lives: number;
  /** States of the disk that a start was tried on. */
  readonly starts: number;
}

/** The revision that the disk holds before the life that has the fault. */
const BEFORE = 2;

const CODES = {
  ENOSPC: () => coded(new Error("No space left on device (os error 28)"), "ENOSPC"),
  EIO: () => coded(new Error("Input/output error (os error 5)"), "EIO"),
  EACCES: () => coded(new Deno.errors.PermissionDenied("os error 13"), "EACCES"),
  EROFS: () => coded(new Error("Read-only file system (os error 30)"), "EROFS"),
};

/** Operations that change the disk: they alone fail for want of room, or where it may only be read. */
const CHANGES = new Set(["makeFolder", "create", "append", "write", "sync", "rename", "remove"]);

/** A fault as it is planted: at the `at`th call, from 1 on. */
interface Planted {
  readonly name: string;
  /** Whether the process is gone from that call on. */
  readonly crashes?: boolean;
  /** Whether the fault is over after that call. */
  readonly once?: boolean;
  readonly plant: (at: number) => Fault;
}

function faults(): Planted[] {
  const planted: Planted[] = [];
  for (const [code, error] of Object.entries(CODES)) {
    const spares = code === "ENOSPC" || code === "EROFS";
    const fails = (operation: string) => !spares || CHANGES.has(operation);
    planted.push({
      name: `${code} once`,
      once: true,
      plant: (at) =>
        counted((count) => {
          if (count === at) throw error();
        }),
    });
    planted.push({
      name: `${code} from then on`,
      plant: (at) =>
        counted((count, operation) => {
          if (count >= at && fails(operation)) throw error();
        }),
    });
  }
  planted.push({
    name: "a hang",
    plant: (at) => counted((count) => count === at ? new Promise(() => {}) : undefined),
  });
  planted.push({
    name: "a crash",
    crashes: true,
    plant: (at) =>
      counted((count) => {
        if (count > at) throw new Error("the process is gone");
      }),
  });
  return planted;
}

/** Lives every life; throws where one breaks a promise, with what leads there. */
export async function exploreDiskFaults(options: DiskFaultOptions): Promise<DiskFaultReport> {
  const prepared = await prepare();
  const calls = await countCalls(prepared, options.changes);
  let [lives, starts] = [0, 0];
  const every = options.every ?? 1;
  for (const [index, fault] of faults().entries()) {
    for (let at = 1 + (options.seed + index) % every; at <= calls; at += every) {
      const where = `${fault.name} at call ${at} of ${calls}, seed ${options.seed}`;
      try {
        starts += await live(prepared, { fault, at }, options);
      } catch (cause) {
        throw new Error(`${where}: ${cause instanceof Error ? cause.message : cause}`, { cause });
      }
      lives++;
    }
  }
  return { calls, lives, starts };
}

/** The same as one thing that has to hold, for the chaos run. */
export async function diskFaults(options: DiskFaultOptions): Promise<Finding> {
  try {
    const { calls, lives, starts } = await exploreDiskFaults(options);
    const what =
      `disk faults: ${lives} lives, a fault at each of ${calls} calls, ${starts} starts ` +
      `after them: each change served, nothing lost, nothing damaged`;
    return { ok: true, what };
  } catch (error) {
    return { ok: false, what: `disk faults: ${error instanceof Error ? error.message : error}` };
  }
}

/** A disk with a store that holds {@link BEFORE}, all of it flushed. */
async function prepare(): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const nothing = { saved: -1, begun: -1 };
  const first = new DiskLife(disk, { snapshots: { ...nothing }, sets: { ...nothing } });
  await first.start();
  for (let revision = 0; revision <= BEFORE; revision++) await first.change(revision);
  await first.drop();
  return disk;
}

/** A copy of the disk for another life, and that life. */
function begin(
  prepared: SimulatedDisk,
  { fault, lie }: { readonly fault: Fault; readonly lie: SimulatedDisk["lie"] },
): [SimulatedDisk, DiskLife] {
  const disk = prepared.afterPowerLoss(() => 0); // all is flushed: nothing is lost
  disk.fault = fault;
  disk.lie = lie;
  const before = { saved: BEFORE, begun: BEFORE };
  return [disk, new DiskLife(disk, { snapshots: { ...before }, sets: { ...before } })];
}

async function countCalls(prepared: SimulatedDisk, changes: number): Promise<number> {
  const [disk, life] = begin(prepared, { fault: () => {}, lie: undefined });
  await liveThrough(life, changes, () => false);
  await life.drop();
  return disk.log.length;
}

async function liveThrough(life: DiskLife, changes: number, isOver: () => boolean): Promise<void> {
  await life.start();
  for (let i = 1; i <= changes && !isOver(); i++) await life.change(BEFORE + i);
}

/** One life with one fault, and the starts after it; gives their number. */
async function live(
  prepared: SimulatedDisk,
  { fault: { crashes, once, plant }, at }: { readonly fault: Planted; readonly at: number },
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
  await liveThrough(life, changes, () => crashes === true && calls > at);
  if (once) await expectRecovery(life);
  await life.drop();
  const random = seeded(seed + at);
  for (let state = 0; state < states; state++) {
    // The first two are all or nothing; the others anything.
    const choose = (count: number) =>
      state === 0 ? 0 : state === 1 ? count - 1 : random.below(count);
    await check(disk.afterPowerLoss(choose), progress);
  }
  await check(disk.afterKill(), progress); // last: it writes to the very disk
  return states + 1;
}

/** A single failure is made good by itself: then what is served is promised, whatever was promised before. */
async function expectRecovery(life: DiskLife): Promise<void> {
  if (life.restored === undefined || life.restored < BEFORE - 1) {
    throw new Error(`the start served ${life.restored}, where ${BEFORE} was stored`);
  }
  await life.rest(120_000);
  if (life.trouble !== undefined) throw new Error(`it is still told: ${life.trouble.message}`);
  if (!life.durable) throw new Error("the store is in memory still");
  const { snapshots, sets } = life.progress;
  [snapshots.saved, sets.saved] = [snapshots.begun, sets.begun];
}

/** Starts on what is left: it has to hold what was promised, undamaged, and take more. */
async function check(files: SimulatedDisk, { snapshots, sets }: StoreProgress): Promise<void> {
  const { signal } = new AbortController();
  await using store = await FileStore.open(PLACE, { files, now: () => 0 });
  const found = (await store.load())?.snapshot;
  const allowed = range(snapshots.saved, snapshots.begun);
  if (found === undefined || !allowed.some((r) => snapshotAt(r).id === found.id)) {
    throw new Error(`the start serves ${found?.id ?? "nothing"}, none of ${allowed}`);
  }
  await using sources = await FileSourceStore.open(PLACE, { files });
  const [source, ...more] = (await sources.load()).map((one) => JSON.stringify(contentOf(one)));
  const expected = range(sets.saved, sets.begun);
  const holds = expected.some((r) => JSON.stringify(contentOf(sourceAt(r))) === source);
  if (!holds || more.length > 0) throw new Error(`the source's set is none of ${expected}`);
  const wrong = [...store.findings(), ...sources.findings()]
    .filter(({ rule }) => rule !== "store/unfinished");
  if (wrong.length > 0) throw new Error(`a start finds ${wrong.map((w) => w.message).join("; ")}`);
  const next = snapshotAt(snapshots.begun + 1);
  await store.save(next, { signal });
  if ((await store.load())?.snapshot.id !== next.id) throw new Error("nothing more can be saved");
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

/** A fault that is told how many calls there were, this one included. */
function counted(fault: (count: number, operation: string) => void | Promise<void>): Fault {
  let count = 0;
  return (operation) => fault(++count, operation);
}

function coded(error: Error, code: string): Error {
  return Object.assign(error, { code });
}
