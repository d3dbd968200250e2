import { assert, assertEquals } from "@std/assert";
import { FileStore } from "../../../lib/core/store/file_store.ts";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import { MAX_RESTORE_POINTS } from "../../../lib/core/store/restore_points.ts";
import { encodeSnapshot, MAX_HEAD } from "../../../lib/core/store/snapshot_file.ts";
import { SimulatedDisk } from "./simulated_disk.ts";
import { largeSnapshot } from "../snapshot/snapshots.ts";

const saving = { signal: new AbortController().signal };

Deno.test("history: keeps the snapshot before a stepwise loss, across restarts", async () => {
  const files = new SimulatedDisk();
  const open = () => FileStore.open("/store", { files, now: () => 0, keep: 2 });
  for (const size of [9, 10, 8, 6, 4, 2, 3, 5, 7]) {
    const store = await open();
    await store.load();
    await store.save(largeSnapshot(size), saving);
  }
  assertEquals((await (await open()).list()).map(({ resources }) => resources), [7, 5, 4, 10]);
});

Deno.test("history: keeps a bounded number of restore points", async () => {
  let now = 0;
  const store = new MemoryStore({ keep: 1, now: () => now += 60_000 });
  for (let size = 30; size > 0; size--) await store.save(largeSnapshot(size), saving);
  assertEquals((await store.list()).map(({ resources }) => resources), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

Deno.test("history: restore points fit in the header that every release reads", () => {
  const [sequence, savedAt] = [999_999_999_999, 9_999_999_999_999];
  const name = `${sequence}-0123456789abcdef.snapshot`;
  const [head] = encodeSnapshot(largeSnapshot(1), {
    sequence,
    savedAt,
    patch: { bases: [name, name], names: new Map() },
    routine: true,
    restorePoints: Array(MAX_RESTORE_POINTS).fill([sequence, savedAt]),
  });
  assert(head!.length + 10 < MAX_HEAD, `${head!.length} bytes`);
});
