import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { FileSourceStore } from "../../../lib/sources/ingest/store/source_store.ts";
import { disk, type FileSystem } from "../../../lib/core/store/file_system.ts";
import { openStore } from "../../../lib/core/store/open_store.ts";
import { readSnapshotFile, storedFiles } from "../../../lib/core/store/stored_file.ts";
import { StoreError, type StoreTrouble } from "../../../lib/core/store/store.ts";
import { lockStore, StoreLockedError } from "../../../lib/core/store/store_lock.ts";
import { CHECK_INTERVAL, PROBE_INTERVAL, StoreWatch } from "../../../lib/core/store/store_watch.ts";
import { until } from "../../interop/lib/wait.ts";
import { contentOf, stored } from "../../sources/ingest/sets.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";

const { signal } = new AbortController();
const OWNER = { pid: 1, host: "edge-1", started: "2026-01-02T03:04:05.000Z" };
const OTHER_OWNER = { ...OWNER, pid: 2 };

/**
 * Creates a watched store on the real disk with one snapshot and one source set. `state.fault` runs
 * before each file is created.
 */
async function bench() {
  const parent = await Deno.makeTempDir();
  const folder = `${parent}/store`;
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(parent, { recursive: true }));
  const state = { fault: () => {} };
  const files: FileSystem = {
    ...disk,
    create(path) {
      state.fault();
      return disk.create(path);
    },
  };
  const options = { files, lock: lockStore, owner: OWNER, now: () => 0 };
  const { ownership: hold, store } = stack.use(await openStore(folder, options));
  const mayWrite = () => hold.verify();
  const sources = stack.use(await FileSourceStore.open(folder, { files, mayWrite }));
  const [one, set] = [snapshotOf({ "a/b": "1" }), stored("edge", { "a/b": "1" })];
  await store.save(one, { signal });
  await sources.save(set);
  const clock = new FakeClock();
  const troubles: (StoreTrouble | undefined)[] = [];
  const remade: string[] = [];
  stack.use(
    new StoreWatch({
      place: folder,
      ownership: hold,
      parts: [store, sources],
      now: () => clock.now(),
      sleep: (ms, until) => clock.sleep(ms, until),
      onTrouble: (trouble) => troubles.push(trouble),
      onRestored: (message) => remade.push(message),
    }),
  );
  /** Runs one check, including any repair. */
  const look = async () => {
    await clock.advance(CHECK_INTERVAL);
    await until("the check has finished", () => clock.sleeping === 1, { every: 1 });
  };
  const all = stack.move();
  const asyncDispose = () => all.disposeAsync();
  return {
    ...{ folder, store, sources, one, set, clock, troubles, remade, look, state },
    [Symbol.asyncDispose]: asyncDispose,
  };
}

/** Returns the snapshot id and the source sets that a restart would load. */
async function onDisk(folder: string) {
  const [newest] = storedFiles(folder);
  await using sources = await FileSourceStore.open(folder, { files: disk });
  return {
    id: newest === undefined ? undefined : readSnapshotFile(newest).snapshot.id,
    sets: (await sources.load()).map(contentOf),
  };
}

Deno.test("store watch: leaves a healthy store unchanged and removes its probe file", async () => {
  await using b = await bench();
  const before = storedFiles(b.folder);
  for (let i = 0; i < 3; i++) await b.look();
  assertEquals([b.troubles, b.remade], [[], []]);
  assertEquals(storedFiles(b.folder), before);
  assertEquals([...Deno.readDirSync(`${b.folder}/snapshots`)].length, 1);
});

Deno.test("store watch: probes an idle store once in ten minutes, and finds a full disk", async () => {
  await using b = await bench();
  await b.look();
  let created = 0;
  b.state.fault = () => {
    created++;
    throw Object.assign(new Error("No space left on device"), { code: "ENOSPC" });
  };
  for (let at = CHECK_INTERVAL; at < PROBE_INTERVAL; at += CHECK_INTERVAL) await b.look();
  assertEquals([created, b.troubles], [0, []]);
  await b.look();
  assertStringIncludes(b.troubles.at(-1)!.hint, "free up disk space");
});

Deno.test("store watch: a failed save is reported at the next check", async () => {
  const saves = [
    (b) => b.store.save(snapshotOf({ "a/b": "2" }), { signal }),
    (b) => b.sources.save(stored("other", { "a/c": "1" })),
  ];
  for (const save of saves) {
    await using b = await bench();
    await b.look();
    b.state.fault = () => {
      throw Object.assign(new Error("Read-only file system"), { code: "EROFS" });
    };
    await assertRejects(() => save(b), StoreError);
    await b.look();
    assertStringIncludes(b.troubles.at(-1)!.hint, "remount the disk");
  }
});

Deno.test("store watch: recreates, locks and refills a removed folder", async () => {
  await using b = await bench();
  await b.look(); // the checks after the first only read
  for (const gone of ["", "/snapshots", "/received", "/lock"]) {
    await Deno.remove(b.folder + gone, { recursive: true });
    await b.look();
    assertEquals(await onDisk(b.folder), { id: b.one.id, sets: [contentOf(b.set)] }, gone);
    await assertRejects(() => lockStore(b.folder, OTHER_OWNER), StoreLockedError);
  }
  assertEquals([b.troubles, b.remade.length], [[], 4]);
  assertStringIncludes(b.remade[0]!, b.folder);
  const two = snapshotOf({ "a/b": "2" });
  await b.store.save(two, { signal });
  assertEquals((await onDisk(b.folder)).id, two.id);
});

Deno.test("store watch: saves removed files again when their folders still exist", async () => {
  await using b = await bench();
  for (const folder of ["snapshots", "received"]) {
    for (const { name } of Deno.readDirSync(`${b.folder}/${folder}`)) {
      await Deno.remove(`${b.folder}/${folder}/${name}`);
    }
  }
  await b.look();
  assertEquals(await onDisk(b.folder), { id: b.one.id, sets: [contentOf(b.set)] });
});

Deno.test("store watch: does not append a push to an unlinked file", async () => {
  await using b = await bench();
  const next = stored("edge", { "a/b": "1", "a/c": "2" });
  await b.sources.save(next);
  await Deno.remove(`${b.folder}/received`, { recursive: true });
  const later = stored("edge", { "a/b": "1", "a/c": "3" });
  await assertRejects(() => b.sources.save(later), StoreError, "cannot save the resources");
  await b.look();
  await b.sources.save(later);
  assertEquals((await onDisk(b.folder)).sets, [contentOf(later)]);
});

Deno.test("store watch: does not write while another process holds the lock", async () => {
  await using b = await bench();
  const place = `${b.folder}/snapshots`;
  await Deno.rename(b.folder, `${b.folder}.away`);
  await Deno.mkdir(place, { recursive: true });
  const otherLock = await lockStore(b.folder, OTHER_OWNER);
  const two = snapshotOf({ "a/b": "2" });
  await assertRejects(() => b.store.save(two, { signal }), StoreError, "removed or replaced");
  await b.look();
  assertEquals(b.troubles.length, 1);
  assertStringIncludes(b.troubles[0]!.message, "in use by process 2 on edge-1");
  assertEquals([...Deno.readDirSync(place)], []);
  await otherLock[Symbol.asyncDispose]();
  await b.look();
  assertEquals([b.troubles.length, b.troubles[1]], [2, undefined]);
  assertEquals(await onDisk(b.folder), { id: two.id, sets: [contentOf(b.set)] });
});

Deno.test("store watch: reports a full disk once and saves when space is available", async () => {
  await using b = await bench();
  b.state.fault = () => {
    throw Object.assign(new Error("No space left on device (os error 28)"), { code: "ENOSPC" });
  };
  const two = snapshotOf({ "a/b": "2" });
  await assertRejects(() => b.store.save(two, { signal }), StoreError);
  const since = b.clock.now() + CHECK_INTERVAL;
  for (let i = 0; i < 3; i++) await b.look();
  const [trouble, ...more] = b.troubles;
  assertEquals([trouble?.since, more], [since, []]);
  assertStringIncludes(trouble!.message, "os error 28");
  assertStringIncludes(trouble!.hint, "free up disk space");
  b.state.fault = () => {};
  await b.look();
  assertEquals(b.troubles.at(-1), undefined);
  assertEquals((await onDisk(b.folder)).id, two.id);
  assertEquals(b.remade, []);
});

Deno.test("store watch: saves after recovering from EACCES, EROFS or EIO", async () => {
  await using b = await bench();
  for (const code of ["EACCES", "EROFS", "EIO"]) {
    const before = await onDisk(b.folder);
    b.state.fault = () => {
      throw Object.assign(new Error(code), { code });
    };
    const next = snapshotOf({ "a/b": code });
    await assertRejects(() => b.store.save(next, { signal }), StoreError);
    for (let i = 0; i < 3; i++) await b.look();
    assertStringIncludes(b.troubles.at(-1)!.message, code);
    assertEquals(await onDisk(b.folder), before);
    b.state.fault = () => {};
    await b.look();
    assertEquals(b.troubles.at(-1), undefined);
    assertEquals(await onDisk(b.folder), { ...before, id: next.id });
  }
});

Deno.test("store watch: gives a specific hint for each kind of write error", async () => {
  const hints = {
    EROFS: "remount the disk",
    EACCES: "grant the Pinnace user",
    EDQUOT: "free up disk space",
    EIO: "repair the disk",
  };
  await using b = await bench();
  for (const [code, hint] of Object.entries(hints)) {
    b.state.fault = () => {
      throw Object.assign(new Error(code), { code });
    };
    await b.look();
    assertStringIncludes(b.troubles.at(-1)!.hint, hint);
  }
  assert(b.troubles.every((trouble) => trouble?.since === b.troubles[0]!.since));
});

Deno.test("store watch: backs off while saving keeps failing", async () => {
  const clock = new FakeClock();
  const tries: number[] = [];
  let fails = true;
  const troubles: (StoreTrouble | undefined)[] = [];
  await using _ = new StoreWatch({
    place: "/var/store",
    ownership: { keep: () => Promise.resolve(false) },
    parts: [{
      check: () => Promise.resolve(!fails),
      reopen() {
        tries.push(clock.now() - 1_000_000);
        return fails ? Promise.reject(new StoreError("no room")) : Promise.resolve();
      },
    }],
    now: () => clock.now(),
    sleep: (ms, until) => clock.sleep(ms, until),
    onTrouble: (trouble) => troubles.push(trouble),
    onRestored: () => {},
  });
  await clock.advance(300_000);
  assertEquals(tries.slice(0, 5), [5_000, 15_000, 35_000, 75_000, 135_000]);
  assertEquals(troubles.map((trouble) => trouble?.since), [1_005_000]);
  fails = false;
  await clock.advance(65_000);
  assertEquals(troubles.at(-1), undefined);
});
