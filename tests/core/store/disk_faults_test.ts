import { assert, assertRejects } from "@std/assert";
import { exploreDiskFaults } from "../../chaos/disk_faults.ts";
import { FULL } from "../../scale.ts";

/** Samples different calls for each fault. `deno task chaos` covers every call. */
const QUICK = { seed: 1, states: 3, changes: 5, every: FULL ? 12 : 60 };

Deno.test("disk faults: serves everything and loses nothing if a call fails, hangs or crashes", async () => {
  const { calls, lives, starts } = await exploreDiskFaults(QUICK);
  const report = `${calls} calls, ${lives} lives, ${starts} starts`;
  assert(calls > 100 && lives > 9.6 * calls / QUICK.every && starts === 4 * lives, report);
});

Deno.test("disk faults: the harness detects a disk that skips file or folder syncs", async () => {
  await assertRejects(
    () => exploreDiskFaults({ ...QUICK, lie: "sync" }),
    Error,
    "the restart serves",
  );
  await assertRejects(() => exploreDiskFaults({ ...QUICK, lie: "syncFolder" }), Error, "serves");
});
