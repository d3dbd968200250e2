import { assertEquals, assertRejects } from "@std/assert";
import { cpSync } from "node:fs";
import { relative } from "node:path";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { chooseStore } from "../../../../lib/app/cli/run/store_choice.ts";
import { readDigest } from "../../../../lib/core/config/files/digest.ts";
import { applyChanges } from "../../../../lib/core/snapshot/apply.ts";
import { ConfigRecordStore } from "../../../../lib/core/store/config_record.ts";
import { disk } from "../../../../lib/core/store/file_system.ts";
import { FileStore } from "../../../../lib/core/store/file_store.ts";
import { emptySnapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { StoreError } from "../../../../lib/core/store/store.ts";
import { services } from "../../../core/config/testdata/load_case.ts";
import { TempFolder } from "../../../core/config/testdata/temp_folder.ts";

/** Creates `a/staging.yaml` with its store `a/data`, and `a/prod.yaml`. */
async function site() {
  const folder = new TempFolder();
  const absolute = folder.write("a/staging.yaml", `instance: staging\n${services("s")}`);
  folder.write("a/prod.yaml", services("p"));
  const [place, saving] = [folder.at("a/data"), { signal: new AbortController().signal }];
  const { changes, settings } = readConfig(absolute).result;
  const snapshot = applyChanges(emptySnapshot(settings!), changes, settings!, { full: true });
  await (await FileStore.open(place, { files: disk, now: Date.now })).save(snapshot, saving);
  const record = {
    config: { absolute, relative: "../staging.yaml" },
    loaded: readDigest(absolute, []),
  };
  await new ConfigRecordStore(place, disk, async () => {}).save(
    { id: JSON.stringify(record) },
    saving,
  );
  const choose = async (config: string, store?: string, adoptStore = false) => {
    const flags = {
      config: folder.at(config),
      adoptStore,
      ...(store && { store: folder.at(store) }),
    };
    const { place, record } = await chooseStore(flags, disk, () => {});
    return relative(folder.path, place) + (record?.copied ? " (copy)" : "");
  };
  return Object.assign(folder, { choose });
}

Deno.test("store choice: a second config gets its own store unless it adopts the first", async () => {
  using folder = await site();
  for (const hasRecord of [true, false]) {
    if (!hasRecord) folder.remove("a/data/config.state");
    assertEquals(await folder.choose("a/staging.yaml"), "a/data");
    assertEquals(await folder.choose("a/prod.yaml"), "a/data/prod.yaml.store");
    await assertRejects(() => folder.choose("a/prod.yaml", "a/data"), StoreError, "--adopt-store");
    assertEquals(await folder.choose("a/prod.yaml", "a/data", true), "a/data");
  }
});

Deno.test("store choice: a store follows its config when renamed, moved or copied", async () => {
  using folder = await site();
  folder.move("a/staging.yaml", "a/renamed.yaml");
  assertEquals(await folder.choose("a/renamed.yaml"), "a/data");
  folder.write("a/staging.yaml", "broken: [");
  folder.move("a", "b");
  assertEquals(await folder.choose("b/staging.yaml"), "b/data");
  cpSync(folder.at("b"), folder.at("c"), { recursive: true });
  assertEquals(await folder.choose("c/staging.yaml"), "c/data (copy)");
  assertEquals(await folder.choose("c/prod.yaml"), "c/data/prod.yaml.store");
});

Deno.test("store choice: a config in a new release folder is recognised by its instance", async () => {
  using folder = await site();
  folder.write("b/staging.yaml", `instance: staging\n${services("t")}`);
  assertEquals(await folder.choose("b/staging.yaml", "a/data"), "a/data");
  folder.write("b/staging.yaml", `instance: other\n${services("t")}`);
  await assertRejects(() => folder.choose("b/staging.yaml", "a/data"), StoreError, "belongs to");
});

Deno.test("store choice: matches by file name only for a readable config without an instance", async () => {
  using folder = await site();
  folder.remove("a/staging.yaml");
  const choose = () => folder.choose("b/staging.yaml", "a/data");
  await assertRejects(choose, StoreError, "does not exist");
  for (const text of [`instance: other\n${services("t")}`, "instance: other\nx: [\n"]) {
    folder.write("b/staging.yaml", text);
    await assertRejects(choose, StoreError, "belongs to");
  }
  folder.write("b/staging.yaml", services("t"));
  assertEquals(await choose(), "a/data");
});
