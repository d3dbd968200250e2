/**
 * Damaged files in the store of sources' sets. Whatever is wrong with one: nothing but a set that the
 * source had is read from it; the sets of other sources are as they were; a person hears of it; and saving
 * goes on.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { FileSourceStore } from "../../lib/ingest/store/source_store.ts";
import { sourceFileName } from "../../lib/ingest/store/source_file_name.ts";
import { decodeSource } from "../../lib/ingest/store/source_file.ts";
import { changed, contentOf, large, stored } from "../ingest/sets.ts";
import { fileOf, FORMAT_1 } from "../ingest/store/source_files.ts";
import { SimulatedDisk } from "../store/simulated_disk.ts";
import {
  assertOneOf,
  type Damage,
  damageOf,
  isForged,
  isUnchanged,
  lessDamage,
  showDamage,
  type SoundFile,
} from "./damage.ts";
import type { CaseFuzzer } from "./fuzzer.ts";

const FOLDER = "/var/store";
const RECEIVED = `${FOLDER}/received`;
const NAME = sourceFileName("edge");

const OTHER = stored("another", { "a/b": "untouched" });
const AFTER = stored("edge", { "a/b": "saved next" });

/** The states of a source after each push, the first written whole and the others behind it. */
const SMALL = stored("edge", { "a/b": "one", "a/c": "two" });
const CHANGED = changed(SMALL, { "a/b": "three", "a/d": "four" });
const SHRUNK = changed(CHANGED, {}, ["a/b"]);
const LARGE = large("edge", 300, 60);

const FILES: readonly SoundFile<unknown>[] = [
  { title: "a set", bytes: fileOf(SMALL), contents: [contentOf(SMALL)] },
  {
    title: "a set and two changes",
    bytes: fileOf(SMALL, CHANGED, SHRUNK),
    contents: [SMALL, CHANGED, SHRUNK].map(contentOf),
  },
  {
    title: "a set of several sections and a change",
    bytes: fileOf(LARGE, changed(LARGE, { "shop/svc-7": "new" })),
    contents: [LARGE, changed(LARGE, { "shop/svc-7": "new" })].map(contentOf),
  },
  {
    title: "a set of format 1",
    bytes: FORMAT_1,
    contents: [
      contentOf(decodeSource(FORMAT_1).source),
      contentOf(stored("edge", { "a/b": "one", "a/c": "one" })),
    ],
  },
];

/** The fuzzer of the store of sources. */
export const sourceFuzzer: CaseFuzzer<Damage<unknown>> = {
  name: "sources",
  count: 5_000,
  make: (chance) => damageOf(chance, FILES),
  shrink: lessDamage,
  show: showDamage,

  async check(damage) {
    const files = new SimulatedDisk();
    await using before = await FileSourceStore.open(FOLDER, { files });
    await before.save(OTHER);
    await using file = await files.create(`${RECEIVED}/${NAME}`);
    await file.write(damage.bytes);
    await using store = await FileSourceStore.open(FOLDER, { files });
    const sources = await store.load();
    const others = sources.filter(({ name }) => name === OTHER.name).map(contentOf);
    assertEquals(others, [contentOf(OTHER)], "the other's set is as it was");
    const found = sources.filter(({ name }) => name !== OTHER.name).map(contentOf);
    const sort = judge(damage, found, store, files);
    await store.save(AFTER);
    await using next = await FileSourceStore.open(FOLDER, { files });
    const last = (await next.load()).map(contentOf);
    assertEquals(last.length, 2);
    assertOneOf(contentOf(AFTER), last, "what is saved next is read next");
    return sort;
  },
};

function judge(
  damage: Damage<unknown>,
  found: readonly unknown[],
  store: FileSourceStore,
  files: SimulatedDisk,
): string {
  const rules = store.findings().map(({ rule }) => rule);
  if (isUnchanged(damage)) assertEquals([found.length, rules], [1, []], "a sound file is read");
  if (found.length === 0) {
    const rule = rules[0]!;
    assertEquals(rules.length, 1, "it is said once");
    assert(
      ["store/damaged", "store/newer"].includes(rule),
      `${rule}: ${store.findings()[0]!.message}`,
    );
    const stays = rule === "store/newer" ? NAME : `${NAME}.damaged`;
    assert(files.names(RECEIVED).includes(stays), "the file stays");
    return rule;
  }
  assertEquals(found.length, 1);
  for (const rule of rules) assertEquals(rule, "store/unfinished");
  if (isForged(damage)) return "read, as its checksum is right";
  assertOneOf(found[0], FILES.flatMap(({ contents }) => contents), "damage is read");
  return rules.length > 0 ? "read as far as it was saved" : "read whole";
}
