import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { disk, type FileSystem } from "../../../lib/core/store/file_system.ts";
import { FileStore, type FileStoreOptions } from "../../../lib/core/store/file_store.ts";
import { StoreError } from "../../../lib/core/store/store.ts";
import { NO_ORIGINS, sourceOf } from "../../../lib/core/snapshot/snapshot.ts";
import { cpuTime, RESOLUTION } from "../../cpu_time.ts";
import { fullTest } from "../../scale.ts";
import { SimulatedDisk } from "./simulated_disk.ts";
import { contentOf, largeSnapshot, snapshotOf } from "../snapshot/snapshots.ts";

const { signal } = new AbortController();
const FOLDER = "/var/store";
const SNAPSHOTS = `${FOLDER}/snapshots`;

function open(
  files: SimulatedDisk,
  options: Partial<FileStoreOptions> = {},
): Promise<FileStore> {
  return FileStore.open(FOLDER, { files, now: () => 1000, ...options });
}

const numbered = (i: number) => snapshotOf({ "a/b": String(i) });

async function filled(count: number, options: Partial<FileStoreOptions> = {}) {
  const files = new SimulatedDisk();
  await using store = await open(files, options);
  for (let i = 0; i < count; i++) await store.save(numbered(i), { signal });
  return files;
}

async function newestId(files: SimulatedDisk): Promise<string | undefined> {
  await using store = await open(files.afterKill());
  return (await store.load())?.snapshot.id;
}

Deno.test("file store: loads a saved snapshot after reopening on a real disk", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const options = { files: disk, now: Date.now };
    const snapshot = largeSnapshot(700);
    {
      await using store = await FileStore.open(`${folder}/new/store`, options);
      assertEquals(await store.load(), undefined);
      const report = await store.save(snapshot, { signal });
      assert(report.written && report.bytes > 700 * 600);
    }
    await using store = await FileStore.open(`${folder}/new/store`, options);
    assertEquals(contentOf((await store.load())!.snapshot), contentOf(snapshot));
    const [entry] = await store.list();
    assertEquals([entry?.id, entry?.resources, entry?.sequence], [snapshot.id, 700, 1]);
    assertEquals(store.findings(), []);
    const { mode } = await Deno.stat(`${folder}/new/store/snapshots`);
    if (Deno.build.os !== "windows") assertEquals(mode! & 0o077, 0);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("file store: an empty folder has no snapshots", async () => {
  await using store = await open(new SimulatedDisk());
  assertEquals(await store.load(), undefined);
  assertEquals(await store.list(), []);
  assertEquals(await store.read("0123456789abcdef"), undefined);
});

Deno.test("file store: writes, syncs and renames the file, then syncs the folder", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  files.log.length = 0;
  const snapshot = numbered(0);
  await store.save(snapshot, { signal });
  const name = `000000000001-${snapshot.id}.snapshot`;
  assertEquals(files.log.filter((line) => !line.startsWith("write")), [
    `create ${name}.tmp`,
    `sync ${name}.tmp`,
    `rename ${name}`,
    `syncFolder snapshots`,
  ]);
});

Deno.test("file store: skips saving a snapshot that is already the newest", async () => {
  const files = new SimulatedDisk();
  {
    await using store = await open(files);
    await store.save(numbered(0), { signal });
    assertEquals(await store.save(numbered(0), { signal }), { written: false, bytes: 0 });
  }
  await using store = await open(files);
  await store.load();
  assertEquals((await store.save(numbered(0), { signal })).written, false);
  assertEquals(files.names(SNAPSHOTS).length, 1);
  await store.save(numbered(1), { signal });
  assertEquals((await store.save(numbered(0), { signal })).written, true);
  assertEquals((await store.load())?.snapshot.id, numbered(0).id);
});

Deno.test("file store: keeps the newest 20 snapshots", async () => {
  const files = await filled(25);
  assertEquals(files.names(SNAPSHOTS).length, 20);
  await using store = await open(files);
  const ids = (await store.list()).map((entry) => entry.id);
  assertEquals(ids, Array.from({ length: 20 }, (_, i) => numbered(24 - i).id));
  assertEquals((await store.read(numbered(7).id))?.snapshot.id, numbered(7).id);
  assertEquals(await store.read(numbered(4).id), undefined);
});

Deno.test("file store: keeps the order when the clock moves backwards", async () => {
  let time = 5000;
  const files = await filled(3, { now: () => time -= 1000 });
  await using store = await open(files);
  const stored = await store.load();
  assertEquals([stored?.snapshot.id, stored?.savedAt], [numbered(2).id, 2000]);
});

Deno.test("file store: sets aside and reports a damaged file, and loads the previous one", async () => {
  const files = await filled(3);
  const name = `000000000003-${numbered(2).id}.snapshot`;
  files.corrupt(`${SNAPSHOTS}/${name}`, (bytes) => {
    bytes[bytes.length >> 1]! ^= 1;
    return bytes;
  });
  const reported: string[] = [];
  await using store = await open(files, { onFinding: (finding) => reported.push(finding.rule) });
  assertEquals((await store.load())?.snapshot.id, numbered(1).id);
  const [finding, ...more] = store.findings();
  assertEquals([finding?.rule, more.length, reported], ["store/damaged", 0, ["store/damaged"]]);
  assertEquals(finding?.position?.file, `${SNAPSHOTS}/${name}`);
  assertStringIncludes(finding?.hint ?? "", `${name}.damaged`);
  assert(files.names(SNAPSHOTS).includes(`${name}.damaged`));
  // The damaged file's sequence number is not reused.
  await store.save(numbered(9), { signal });
  assertEquals((await store.list())[0]?.sequence, 4);
});

Deno.test("file store: treats truncated, empty and huge files as damaged, and keeps five", async () => {
  const files = await filled(9);
  const names = files.names(SNAPSHOTS);
  names.slice(2).forEach((name, i) => {
    files.corrupt(`${SNAPSHOTS}/${name}`, (bytes) => bytes.subarray(0, i * 100));
  });
  const size = files.size.bind(files);
  files.size = async (path) => path.endsWith(names[1]!) ? 2 ** 40 : await size(path);
  await using store = await open(files);
  assertEquals((await store.load())?.snapshot.id, numbered(0).id);
  assertEquals(store.findings().length, 8);
  assertEquals(files.names(SNAPSHOTS).filter((name) => name.endsWith(".damaged")).length, 5);
});

Deno.test("file store: loads nothing but still saves when every file is damaged", async () => {
  const files = await filled(2);
  for (const name of files.names(SNAPSHOTS)) {
    files.corrupt(`${SNAPSHOTS}/${name}`, (bytes) => bytes.fill(0));
  }
  await using store = await open(files);
  assertEquals(await store.load(), undefined);
  await store.save(numbered(5), { signal });
  assertEquals((await store.load())?.snapshot.id, numbered(5).id);
});

Deno.test("file store: reports a file from a newer release and never prunes it", async () => {
  const files = await filled(2);
  const [, newer] = files.names(SNAPSHOTS);
  const text = new TextEncoder().encode("pinnace-snapshot 99 {}\nwhatever");
  files.corrupt(`${SNAPSHOTS}/${newer}`, () => text);
  await using store = await open(files, { keep: 1 });
  assertEquals((await store.load())?.snapshot.id, numbered(0).id);
  assertEquals(store.findings().map((f) => f.rule), ["store/newer"]);
  assertStringIncludes(store.findings()[0]!.message, "newer release");
  for (const i of [7, 8, 9]) await store.save(numbered(i), { signal });
  assertEquals(files.names(SNAPSHOTS), [newer!, `000000000005-${numbered(9).id}.snapshot`]);
});

Deno.test("file store: removes leftover temporary files but not unrelated files", async () => {
  const files = await filled(1);
  const left = `000000000007-${numbered(3).id}.snapshot.tmp`;
  for (const name of [left, "notes.txt", "1-a.snapshot"]) {
    await using _ = await files.create(`${SNAPSHOTS}/${name}`);
  }
  await using store = await open(files);
  await store.save(numbered(4), { signal });
  assertEquals(files.names(SNAPSHOTS), [
    `000000000001-${numbered(0).id}.snapshot`,
    `000000000008-${numbered(4).id}.snapshot`,
    "1-a.snapshot",
    "notes.txt",
  ]);
});

Deno.test("file store: a full disk at any step keeps the stored snapshot and allows a retry", async () => {
  for (let at = 1;; at++) {
    const files = await filled(1);
    await using store = await open(files);
    await store.load();
    let count = 0;
    files.fault = () => {
      if (++count === at) throw new Error("No space left on device (os error 28)");
    };
    let failed: unknown;
    await store.save(numbered(1), { signal }).catch((error) => failed = error);
    files.fault = () => {};
    if (failed === undefined) {
      assertEquals(at, 6, "create, write, sync, rename and the folder sync each failed once");
      return;
    }
    assert(failed instanceof StoreError, String(failed));
    assertStringIncludes(failed.message, "No space left on device");
    assert(
      files.names(SNAPSHOTS).every((name) => !name.endsWith(".tmp")),
      "a temporary file remains",
    );
    const found = await newestId(files);
    assert([numbered(0).id, numbered(1).id].includes(found!));
    assertEquals((await store.save(numbered(1), { signal })).written, true);
    assertEquals(await newestId(files), numbered(1).id);
  }
});

Deno.test("file store: repeated save failures do not accumulate files", async () => {
  for (const failing of ["create", "write", "sync", "rename", "syncFolder"]) {
    const files = await filled(2, { keep: 2 });
    await using store = await open(files, { keep: 2 });
    files.fault = (operation) => {
      if (operation === failing) throw new Error("Input/output error (os error 5)");
    };
    for (let i = 0; i < 30; i++) {
      await assertRejects(() => store.save(numbered(i % 7), { signal }), StoreError, "os error 5");
    }
    assert(files.names(SNAPSHOTS).length <= 3, `${failing}: ${files.names(SNAPSHOTS)}`);
    assert((await store.list()).length <= 3);
    files.fault = () => {};
    await store.save(numbered(9), { signal });
    assertEquals((await store.load())?.snapshot.id, numbered(9).id);
  }
});

Deno.test("file store: skips an unreadable file without setting it aside", async () => {
  const files = await filled(2);
  const names = files.names(SNAPSHOTS);
  files.fault = (operation, path) => {
    if (operation === "read" && path.endsWith(names[1]!)) throw new Error("os error 5");
  };
  {
    await using store = await open(files);
    assertEquals((await store.load())?.snapshot.id, numbered(0).id);
    assertEquals(store.findings().map((f) => f.rule), ["store/unreadable"]);
  }
  assertEquals(files.names(SNAPSHOTS), names);
  assertEquals(await newestId(files), numbered(1).id);
});

Deno.test("file store: names the folder when it cannot be created or read", async () => {
  for (const failing of ["makeFolder", "list", "syncFolder"]) {
    const files = new SimulatedDisk();
    files.fault = (operation) => {
      if (operation === failing) throw new Deno.errors.PermissionDenied("os error 13");
    };
    await assertRejects(() => open(files), StoreError, FOLDER);
  }
});

Deno.test("file store: an aborted save leaves the store unchanged", async () => {
  for (const operation of ["create", "write", "sync"]) {
    const files = await filled(1);
    await using store = await open(files);
    const controller = new AbortController();
    files.fault = (done) =>
      done === operation ? controller.abort(new Error("given up")) : undefined;
    const save = store.save(numbered(1), { signal: controller.signal });
    await assertRejects(() => save, Error, "given up");
    files.fault = () => {};
    assertEquals(files.names(SNAPSHOTS).length, 1);
    assertEquals(await newestId(files), numbered(0).id);
  }
});

/** Returns the CPU time of a save, and that of its longest turn of the event loop. */
async function timeSave(services: number) {
  const folder = await Deno.makeTempDir();
  try {
    await using store = await FileStore.open(folder, { files: disk, now: Date.now });
    const snapshot = largeSnapshot(services);
    const readings = [cpuTime()];
    const timer = setInterval(() => readings.push(cpuTime()), 1);
    await store.save(snapshot, { signal });
    clearInterval(timer);
    assert(readings.length > 1, "the save never yielded to the event loop");
    readings.push(cpuTime());
    const turns = readings.slice(1).map((reading, at) => reading - readings[at]!);
    return { longest: Math.max(...turns), whole: readings.at(-1)! - readings[0]! };
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

fullTest("file store: saving many services does not block the event loop for long", async () => {
  let services = 10_000;
  const shares = [];
  while (shares.length < 5) {
    const { longest, whole } = await timeSave(services);
    // The share of a save that ends within a few steps of the clock cannot be measured.
    if (whole < 5 * RESOLUTION) services *= 2;
    else shares.push(longest / whole);
  }
  // A full garbage collection can raise or lower the share of one save.
  const median = shares.toSorted((one, other) => one - other)[2]!;
  assert(median <= 0.5, `the longest turns took ${shares.join(", ")} of a save`);
});

Deno.test("file store: prunes history to fit the next snapshot on a full disk", async () => {
  const folder = await Deno.makeTempDir();
  const cap = 20_000;
  const used = () =>
    [...Deno.readDirSync(`${folder}/snapshots`)]
      .reduce((sum, { name }) => sum + Deno.statSync(`${folder}/snapshots/${name}`).size, 0);
  const small: FileSystem = {
    ...disk,
    async create(path) {
      const file = await disk.create(path);
      return {
        async write(bytes) {
          const full = Object.assign(new Error("No space left on device"), { code: "ENOSPC" });
          if (used() + bytes.length > cap) throw full;
          await file.write(bytes);
        },
        sync: () => file.sync(),
        [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
      };
    },
  };
  try {
    await using store = await FileStore.open(folder, { files: small, now: Date.now });
    for (let i = 0; i < 60; i++) {
      const snapshot = largeSnapshot(5, 100 + i);
      await store.save(snapshot, { signal });
      assertEquals((await store.load())?.snapshot.id, snapshot.id);
    }
    assert(used() <= cap);
    await assertRejects(
      () => store.save(largeSnapshot(100), { signal }),
      StoreError,
      "cannot save snapshot",
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("file store: saves new origins of a snapshot, and lists it once", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  const save = async (source: string) => {
    const owned = NO_ORIGINS.patch([{ name: "a/b", version: source, bytes: new Uint8Array() }], []);
    const origins = new Map([["ServiceEntry", owned]]);
    return (await store.save({ ...numbered(0), origins }, { signal })).written;
  };
  assertEquals([await save("fra"), await save("fra"), await save("ams")], [true, false, true]);
  assertEquals((await store.list()).length, 1);
  await using reopened = await open(files.afterKill());
  assertEquals(sourceOf((await reopened.load())!.snapshot.origins, "ServiceEntry", "a/b"), "ams");
});
