import { assertEquals, assertRejects } from "@std/assert";
import { CacheFolder } from "../../../lib/core/store/cache_folder.ts";
import { FileStore } from "../../../lib/core/store/file_store.ts";
import { freeingWhenFull } from "../../../lib/core/store/freeing_file_system.ts";
import { probeFolder } from "../../../lib/core/store/probe_folder.ts";
import { StoredFileError } from "../../../lib/core/store/sections.ts";
import { anEntry, snapshotOf } from "../view/istio_objects.ts";
import { SimulatedDisk } from "./simulated_disk.ts";

const FULL = Object.assign(new Error("no space left on device"), { code: "ENOSPC" });

function setUp(mayWrite = () => Promise.resolve()) {
  const disk = new SimulatedDisk();
  const most = { files: 3, bytes: 100 };
  const cache = new CacheFolder("/cache", { files: disk, names: /^\w$/, most, mayWrite });
  return { disk, cache, files: freeingWhenFull(disk, () => cache.clear()) };
}

function entry(name, size = 10) {
  return { name, leastBytes: 0, encode: () => Array(size / 10).fill(new Uint8Array(10)) };
}

/** Makes the disk full for as long as the cache has a file. */
function fillWithCache(disk, failing) {
  disk.fault = (operation, path) => {
    const isOther = operation === failing && !path.startsWith("/cache");
    if (isOther && disk.names("/cache").length > 0) throw FULL;
  };
}

Deno.test("cache folder: keeps the first files that fit, and leaves others' files", async () => {
  const { disk, cache } = setUp();
  await cache.replace([..."aabcd"].map((name) => entry(name)));
  assertEquals(disk.names("/cache"), ["a", "b", "c"]);
  await disk.create("/cache/notes.txt");
  await cache.replace([entry("a"), entry("e", 100), entry("f", 90)]);
  assertEquals(disk.names("/cache"), ["a", "f", "notes.txt"]);

  disk.corrupt("/cache/a", () => new Uint8Array(101));
  await assertRejects(() => cache.read("a"), StoredFileError, "too large");
  await cache.clear();
  assertEquals(disk.names("/cache"), ["notes.txt"]);
});

Deno.test("cache folder: writes nothing without the lock, or if nothing is new", async () => {
  let isOwner = true;
  const { disk, cache } = setUp(() => isOwner ? Promise.resolve() : Promise.reject(FULL));
  await cache.replace([entry("a"), entry("b")]);
  isOwner = false;
  await cache.replace([entry("a")]);
  await assertRejects(() => cache.replace([entry("c")]), Error, FULL.message);
  assertEquals([disk.names("/cache"), cache.written], [["a", "b"], 20]);
});

Deno.test("cache folder: leaves no part of a file that fails or is cancelled", async () => {
  const { disk, cache } = setUp();
  disk.fault = (operation) => operation === "write" ? Promise.reject(FULL) : undefined;
  await assertRejects(() => cache.replace([entry("a")]), Error, FULL.message);
  disk.fault = (operation) => operation === "write" ? cache.cancel() : undefined;
  await cache.replace([entry("b", 50)]);
  assertEquals([disk.names("/cache"), cache.written], [[], 20]);
});

Deno.test("full disk: the cache goes before any snapshot, and the save succeeds", async () => {
  for (const failing of ["create", "write", "rename"]) {
    const { disk, cache, files } = setUp();
    const store = await FileStore.open("/store", { files, now: () => 0 });
    const [first, second] = ["one", "two"].map((name) =>
      snapshotOf({ ServiceEntry: { "a/web": anEntry([`${name}.test`]) } })
    );
    await store.save(snapshotOf({}), new AbortController());
    await store.save(first, new AbortController());
    await cache.replace([entry("a")]);
    fillWithCache(disk, failing);
    await store.save(second, new AbortController());
    const reopened = await FileStore.open("/store", { files: disk, now: () => 0 });
    assertEquals((await reopened.load()).snapshot.id, second.id);
    assertEquals([(await reopened.list()).length, reopened.findings()], [3, []]);
  }
});

Deno.test("full disk: an append continues where it stopped, and the probe passes", async () => {
  const { disk, cache, files } = setUp();
  await (await files.create("/journal")).write(Uint8Array.of(1, 2));
  const journal = await files.append("/journal");
  await journal.write(Uint8Array.of(3));
  fillWithCache(disk, "write");
  await cache.replace([entry("a")]);
  await journal.write(Uint8Array.of(4, 5, 6, 7));
  assertEquals([...await disk.read("/journal")], [1, 2, 3, 4, 5, 6, 7]);

  await cache.replace([entry("a")]);
  await probeFolder("/", files);
  assertEquals(disk.names("/cache"), []);
});

Deno.test("full disk: a file that is being cached goes too, and other causes remain", async () => {
  const { disk, cache, files } = setUp();
  await disk.makeFolder("/cache");
  fillWithCache(disk, "create");
  const { fault } = disk;
  let creating;
  disk.fault = (operation, path) => {
    if (operation === "write") creating ??= files.create("/other");
    return fault(operation, path);
  };
  await cache.replace([entry("a", 100)]);
  await creating;
  assertEquals([disk.names("/"), disk.names("/cache")], [["cache", "other"], []]);

  disk.fault = (operation) => operation === "create" ? Promise.reject(FULL) : undefined;
  await assertRejects(() => files.create("/third"), Error, FULL.message);
});
