import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { MemorySourceStore } from "../../../../lib/sources/ingest/store/memory_source_store.ts";
import { openSourceStore } from "../../../../lib/sources/ingest/store/open_source_store.ts";
import { StoreError } from "../../../../lib/core/store/store.ts";
import { SimulatedDisk } from "../../../core/store/simulated_disk.ts";
import { contentOf, stored } from "../sets.ts";

const FOLDER = "/var/store";
const EDGE = stored("edge", { "a/b": "1" });

async function filled(): Promise<SimulatedDisk> {
  const files = new SimulatedDisk();
  await using opened = await openSourceStore(FOLDER, { files, durable: true });
  await opened.save(EDGE);
  return files;
}

Deno.test("open source store: persists sets in a writable folder", async () => {
  const files = await filled();
  await using opened = await openSourceStore(FOLDER, { files, durable: true });
  assertEquals((await opened.load()).map(contentOf), [contentOf(EDGE)]);
  assertEquals([opened.durable, opened.findings()], [true, []]);
});

Deno.test("open source store: serves an unwritable folder from memory and reports it", async () => {
  for (const durable of [true, false]) {
    const files = await filled();
    let isBroken = durable;
    files.fault = (operation, path) => {
      // Fail only once, so that the folder can still be read.
      if (!isBroken || operation !== "syncFolder" || path !== `${FOLDER}/received`) return;
      isBroken = false;
      throw new Error("read-only file system");
    };
    const reported: string[] = [];
    const onFinding = ({ message }: { message: string }) => void reported.push(message);
    await using opened = await openSourceStore(FOLDER, { files, durable, onFinding });
    assertEquals(opened.durable, false);
    assertEquals(opened.findings().map(({ rule }) => rule), ["store/unwritable"]);
    assertStringIncludes(reported[0]!, "memory only");
    assertEquals((await opened.load()).map(contentOf), [contentOf(EDGE)]);
    files.fault = () => {
      throw new Error("not to be touched");
    };
    await opened.save(stored("other", { "a/b": "1" }));
    assertEquals((await opened.load()).length, 2);
  }
});

Deno.test("memory source store: loads sets in first-seen order until they are removed", async () => {
  const store = new MemorySourceStore();
  const first = stored("first", { "a/b": "1" }, { firstSeen: 1 });
  await store.save(EDGE);
  await store.save(first);
  assertEquals(await store.load(), [first, EDGE]);
  const changed = stored("edge", { "a/b": "2" });
  await store.save(changed);
  assertEquals(await store.load(), [first, changed]);
  await store.remove("first");
  await store.remove("never there");
  assertEquals(await store.load(), [changed]);
  assertEquals(store.findings(), []);
});

Deno.test("open source store: applies saves and removals once the folder is writable", async () => {
  const files = await filled();
  {
    await using before = await openSourceStore(FOLDER, { files, durable: true });
    await before.load();
    await before.save(stored("gone", { "a/b": "1" }));
  }
  await using opened = await openSourceStore(FOLDER, { files, durable: false });
  assertEquals((await opened.load()).length, 2);
  const edge = stored("edge", { "a/b": "2" });
  await opened.save(edge);
  await opened.remove("gone");
  const { signal } = new AbortController();
  files.fault = (operation) => {
    if (operation === "sync") throw new Error("Input/output error (os error 5)");
  };
  await assertRejects(() => opened.reopen({ signal }), StoreError, "os error 5");
  assertEquals([await opened.check(), opened.durable], [false, false]);
  files.fault = () => {};
  const late = stored("late", { "a/b": "3" });
  await opened.save(late);
  await opened.reopen({ signal });
  assertEquals([await opened.check(), opened.durable, opened.findings()], [true, true, []]);
  const after = stored("late", { "a/b": "4" });
  await opened.save(after);
  await using next = await openSourceStore(FOLDER, { files: files.afterKill(), durable: true });
  const found = (await next.load()).map(contentOf);
  assertEquals(found.map((one) => JSON.stringify(one)).sort(), [
    JSON.stringify(contentOf(edge)),
    JSON.stringify(contentOf(after)),
  ]);
});
