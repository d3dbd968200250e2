import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import fc from "../../fast_check.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { disk } from "../../../lib/core/store/file_system.ts";
import { FileStore } from "../../../lib/core/store/file_store.ts";
import { makeSnapshot, type Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { storedParts } from "../../../lib/core/store/snapshot_file.ts";
import { readSnapshotFile, storedFiles } from "../../../lib/core/store/stored_file.ts";
import { crashAt, forEveryChoice, SimulatedDisk } from "./simulated_disk.ts";
import { patchable, resource, snapshotOf } from "../snapshot/snapshots.ts";
import { runs } from "../../scale.ts";

const saving = new AbortController();
const SNAPSHOTS = "/store/snapshots";
const SERIES = Array.from({ length: 8 }, (_, at) => patchable({ "a/b": `${at}`, [`a/${at}`]: "" }));

const open = (files: SimulatedDisk, keep = 3) =>
  FileStore.open("/store", { files, now: () => 0, keep });

/** Saves each snapshot. Returns `W` for each whole file and `p` for each patch. */
async function save(store: FileStore, snapshots: readonly Snapshot[]): Promise<string> {
  let fileKinds = "";
  for (const one of snapshots) {
    fileKinds += (await store.save(one, saving)).bytes > 50_000 ? "W" : "p";
  }
  return fileKinds;
}

async function newest(files: SimulatedDisk): Promise<string | undefined> {
  return (await (await open(files)).load())?.snapshot.id;
}

const numbers = (files: SimulatedDisk) => files.names(SNAPSHOTS).map((name) => parseInt(name));
const pathOf = (files: SimulatedDisk, at: number) => `${SNAPSHOTS}/${files.names(SNAPSHOTS)[at]}`;

/** Returns a fault that simulates a full disk once `room` files exist. */
const fullAfter = (files: SimulatedDisk, room: number) => (operation: string) => {
  if (operation !== "create" || numbers(files).length < room) return;
  throw Object.assign(new Error("no space"), { code: "ENOSPC" });
};

Deno.test("patches: follow two whole files, which are kept while a patch needs them", async () => {
  const files = new SimulatedDisk();
  const store = await open(files);
  assertEquals(await save(store, SERIES), "WWpppppp");
  assertEquals(numbers(files), [1, 2, 6, 7, 8]);
  for (const { id } of await store.list()) assertEquals((await store.read(id))?.snapshot.id, id);
  const next = await open(files);
  assertEquals((await next.load())?.snapshot.id, SERIES[7]!.id);
  assertEquals(await save(next, SERIES.slice(0, 3)), "WWp");
  assertEquals(numbers(files), [1, 9, 10, 11]); // 1 is a restore point
});

Deno.test("patches: are replaced by whole files when they grow too large", async () => {
  const entries: Record<string, string> = {};
  const growing = SERIES.map((_, at) =>
    patchable(Object.assign(entries, { [at]: "y".repeat(2500) }))
  );
  assertEquals(await save(await open(new SimulatedDisk()), growing), "WWppWWpp");
});

Deno.test("patches: bases are renewed even if the same few resources keep changing", async () => {
  const toggling = Array.from({ length: 103 }, (_, at) => SERIES[at % 2]!);
  assertEquals(await save(await open(new SimulatedDisk()), toggling), `WW${"p".repeat(98)}WWp`);
});

Deno.test("patches: the next check or save detects truncated bases", async () => {
  for (const checksFirst of [true, false]) {
    const files = new SimulatedDisk();
    const store = await open(files);
    await save(store, SERIES.slice(0, 3));
    for (const at of [0, 1]) files.corrupt(pathOf(files, at), (bytes) => bytes.subarray(0, 1000));
    if (checksFirst) assertEquals([await store.check(), await store.list()], [false, []]);
    // After a check, the snapshot that counted as saved is rewritten too.
    const next = [SERIES[checksFirst ? 2 : 3]!, ...SERIES.slice(4)];
    assertEquals(await save(store, next), "WWppp");
    assertEquals(store.findings().map(({ rule }) => rule), ["store/damaged", "store/damaged"]);
    assertEquals(await newest(files), SERIES[7]!.id);
  }
});

Deno.test("patches: a full disk does not prune the only intact base", async () => {
  const files = new SimulatedDisk();
  const store = await open(files);
  await save(store, SERIES);
  files.corrupt(pathOf(files, 1), (bytes) => bytes.with(9000, 0));
  files.fault = fullAfter(files, 0);
  await assertRejects(() => save(store, SERIES), Error, "no space");
  assertEquals(await newest(files), SERIES[7]!.id);
});

Deno.test("patches: either base restores the snapshot after any sequence of changes", async () => {
  const texts = fc.dictionary(fc.constantFrom("a/a", "a/b", "a/c"), fc.constantFrom("1", "2"));
  const of = (entries: Record<string, string>) =>
    Collection.of("", Object.entries(entries).map((one) => resource(...one)));
  const contentOf = (snapshot: Snapshot) =>
    Array.from(storedParts(snapshot), ([part, all]) => [
      part,
      Array.from(all, ({ name, version, bytes }) => [name, version, bytes[0], bytes.length]),
    ]);
  const states = fc.array(fc.tuple(texts, texts, texts), { minLength: 3, maxLength: 6 });
  const property = fc.property(states, fc.nat(1), async (states, lost) => {
    const snapshots = states.map(([entries, manifests, origins], at) =>
      makeSnapshot({
        ...patchable({ ...entries, "a/at": `${at}` }),
        ...(of(manifests).size > 0 && { manifests: of(manifests) }),
        origins: new Map([["ServiceEntry", of(origins)]]),
        portOrder: { envoy: of(origins), istiod: of(manifests) },
      })
    );
    const files = new SimulatedDisk();
    assert((await save(await open(files), snapshots)).endsWith("p"));
    await files.remove(pathOf(files, lost));
    const stored = await (await open(files)).load();
    assertEquals(contentOf(stored!.snapshot), contentOf(snapshots.at(-1)!));
  });
  await fc.assert(property, runs(60));
});

Deno.test("patches: a damaged file loses only its own snapshot", async () => {
  for (let at = 0; at < 5; at++) {
    const files = new SimulatedDisk();
    await save(await open(files), SERIES);
    files.corrupt(pathOf(files, at), (bytes) => bytes.subarray(0, -1));
    assertEquals(await newest(files), SERIES[at === 4 ? 6 : 7]!.id);
  }
});

Deno.test("patches: a missing base is detected and replaced", async () => {
  const files = new SimulatedDisk();
  const store = await open(files);
  await save(store, SERIES);
  await files.remove(pathOf(files, 0));
  await assertRejects(() => store.check(), Deno.errors.NotFound);
  await store.reopen(saving);
  await files.remove(pathOf(files, 0));
  assert(await store.check());
  assertEquals(await newest(files), SERIES[7]!.id);
});

Deno.test("patches: are neither loaded nor written when both bases are missing", async () => {
  const files = new SimulatedDisk();
  const store = await open(files);
  await save(store, SERIES.slice(0, 3));
  for (const at of [1, 0]) await files.remove(pathOf(files, at));
  const other = await open(files);
  assertEquals(await other.load(), undefined);
  assert(other.findings()[0]!.message.includes("is a patch and needs an intact 000000000002-"));
  assertEquals(await save(store, SERIES.slice(3)), "WWppp");
});

Deno.test("patches: a full disk keeps the newest snapshot, and saves resume with free space", async () => {
  const files = new SimulatedDisk();
  const store = await open(files);
  await save(store, SERIES);
  files.fault = fullAfter(files, 0);
  await assertRejects(() => save(store, SERIES), Error, "no space");
  assertEquals([numbers(files), await newest(files)], [[2, 8], SERIES[7]!.id]);
  files.fault = fullAfter(files, 3);
  await save(store, SERIES.slice(0, 6));
  assertEquals(await newest(files), SERIES[5]!.id);
});

Deno.test("patches: a power loss at any operation leaves the previous or new snapshot", async () => {
  const all = [...SERIES.slice(0, 4), snapshotOf({})];
  for (let at = 1, saved = 0; saved < all.length; at++) {
    const files = new SimulatedDisk();
    const store = await open(files, 1);
    await save(store, all.slice(0, saved = 2));
    files.fault = crashAt(at);
    try {
      for (; saved < all.length; saved++) await store.save(all[saved]!, saving);
    } catch (error) {
      assert(String(error).includes("crashed at operation"), String(error));
    }
    await forEveryChoice(async (choose) => {
      const found = await newest(files.afterPowerLoss(choose));
      assert(all.slice(saved - 1, saved + 1).some(({ id }) => id === found), `lost at ${at}`);
    });
  }
});

Deno.test("patches: readSnapshotFile uses a base in the same folder or names the missing one", async () => {
  await using cleanUp = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  cleanUp.defer(() => Deno.remove(folder, { recursive: true }));
  await save(await FileStore.open(folder, { files: disk, now: () => 0 }), SERIES.slice(0, 3));
  const [patch, ...bases] = storedFiles(folder);
  for (const base of bases) {
    assertEquals(readSnapshotFile(patch!).snapshot.id, SERIES[2]!.id);
    await Deno.remove(base);
  }
  assertThrows(() => readSnapshotFile(patch!), Error, "needs an intact 000000000002-");
});
