import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { openStore, type OpenStoreOptions } from "../../../lib/core/store/open_store.ts";
import { type lockStore, StoreLockedError } from "../../../lib/core/store/store_lock.ts";
import { SimulatedDisk } from "./simulated_disk.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";

const { signal } = new AbortController();
const FOLDER = "/var/store";
const OWNER = { pid: 4711, host: "edge-1", started: "2026-01-02T03:04:05.000Z" };

/** A fake lock that counts its holders. */
class Lock {
  held = 0;
  readonly take: typeof lockStore = () => {
    this.held++;
    return Promise.resolve({
      abandonedBy: undefined,
      unenforced: undefined,
      isInPlace: () => Promise.resolve(true),
      [Symbol.asyncDispose]: () => {
        this.held--;
        return Promise.resolve();
      },
    });
  };
}

function options(files: SimulatedDisk, lock = new Lock()): OpenStoreOptions {
  return { files, lock: lock.take, owner: OWNER, now: () => 0 };
}

async function withOneSnapshot(): Promise<SimulatedDisk> {
  const files = new SimulatedDisk();
  await using opened = await openStore(FOLDER, options(files));
  await opened.store.save(snapshotOf({ "a/b": "saved" }), { signal });
  return files;
}

Deno.test("open store: locks a writable folder until disposal", async () => {
  const lock = new Lock();
  const files = await withOneSnapshot();
  {
    await using opened = await openStore(FOLDER, options(files, lock));
    assertEquals([lock.held, opened.store.durable], [1, true]);
    assertEquals(opened.store.place, FOLDER);
    assertEquals((await opened.store.load())?.snapshot.id, snapshotOf({ "a/b": "saved" }).id);
    assertEquals(opened.store.findings(), []);
  }
  assertEquals(lock.held, 0);
});

Deno.test("open store: rejects a locked store instead of falling back to memory", async () => {
  const files = await withOneSnapshot();
  const lock = () => Promise.reject(new StoreLockedError(FOLDER, OWNER));
  await assertRejects(() => openStore(FOLDER, { ...options(files), lock }), StoreLockedError);
});

Deno.test("open store: serves a read-only folder from memory and reports it", async () => {
  const files = await withOneSnapshot();
  files.fault = (operation) => {
    if (["create", "rename", "remove"].includes(operation)) {
      throw new Error("Read-only file system (os error 30)");
    }
  };
  const lock = () => Promise.reject(new Error("Read-only file system (os error 30)"));
  const reported: string[] = [];
  await using opened = await openStore(FOLDER, {
    ...options(files),
    lock,
    onFinding: (finding) => reported.push(finding.message),
  });
  const { store } = opened;
  assertEquals(store.durable, false);
  assertEquals((await store.load())?.snapshot.id, snapshotOf({ "a/b": "saved" }).id);
  const [finding] = store.findings();
  assertEquals([finding?.rule, finding?.position?.file], ["store/unwritable", FOLDER]);
  assertStringIncludes(finding!.message, "Read-only file system");
  assertStringIncludes(finding!.message, "memory");
  assertEquals(reported, [finding!.message]);
  await store.save(snapshotOf({ "a/b": "new" }), { signal });
  assertEquals((await store.load())?.snapshot.id, snapshotOf({ "a/b": "new" }).id);
});

Deno.test("open store: falls back to an empty memory store if the folder cannot be created", async () => {
  const files = new SimulatedDisk();
  files.fault = (operation) => {
    if (operation === "makeFolder") throw new Deno.errors.PermissionDenied("os error 13");
  };
  const lock = new Lock();
  await using opened = await openStore(FOLDER, options(files, lock));
  assertEquals(await opened.store.load(), undefined);
  assertEquals(opened.store.findings().map((f) => f.rule), ["store/unwritable"]);
  assertEquals(lock.held, 0);
});

Deno.test("open store: releases the lock if the folder fails after locking", async () => {
  const files = new SimulatedDisk();
  files.fault = (operation) => {
    if (operation === "list") throw new Error("os error 5");
  };
  const lock = new Lock();
  await using opened = await openStore(FOLDER, options(files, lock));
  assertEquals([opened.store.durable, lock.held], [false, 0]);
});

Deno.test("open store: uses a file system without locks and reports it", async () => {
  const files = await withOneSnapshot();
  const lock = new Lock();
  const take: typeof lockStore = async (folder, owner) => {
    const held = await lock.take(folder, owner);
    return { ...held, abandonedBy: OWNER, unenforced: "os error 95" };
  };
  await using opened = await openStore(FOLDER, { ...options(files), lock: take });
  assert(opened.store.durable);
  assertEquals(opened.abandonedBy, OWNER);
  assertEquals(opened.store.findings().map((f) => f.rule), ["store/unlocked"]);
});

Deno.test("open store: locks the folder and saves the served snapshot once it is writable", async () => {
  const files = await withOneSnapshot();
  const lock = new Lock();
  let fails = true;
  const take: typeof lockStore = (folder, owner) =>
    fails
      ? Promise.reject(new Error("Read-only file system (os error 30)"))
      : lock.take(folder, owner);
  {
    await using opened = await openStore(FOLDER, { ...options(files), lock: take });
    const { store, ownership: hold } = opened;
    const meanwhile = snapshotOf({ "a/b": "meanwhile" });
    await store.save(meanwhile, { signal });
    await assertRejects(() => hold.keep(), Error, "os error 30");
    assertEquals([await store.check(), store.durable], [false, false]);
    fails = false;
    assertEquals(await hold.keep(), false);
    await store.reopen({ signal });
    assertEquals([await store.check(), store.durable, lock.held], [true, true, 1]);
    assertEquals([store.place, store.findings()], [FOLDER, []]);
    assertEquals((await store.load())?.snapshot.id, meanwhile.id);
    await store.save(snapshotOf({ "a/b": "after" }), { signal });
  }
  assertEquals(lock.held, 0);
  await using next = await openStore(FOLDER, options(files.afterKill()));
  assertEquals((await next.store.load())?.snapshot.id, snapshotOf({ "a/b": "after" }).id);
  assertEquals((await next.store.list()).length, 3);
});

Deno.test("open store: keeps a snapshot that is saved during the switch to disk", async () => {
  const files = new SimulatedDisk();
  files.fault = () => Promise.reject(new Error("read-only"));
  await using opened = await openStore(FOLDER, options(files));
  const { store, ownership: hold } = opened;
  await store.save(snapshotOf({ "a/b": "before" }), { signal });
  const during = snapshotOf({ "a/b": "during" });
  files.fault = async (operation) => {
    if (operation !== "rename") return;
    files.fault = () => {};
    await store.save(during, { signal });
  };
  await hold.keep();
  await store.reopen({ signal });
  assert(store.durable);
  await using next = await openStore(FOLDER, options(files.afterKill()));
  assertEquals((await next.store.load())?.snapshot.id, during.id);
});
