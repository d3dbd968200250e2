import { assert, assertEquals, assertRejects } from "@std/assert";
import { FileSourceStore } from "../../../../lib/sources/ingest/store/source_store.ts";
import { crashAt, forEveryChoice, SimulatedDisk } from "../../../core/store/simulated_disk.ts";
import { contentOf, stored } from "../sets.ts";
import { fullTest, isSampled, scaled } from "../../../scale.ts";

const FOLDER = "/var/store";

/** Numbered sets. The fourth is too large to be appended. */
const SETS = Array.from(
  { length: 6 },
  (_, i) => stored("edge", { "a/b": `${i}`.padEnd(i === 3 ? 100_000 : 1, "x"), [`a/${i}`]: "y" }),
);
const CONTENTS = SETS.map((set) => JSON.stringify(contentOf(set)));

/** The progress of a process before it crashed, as indices into {@link SETS}, or -1 for none. */
interface Progress {
  saved: number;
  begun: number;
}

/** Opens the store and saves sets `first` to `last`. Returns false after a crash. */
async function run(
  files: SimulatedDisk,
  progress: Progress,
  { first, last }: { readonly first: number; readonly last: number },
): Promise<boolean> {
  try {
    await using store = await FileSourceStore.open(FOLDER, { files });
    await store.load();
    for (let i = first; i <= last; i++) {
      progress.begun = i;
      await store.save(SETS[i]!);
      progress.saved = i;
    }
    return true;
  } catch (error) {
    assert(String(error).includes("crashed at operation"), String(error));
    return false;
  }
}

/**
 * Asserts that the store is undamaged, loads a set between `saved` and `begun`, and accepts further
 * saves.
 */
async function check(files: SimulatedDisk, { saved, begun }: Progress): Promise<void> {
  await using store = await FileSourceStore.open(FOLDER, { files });
  const [found, ...more] = (await store.load()).map((source) => JSON.stringify(contentOf(source)));
  assertEquals(more, []);
  const allowed = CONTENTS.slice(Math.max(saved, 0), begun + 1);
  const nothingYet = found === undefined && saved < 0;
  assert(nothingYet || (found !== undefined && allowed.includes(found)), `lost: ${found}`);
  const wrong = store.findings().filter(({ rule }) => rule !== "store/unfinished");
  assertEquals(wrong, [], "damaged");
  const after = [stored("edge", { "a/after": "1" }), stored("edge", { "a/after": "2" })];
  for (const next of after) {
    await store.save(next);
    await using later = await FileSourceStore.open(FOLDER, { files: files.afterKill() });
    assertEquals((await later.load()).map(contentOf), [contentOf(next)]);
    assertEquals(later.findings(), []);
  }
}

/**
 * Saves `last + 1` sets, and checks every state that a power loss can leave at every crash point.
 */
async function explore(last: number, lie?: SimulatedDisk["lie"]): Promise<[number, number]> {
  let states = 0;
  for (let at = 1;; at++) {
    const files = new SimulatedDisk();
    files.lie = lie;
    files.fault = crashAt(at);
    const progress = { saved: -1, begun: -1 };
    const ended = await run(files, progress, { first: 0, last });
    states += await forEveryChoice((choose) => check(files.afterPowerLoss(choose), progress));
    if (ended) return [at - 1, states];
  }
}

fullTest("source store: a power loss at any operation leaves the previous or new set", async () => {
  const [crashes, states] = await explore(5);
  assert(crashes > 25 && states > 100, `${crashes} crash points, ${states} states`);
});

Deno.test("source store: the crash harness detects a disk that skips file or folder syncs", async () => {
  await assertRejects(() => explore(1, "sync"), Error, "damaged");
  await assertRejects(() => explore(1, "syncFolder"), Error, "lost");
});

Deno.test("source store: loses nothing when killed at any operation", async () => {
  for (let at = 1, ended = false; !ended; at++) {
    const files = new SimulatedDisk();
    files.fault = crashAt(at);
    const progress = { saved: -1, begun: -1 };
    ended = await run(files, progress, { first: 0, last: 3 });
    const second = files.afterKill();
    second.fault = crashAt(at);
    await run(second, progress, { first: progress.begun + 1, last: 5 });
    await check(second.afterKill(), progress);
  }
});

fullTest(
  "source store: a power loss while appending after a kill leaves a complete set",
  async () => {
    let states = 0;
    for (let at = 1, ended = false; !ended; at++) {
      for (let next = 1, nextEnded = false; !nextEnded; next++) {
        const files = new SimulatedDisk();
        files.fault = crashAt(at);
        const progress = { saved: -1, begun: -1 };
        ended = await run(files, progress, { first: 0, last: 1 });
        const second = files.afterKill();
        second.fault = crashAt(next);
        // The first process's unsynced data may be lost until the second syncs, so only resolved
        // saves count.
        nextEnded = await run(second, progress, { first: progress.begun + 1, last: 2 });
        if (!isSampled(at + next)) continue;
        states += await forEveryChoice((choose) => check(second.afterPowerLoss(choose), progress));
      }
    }
    assert(states > scaled(300), `${states} states`);
  },
);
