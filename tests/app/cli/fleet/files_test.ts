import { assertEquals } from "@std/assert";
import { waitForFiles } from "../../../../lib/app/cli/fleet/files.ts";
import { FakeClock } from "../../../core/net/fakes.ts";

const FOLDERS = new Map([["fra", { digest: "good" }]]);

/** `digestAt` gives the files that the receiver has as confirmed, by the time since the start. */
async function wait(timeout: number, digestAt: (time: number) => string) {
  const clock = new FakeClock();
  const start = clock.now();
  const read = () => {
    const files = { digest: digestAt(clock.now() - start), isConfirmed: true };
    const site = { name: "fra", source: "fra", isConnected: true, problems: [], report: { files } };
    return Promise.resolve({ sites: [site] });
  };
  const source = { read, poll: read, isOutage: () => false };
  const onProgress = () => Promise.resolve();
  const waiting = waitForFiles(source, FOLDERS, { timeout, onProgress, clock })
    .then(({ synced }) => ({ synced, after: clock.now() - start }));
  await clock.pass(0);
  for (let passed = 0; passed <= timeout; passed += 1000) await clock.pass(1000);
  return await waiting;
}

Deno.test("files: after a revert, the report from before the reverted commit is no pass", async () => {
  const digestAt = (time: number): string => time < 2500 || time >= 60_000 ? "good" : "bad";
  assertEquals(await wait(120_000, digestAt), { synced: true, after: 60_000 });
  assertEquals(await wait(10_000, digestAt), { synced: false, after: 10_000 });
});

Deno.test("files: a site that has its files passes after the delay of a report, or the timeout", async () => {
  for (const [timeout, after] of [[120_000, 3000], [1000, 1000], [0, 0]]) {
    assertEquals(await wait(timeout, () => "good"), { synced: true, after });
  }
});
