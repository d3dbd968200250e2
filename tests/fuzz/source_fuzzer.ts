/**
 * Damages one file in the source store. Only a state that the source really had may be read from
 * it. Other sources must be unaffected, the damage must be reported, and saving must continue.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { FileSourceStore } from "../../lib/sources/ingest/store/source_store.ts";
import { sourceFileName } from "../../lib/sources/ingest/store/source_file_name.ts";
import { decodeSource } from "../../lib/sources/ingest/store/source_file.ts";
import { changed, contentOf, large, stored } from "../sources/ingest/sets.ts";
import { fileOf, FORMAT_1 } from "../sources/ingest/store/source_files.ts";
import { SimulatedDisk } from "../core/store/simulated_disk.ts";
import {
  assertOneOf,
  type Damage,
  damageOf,
  type IntactFile,
  isForged,
  isUnchanged,
  showDamage,
  shrinkDamage,
} from "./damage.ts";
import type { CaseFuzzer } from "./fuzzer.ts";

const FOLDER = "/var/store";
const RECEIVED = `${FOLDER}/received`;
const NAME = sourceFileName("edge");

const OTHER = stored("another", { "a/b": "untouched" });
const AFTER = stored("edge", { "a/b": "saved next" });

/** Successive states of a source. The first is written in full and the others are appended. */
const SMALL = stored("edge", { "a/b": "one", "a/c": "two" });
const CHANGED = changed(SMALL, { "a/b": "three", "a/d": "four" });
const SHRUNK = changed(CHANGED, {}, ["a/b"]);
const LARGE = large("edge", 300, 60);

const FILES: readonly IntactFile<unknown>[] = [
  { title: "a set", bytes: fileOf(SMALL), contents: [contentOf(SMALL)] },
  {
    title: "a set and two changes",
    bytes: fileOf(SMALL, CHANGED, SHRUNK),
    contents: [SMALL, CHANGED, SHRUNK].map(contentOf),
  },
  {
    title: "a set with several sections and a change",
    bytes: fileOf(LARGE, changed(LARGE, { "shop/svc-7": "new" })),
    contents: [LARGE, changed(LARGE, { "shop/svc-7": "new" })].map(contentOf),
  },
  {
    title: "a set in format 1",
    bytes: FORMAT_1,
    contents: [
      contentOf(decodeSource(FORMAT_1).source),
      contentOf(stored("edge", { "a/b": "one", "a/c": "one" })),
    ],
  },
];

export const sourceFuzzer: CaseFuzzer<Damage<unknown>> = {
  name: "sources",
  count: 5_000,
  make: (chance) => damageOf(chance, FILES),
  shrink: shrinkDamage,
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
    assertEquals(others, [contentOf(OTHER)], "the other source is unaffected");
    const found = sources.filter(({ name }) => name !== OTHER.name).map(contentOf);
    const sort = checkLoaded(damage, found, store, files);
    await store.save(AFTER);
    await using next = await FileSourceStore.open(FOLDER, { files });
    const last = (await next.load()).map(contentOf);
    assertEquals(last.length, 2);
    assertOneOf(contentOf(AFTER), last, "the next set saved is read back");
    return sort;
  },
};

function checkLoaded(
  damage: Damage<unknown>,
  found: readonly unknown[],
  store: FileSourceStore,
  files: SimulatedDisk,
): string {
  const rules = store.findings().map(({ rule }) => rule);
  if (isUnchanged(damage)) assertEquals([found.length, rules], [1, []], "an intact file is read");
  if (found.length === 0) {
    const rule = rules[0]!;
    assertEquals(rules.length, 1, "the damage is reported once");
    assert(
      ["store/damaged", "store/newer"].includes(rule),
      `${rule}: ${store.findings()[0]!.message}`,
    );
    const stays = rule === "store/newer" ? NAME : `${NAME}.damaged`;
    assert(files.names(RECEIVED).includes(stays), "the file is kept");
    return rule;
  }
  assertEquals(found.length, 1);
  for (const rule of rules) assertEquals(rule, "store/unfinished");
  if (isForged(damage)) return "read with a valid checksum";
  assertOneOf(found[0], FILES.flatMap(({ contents }) => contents), "read damaged data");
  return rules.length > 0 ? "read up to the last complete save" : "read completely";
}
