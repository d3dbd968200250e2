/**
 * Damaged files in the store of snapshots. Whatever is wrong with the newest: it is not served, the one
 * before is; a person hears of it; the file stays for them to look at; and saving goes on.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { FileStore } from "../../lib/store/file_store.ts";
import { Collection } from "../../lib/snapshot/collection.ts";
import {
  makeSnapshot,
  MANIFESTS_ANY_TYPE,
  ORIGINS_ANY_TYPE,
  type Snapshot,
} from "../../lib/snapshot/snapshot.ts";
import { decodeSnapshot } from "../../lib/store/snapshot_file.ts";
import { SimulatedDisk } from "../store/simulated_disk.ts";
import { fileOf, fileOfFormat, SETTINGS_1, SETTINGS_2 } from "../store/snapshot_files.ts";
import { contentOf, largeSnapshot, resource, snapshotOf } from "../snapshot/snapshots.ts";
import {
  assertOneOf,
  type Damage,
  damageOf,
  isForged,
  isUnchanged,
  lessDamage,
  sameFiles,
  showDamage,
  type SoundFile,
} from "./damage.ts";
import type { CaseFuzzer } from "./fuzzer.ts";

const { signal } = new AbortController();
const FOLDER = "/var/store";
const SNAPSHOTS = `${FOLDER}/snapshots`;
const NAME = "000000000002-00000000000000aa.snapshot";

const BEFORE = snapshotOf({ "a/before": "served" });
const AFTER = snapshotOf({ "a/after": "saved next" });

/** A snapshot with all that one can hold. */
function full(): Snapshot {
  const snapshot = snapshotOf({ "shop/orders": "x", "edge/a": "y".repeat(300), "shop/b": "" });
  const origin = { name: "edge/a", version: "spiffe://a/edge", bytes: new Uint8Array() };
  return makeSnapshot({
    ...snapshot,
    manifests: Collection.of(MANIFESTS_ANY_TYPE, [resource("Gateway shop/web", '{"kind":1}')]),
    origins: new Map([["ServiceEntry", Collection.of(ORIGINS_ANY_TYPE, [origin])]]),
  });
}

function soundFile(title: string, bytes: Uint8Array): SoundFile<string[]> {
  return { title, bytes, contents: [contentOf(decodeSnapshot(bytes).snapshot)] };
}

const FILES: readonly SoundFile<string[]>[] = [
  soundFile("a small snapshot", fileOf(snapshotOf({ "a/b": "one", "a/c": "two" }))),
  soundFile("an empty snapshot", fileOf(snapshotOf({}))),
  soundFile("a snapshot of several sections", fileOf(largeSnapshot(300, 60))),
  soundFile("a snapshot with manifests and origins", fileOf(full())),
  soundFile("a snapshot of format 2", fileOfFormat(2, snapshotOf({ "a/b": "one" }, SETTINGS_2))),
  soundFile("a snapshot of format 1", fileOfFormat(1, snapshotOf({ "a/b": "one" }, SETTINGS_1))),
];

/** The fuzzer of the store of snapshots. */
export const snapshotFuzzer: CaseFuzzer<Damage<string[]>> = {
  name: "snapshots",
  count: 5_000,
  make: (chance) => damageOf(chance, FILES),
  shrink: lessDamage,
  show: showDamage,

  async check(damage) {
    const files = new SimulatedDisk();
    await using before = await FileStore.open(FOLDER, { files, now: () => 1 });
    await before.save(BEFORE, { signal });
    await using file = await files.create(`${SNAPSHOTS}/${NAME}`);
    await file.write(damage.bytes);
    await using store = await FileStore.open(FOLDER, { files, now: () => 2 });
    const served = (await store.load())?.snapshot;
    assert(served !== undefined, "something is served");
    const sort = judge(damage, served, store, files);
    assertEquals((await store.save(AFTER, { signal })).written, true, "saving goes on");
    await using next = await FileStore.open(FOLDER, { files, now: () => 3 });
    assertEquals((await next.load())?.snapshot.id, AFTER.id, "what is saved next is served next");
    return sort;
  },
};

function judge(
  damage: Damage<string[]>,
  served: Snapshot,
  store: FileStore,
  files: SimulatedDisk,
): string {
  const [finding, ...more] = store.findings();
  if (served.id === BEFORE.id) {
    assertEquals(contentOf(served), contentOf(BEFORE));
    assert(!isUnchanged(damage), "a sound file is served");
    assert(finding !== undefined && more.length === 0, "it is said once");
    assert(finding.message.length > 0 && finding.position?.file === `${SNAPSHOTS}/${NAME}`);
    assert(
      ["store/damaged", "store/newer"].includes(finding.rule),
      `${finding.rule}: ${finding.message}`,
    );
    const stays = finding.rule === "store/newer" ? NAME : `${NAME}.damaged`;
    assert(files.names(SNAPSHOTS).includes(stays), "the file stays");
    return finding.rule;
  }
  assertEquals(store.findings(), []);
  if (isForged(damage)) {
    // Its checksum is right, so what it says is what somebody wrote; it must agree with itself.
    assertEquals(served.id, makeSnapshot(served).id, "the id is its content's");
    return "served, as its checksum is right";
  }
  // What is served without a word is a whole file, as one was written.
  const whole = sameFiles(damage, FILES);
  assertOneOf(contentOf(served), whole.flatMap(({ contents }) => contents), "damage is served");
  return "served, as it is whole";
}
