import { assertEquals, assertRejects } from "@std/assert";
import { TimeoutFileSystem } from "../../../lib/core/store/timeout_file_system.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { SimulatedDisk } from "./simulated_disk.ts";
import { FLEET_STATE, StateFile } from "../../../lib/core/store/state_file.ts";

/** Creates a disk on which `operation` blocks until the test releases it. */
function slow(operation: string) {
  const files = new SimulatedDisk();
  const { promise, resolve: letGo } = Promise.withResolvers<void>();
  files.fault = (done) => done === operation ? promise : undefined;
  const clock = new FakeClock();
  const timed = new TimeoutFileSystem(files, { sleep: (ms, signal) => clock.sleep(ms, signal) });
  return { files, clock, timed, letGo };
}

Deno.test("timeout file system: passes timely results through and leaves no timer", async () => {
  const { timed, clock } = slow("nothing");
  assertEquals(await timed.makeFolder("/a"), true);
  {
    await using file = await timed.create("/a/b");
    await file.write(new Uint8Array([1, 2, 3]));
    await file.sync();
  }
  await timed.rename("/a/b", "/a/c");
  assertEquals(await timed.read("/a/c", 2), new Uint8Array([1, 2]));
  assertEquals([await timed.size("/a/c"), await timed.list("/a")], [3, ["c"]]);
  await assertRejects(() => timed.read("/a/b"), Deno.errors.NotFound);
  await timed.remove("/a/c");
  await timed.syncFolder("/a");
  assertEquals(clock.sleeping, 0);
});

Deno.test("timeout file system: times out after 30 s, then fails fast while the call hangs", async () => {
  const { timed, clock, letGo } = slow("list");
  const hanging = assertRejects(() => timed.list("/"), Deno.errors.TimedOut, "within 30 s");
  await clock.advance(29_999);
  await timed.makeFolder("/a");
  await clock.advance(1);
  await hanging;
  await assertRejects(() => timed.makeFolder("/b"), Deno.errors.TimedOut, "is not responding");
  letGo();
  await settle();
  assertEquals(await timed.makeFolder("/b"), true);
});

Deno.test("timeout file system: closes a file that opens after the timeout", async () => {
  const { files, timed, clock, letGo } = slow("create");
  const create = files.create.bind(files);
  let closed = 0;
  files.create = async (path) => {
    const file = await create(path);
    return { ...file, [Symbol.asyncDispose]: () => Promise.resolve(void closed++) };
  };
  const hanging = assertRejects(() => timed.create("/a"), Deno.errors.TimedOut);
  await clock.advance(30_000);
  await hanging;
  letGo();
  await settle();
  assertEquals(closed, 1);
});

for (const isInTime of [true, false]) {
  const outcome = isInTime ? "waits for an unfinished write" : "stops a write that takes too long";
  Deno.test(`timeout file system: closing ${outcome}`, async () => {
    const { files, timed, clock, letGo } = slow("list");
    await timed.makeFolder("/store");
    const saving = new StateFile(FLEET_STATE, "/store", { files: timed }).save(["site"]);
    const atClose = timed[Symbol.asyncDispose]().then(() => {
      files.fault = () => undefined;
      return files.list("/store");
    });
    await clock.advance(isInTime ? 500 : 1000);
    letGo();
    await saving;
    await clock.advance(100);
    const expected = isInTime ? ["fleet.state"] : [];
    assertEquals(await atClose, expected);
    assertEquals(await files.list("/store"), expected);
  });
}
