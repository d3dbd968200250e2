import { assert, assertEquals, assertRejects } from "@std/assert";
import fc from "../../fast_check.ts";
import { FileStore } from "../../../lib/core/store/file_store.ts";
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { type Choose, crashAt, forEveryChoice, SimulatedDisk } from "./simulated_disk.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";
import { runs } from "../../scale.ts";

const { signal } = new AbortController();
const FOLDER = "/var/store";

/** Numbered snapshots. Number 4 repeats number 2, as when a change is reverted. */
const SNAPSHOTS = Array.from({ length: 6 }, (_, i) => snapshotOf({ "a/b": `${i === 4 ? 2 : i}` }));

function open(files: SimulatedDisk): Promise<FileStore> {
  return FileStore.open(FOLDER, { files, now: () => 0, keep: 2 });
}

/** The progress of a process before it crashed, as indices into {@link SNAPSHOTS}. */
interface Progress {
  /** The newest snapshot whose save resolved. */
  saved: number;
  /** The newest snapshot whose save started. */
  begun: number;
}

/** Opens the store and saves snapshots `first` to `last`. Returns false after a crash. */
async function run(
  files: SimulatedDisk,
  progress: Progress,
  { first, last }: { readonly first: number; readonly last: number },
): Promise<boolean> {
  try {
    await using store = await open(files);
    await store.load();
    for (let i = first; i <= last; i++) {
      progress.begun = i;
      await store.save(SNAPSHOTS[i]!, { signal });
      progress.saved = i;
    }
    return true;
  } catch (error) {
    assert(String(error).includes("crashed at operation"), String(error));
    return false;
  }
}

/** Asserts that the store is undamaged and loads a snapshot between `saved` and `begun`. */
async function check(files: SimulatedDisk, { saved, begun }: Progress): Promise<void> {
  await using store = await open(files);
  const stored = await store.load();
  const allowed = SNAPSHOTS.slice(Math.max(saved, 0), begun + 1).map((s) => s.id);
  const found = stored?.snapshot.id;
  const nothingYet = found === undefined && saved < 0;
  assert(
    nothingYet || (found !== undefined && allowed.includes(found)),
    `lost: ${found} is not one of ${allowed}`,
  );
  assertEquals(store.findings(), [], "damaged");
  const next = snapshotOf({ "a/b": "after" });
  await store.save(next, { signal });
  assertEquals((await store.load())?.snapshot.id, next.id);
}

/**
 * Saves `last + 1` snapshots, and checks every state that a power loss can leave at every crash
 * point.
 */
async function explore(
  last: number,
  lie?: SimulatedDisk["lie"],
): Promise<{ crashes: number; states: number }> {
  let states = 0;
  for (let at = 1;; at++) {
    const files = new SimulatedDisk();
    files.lie = lie;
    files.fault = crashAt(at);
    const progress = { saved: -1, begun: -1 };
    const ended = await run(files, progress, { first: 0, last });
    states += await forEveryChoice((choose) => check(files.afterPowerLoss(choose), progress));
    if (ended) return { crashes: at - 1, states };
  }
}

Deno.test("file store: a power loss at any operation leaves the previous or new snapshot", async () => {
  const { crashes, states } = await explore(4);
  assert(crashes > 30 && states > 150, `${crashes} crash points, ${states} states`);
});

Deno.test("file store: the crash harness detects a disk that skips file or folder syncs", async () => {
  await assertRejects(() => explore(1, "sync"), Error, "damaged");
  await assertRejects(() => explore(1, "syncFolder"), Error, "lost");
});

Deno.test("file store: a snapshot served after a kill survives a later power loss", async () => {
  for (let at = 1, ended = false; !ended; at++) {
    const files = new SimulatedDisk();
    files.fault = crashAt(at);
    const progress = { saved: -1, begun: -1 };
    ended = await run(files, progress, { first: 0, last: 3 });
    const later = files.afterKill();
    await using store = await open(later);
    const served = (await store.load())?.snapshot.id;
    const index = SNAPSHOTS.findIndex((s: Snapshot) => s.id === served);
    assert(index >= progress.saved, "the kill lost a saved snapshot");
    await forEveryChoice((choose) =>
      check(later.afterPowerLoss(choose), { saved: index, begun: Math.max(index, progress.begun) })
    );
  }
});

Deno.test("file store: loses nothing in a sequence of kills and power losses", async () => {
  const processRun = fc.record({
    crashAt: fc.integer({ min: 1, max: 40 }),
    saves: fc.integer({ min: 0, max: 2 }),
    power: fc.boolean(),
    choices: fc.array(fc.nat(1000), { maxLength: 20 }),
  });
  await fc.assert(
    fc.property(fc.array(processRun, { minLength: 1, maxLength: 5 }), async (processRuns) => {
      let files = new SimulatedDisk();
      const progress = { saved: -1, begun: -1 };
      for (const { crashAt: at, saves, power, choices } of processRuns) {
        files.fault = crashAt(at);
        const first = progress.begun + 1;
        const last = Math.min(first + saves, SNAPSHOTS.length) - 1;
        await run(files, progress, { first, last });
        files = power ? files.afterPowerLoss(chooser(choices)) : files.afterKill();
      }
      await check(files, progress);
    }),
    runs(300),
  );
});

function chooser(choices: readonly number[]): Choose {
  let at = 0;
  return (count) => (choices[at++] ?? 0) % count;
}
