/**
 * Damages one file in a store of two full snapshots and their patches (ADR 13). Only that file's
 * snapshot may be lost, and saving must continue.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { FileStore } from "../../lib/core/store/file_store.ts";
import { decodeHead } from "../../lib/core/store/snapshot_file.ts";
import { SimulatedDisk } from "../core/store/simulated_disk.ts";
import { contentOf, patchable } from "../core/snapshot/snapshots.ts";
import { type Damage, damageOf, isForged, sameFiles, showDamage, shrinkDamage } from "./damage.ts";
import type { CaseFuzzer } from "./fuzzer.ts";

const saving = new AbortController();
const SNAPSHOTS = "/store/snapshots";

/** Each revision changes one resource, adds one and removes one. */
const revision = (at: number) => patchable({ "a/b": `${at}`, [`a/${at}`]: "" });
const SAVED = [0, 1, 2, 3].map(revision);
const AFTER = revision(4);

const open = (files: SimulatedDisk) => FileStore.open("/store", { files, now: () => 0 });

async function filledDisk(): Promise<SimulatedDisk> {
  const files = new SimulatedDisk();
  await using store = await open(files);
  for (const snapshot of SAVED) await store.save(snapshot, saving);
  return files;
}

const intact = await filledDisk();
const FILES = await Array.fromAsync(intact.names(SNAPSHOTS), async (name, at) => {
  const title = `${SNAPSHOTS}/${name}`;
  return { title, bytes: await intact.read(title), contents: [SAVED[at]!.id] };
});
assertEquals(FILES.map(({ bytes }) => decodeHead(bytes).bases?.length ?? 0), [0, 0, 2, 2]);

export const patchFuzzer: CaseFuzzer<Damage<string>> = {
  name: "patches",
  count: 5_000,
  make: (chance) => damageOf(chance, FILES),
  shrink: shrinkDamage,
  show: showDamage,

  async check(damage) {
    const files = await filledDisk();
    files.corrupt(damage.was.title, () => damage.bytes);
    await using store = await open(files);
    const sort = await checkServed(damage, store);
    await store.save(AFTER, saving);
    await using next = await open(files);
    assertEquals((await next.load())?.snapshot.id, AFTER.id, "the next snapshot saved is served");
    return sort;
  },
};

async function checkServed(damage: Damage<string>, store: FileStore): Promise<string> {
  const served = (await store.load())?.snapshot;
  assert(served !== undefined, "a snapshot is served");
  const blamed = store.findings().map(({ position }) => position?.file);
  assert(blamed.every((file) => file === damage.was.title), "no intact file is reported");
  const isNewest = damage.was === FILES.at(-1);
  if (isNewest && blamed.length === 0) {
    const isIntact = sameFiles(damage, FILES).length > 0;
    assert(isIntact || isForged(damage), "a damaged file is served or skipped silently");
    return "served with a valid checksum";
  }
  const expected = SAVED.at(isNewest ? -2 : -1)!;
  assertEquals(served.id, expected.id);
  if (!isForged(damage)) assertEquals(contentOf(served), contentOf(expected));
  if (isNewest) return "previous snapshot served";
  return `newest snapshot served, damage ${blamed.length > 0 ? "detected" : "not read"}`;
}
