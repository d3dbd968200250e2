import { assert, assertRejects } from "@std/assert";
import { exploreDiskFaults } from "../chaos/disk_faults.ts";
import { FULL } from "../scale.ts";

/** A part of the calls, another for each fault; `deno task chaos` has them all. */
const QUICK = { seed: 1, states: 3, changes: 3, every: FULL ? 12 : 60 };

Deno.test("disk faults: whichever call fails, hangs or is the last, all is served and nothing lost", async () => {
  const { calls, lives, starts } = await exploreDiskFaults(QUICK);
  const report = `${calls} calls, ${lives} lives, ${starts} starts`;
  assert(calls > 100 && lives > 9.6 * calls / QUICK.every && starts === 4 * lives, report);
});

Deno.test("disk faults: the test above notices a disk that does not flush files or folders", async () => {
  await assertRejects(() => exploreDiskFaults({ ...QUICK, lie: "sync" }), Error);
  await assertRejects(() => exploreDiskFaults({ ...QUICK, lie: "syncFolder" }), Error, "serves");
});
