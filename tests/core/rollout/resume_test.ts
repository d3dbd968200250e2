import { assert, assertEquals, assertMatch } from "@std/assert";
import { RECONNECT_TIMEOUT } from "../../../lib/core/rollout/wave.ts";
import { Crash, type SimulatedDisk } from "../store/simulated_disk.ts";
import { HOLD, Site } from "./site.ts";
import { isSampled } from "../../scale.ts";

const FOLDER = "/store/rollout";
const EDITS = [{ a: "1", b: "bad" }, { a: "2", b: "bad" }, { a: "2", b: "good" }];

/**
 * Runs the edits with a power loss at disk call number `call`. Returns false if there are fewer
 * calls.
 */
async function cutAt(call: number, rollback: boolean): Promise<boolean> {
  await using site = await Site.start(rollback ? { rollback: "auto" } : {});
  site.sink("2c").strict = true;
  const first = site.disk;
  let calls = 0;
  let left: SimulatedDisk | undefined;
  first.fault = () => {
    if (++calls < call) return;
    // Vary the surviving unsynced data with the call number.
    let choices = call;
    left ??= first.afterPowerLoss((count) => choices++ % count);
    throw new Crash();
  };
  for (const edit of EDITS) {
    await site.publish(edit);
    for (let ms = 0; ms < 4 * HOLD; ms += 100) {
      if (left !== undefined && site.disk === first) await site.restart(left);
      await site.run(100);
    }
  }
  const at = `power loss at call ${call}`;
  assertEquals(site.sink("3a").had, ["a=1", "a=2", "a=2 b=good"], at);
  assertEquals(site.sink("2a").had.indexOf("a=2 b=good"), site.sink("2a").had.length - 1, at);
  assertEquals([site.alerts, site.store.findings()], [[], []], at);
  return left !== undefined;
}

for (const rollback of [false, true]) {
  Deno.test(`resume: a rejected change never spreads after a power loss (rollback: ${rollback})`, async () => {
    let call = 1;
    while (!isSampled(call) || await cutAt(call, rollback)) call++;
    assert(call > 100, `only ${call} calls`);
  });
}

Deno.test("resume: an I/O error at any call blocks no wave and loses no parked change", async () => {
  for (let call = 1, calls = Infinity; call <= calls; call++) {
    await using site = await Site.start();
    site.sink("2c").strict = true;
    calls = 0;
    site.disk.fault = () => {
      if (++calls === call) throw new Error("I/O error");
    };
    await site.publish({ a: "bad" });
    await site.run(4 * HOLD);
    await site.restart(site.disk.afterPowerLoss(() => 0));
    assertEquals(
      [site.served, site.alerts],
      [["a=bad", "a=bad", "a=1"], ["waveStopped"]],
      `call ${call}`,
    );
  }
});

Deno.test("resume: a wave waits a limited time for its peers to reconnect", async () => {
  await using site = await Site.start();
  await site.publish({ a: "2" });
  const restarted = site.restart();
  site.sinks.shift();
  await restarted;
  await site.run(RECONNECT_TIMEOUT - HOLD);
  assertEquals([site.phases[0], site.served[1]], ["returning", "a=1"]);
  await site.run(5 * HOLD);
  assertEquals(site.served[2], "a=2");
  assertEquals(site.disk.names(FOLDER).length, 2, "unused snapshots are removed");
});

Deno.test("resume: restores a damaged snapshot from history, and alerts on damaged state", async () => {
  await using site = await Site.start();
  await site.publish({ a: "2" });
  site.disk.corrupt(`${FOLDER}/${site.disk.names(FOLDER)[0]}`, (bytes) => bytes.subarray(1));
  await site.restart();
  assertEquals([site.served, site.alerts], [["a=2", "a=1", "a=1"], []]);
  site.disk.corrupt(`${FOLDER}/state`, (bytes) => bytes.with(-5, 0x30 + (bytes.at(-5)! + 1) % 8));
  await site.restart();
  assertEquals([site.served, site.alerts], [["a=2", "a=2", "a=2"], ["rolloutLost"]]);
});

Deno.test("resume: on a failing disk, serves a pin, reports it unsaved and saves it later", async () => {
  await using site = await Site.start();
  const id = await site.publish({ a: "2" });
  await site.publish({ a: "3" });
  site.disk.fault = () => Promise.reject(new Error("I/O error"));
  assertMatch(
    (await site.rollout.pin(id)).message,
    /not saved yet and would be lost on restart.*I\/O error/,
  );
  assertEquals([site.served[2], site.alerts], ["a=2", ["rolloutUnsaved", "pinned"]]);
  site.disk.fault = () => {};
  await site.run(5000);
  await site.restart();
  assertEquals([site.served[0], site.alerts], ["a=2", ["pinned"]]);
});

Deno.test("resume: detects removed files and saves them again", async () => {
  await using site = await Site.start();
  const names = site.disk.names(FOLDER);
  assert(await site.store.check());
  await site.disk.remove(`${FOLDER}/${names[0]}`);
  assert(!await site.store.check());
  await site.store.reopen({ signal: new AbortController().signal });
  assertEquals(site.disk.names(FOLDER), names);
});
