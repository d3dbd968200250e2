import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { dirname } from "node:path";
import { FileSourceStore } from "../../../../lib/sources/ingest/store/source_store.ts";
import { disk } from "../../../../lib/core/store/file_system.ts";
import { StoreError } from "../../../../lib/core/store/store.ts";
import { SimulatedDisk } from "../../../core/store/simulated_disk.ts";
import { changed, contentOf, large, stored } from "../sets.ts";

const FOLDER = "/var/store";
const RECEIVED = `${FOLDER}/received`;

const open = (files: SimulatedDisk) => FileSourceStore.open(FOLDER, { files });

/** Returns the sets that a restart would load, and asserts that there are no findings. */
async function loadAfterRestart(files: SimulatedDisk): Promise<unknown[]> {
  await using store = await open(files.afterKill());
  const sources = await store.load();
  assertEquals(store.findings(), []);
  return sources.map(contentOf);
}

Deno.test("source store: loads every set with its changes after reopening on a real disk", async () => {
  const folder = await Deno.makeTempDir();
  try {
    let edge = large("spiffe://example.org/edge/1", 700);
    const other = stored("10.0.0.1", { "a/b": "text" }, { firstSeen: 5 });
    {
      await using store = await FileSourceStore.open(`${folder}/new`, { files: disk });
      assertEquals(await store.load(), []);
      await store.save(edge);
      await store.save(other);
      for (let i = 0; i < 5; i++) {
        edge = changed(edge, { [`shop/svc-${i}`]: `new ${i}`, "shop/more": `${i}` }, [
          "shop/svc-9",
        ]);
        await store.save(edge);
      }
    }
    await using store = await FileSourceStore.open(`${folder}/new`, { files: disk });
    assertEquals((await store.load()).map(contentOf), [other, edge].map(contentOf));
    assertEquals(store.findings(), []);
    const { mode } = await Deno.stat(`${folder}/new/received`);
    if (Deno.build.os !== "windows") assertEquals(mode! & 0o077, 0);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("source store: writes the first save atomically, then appends and syncs", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  const one = stored("edge", { "a/b": "1" });
  files.log.length = 0;
  await store.save(one);
  const steps = files.log.map((line) => line.split(" ")[0]);
  assertEquals(steps[0], "create");
  assertEquals(steps.filter((s) => s !== "write" && s !== "create"), [
    "sync",
    "rename",
    "syncFolder",
  ]);
  files.log.length = 0;
  const two = changed(one, { "a/c": "2" });
  await store.save(two);
  const appending = files.log.map((line) => line.split(" ")[0]);
  assertEquals(appending, ["size", "append", "write", "sync", "write"]);
  assertEquals(await loadAfterRestart(files), [contentOf(two)]);
  files.log.length = 0;
  await store.save(changed(two, { "a/d": "3" })); // the file is still open
  assertEquals(files.log.map((line) => line.split(" ")[0]), ["size", "write", "sync", "write"]);
});

Deno.test("source store: skips an unchanged source but saves a change of authentication", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  const one = stored("edge", { "a/b": "1" });
  await store.save(one);
  files.log.length = 0;
  await store.save(stored("edge", { "a/b": "1" }));
  assertEquals(files.log, []);
  const later = { ...one, namedBy: "dns" };
  await store.save(later);
  assertEquals(await loadAfterRestart(files), [contentOf(later)]);
  {
    await using next = await open(files);
    await next.load();
    files.log.length = 0;
    await next.save(later);
    assertEquals(files.log, [], "also skipped after a restart");
  }
});

Deno.test("source store: saves a change of the sender alone", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  const one = stored("edge", { "a/b": "1" });
  await store.save({ ...one, sender: "first" });
  await store.save({ ...one, sender: "second" });
  await using next = await open(files);
  assertEquals((await next.load()).map(({ sender }) => sender), ["second"]);
});

Deno.test("source store: saves a change of upstream version alone", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  const one = stored("edge", { "a/b": "1", "a/c": "2" });
  await store.save(one);
  const versions = new Map(one.set.upstreamVersions.get("ServiceEntry")!).set("a/b", "other");
  const two = {
    ...one,
    set: { ...one.set, upstreamVersions: new Map([["ServiceEntry", versions]]) },
  };
  await store.save(two);
  assertEquals(await loadAfterRestart(files), [contentOf(two)]);
});

Deno.test("source store: removes only the forgotten source", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  const [one, two] = [stored("edge-1", { "a/b": "1" }), stored("edge-2", { "a/b": "2" })];
  await store.save(one);
  await store.save(two);
  await store.remove("edge-1");
  await store.remove("never there");
  assertEquals(await loadAfterRestart(files.afterPowerLoss(() => 0)), [contentOf(two)]);
  await store.save(one);
  assertEquals((await loadAfterRestart(files)).length, 2);
});

Deno.test("source store: sets aside and reports a damaged file, and loads the others", async () => {
  const files = new SimulatedDisk();
  {
    await using store = await open(files);
    await store.save(stored("edge-1", { "a/b": "1" }));
    await store.save(stored("edge-2", { "a/b": "2" }));
  }
  const [first] = files.names(RECEIVED);
  files.corrupt(`${RECEIVED}/${first}`, (bytes) => {
    bytes[bytes.length - 40]! ^= 1;
    return bytes;
  });
  const reported: string[] = [];
  const options = { files, onFinding: ({ rule }: { rule: string }) => void reported.push(rule) };
  await using store = await FileSourceStore.open(FOLDER, options);
  const sources = await store.load();
  assertEquals(sources.length, 1);
  assertEquals(
    [store.findings().map(({ rule }) => rule), reported],
    [["store/damaged"], ["store/damaged"]],
  );
  assert(files.names(RECEIVED).includes(`${first}.damaged`));
  for (const name of ["edge-1", "edge-2"]) await store.save(stored(name, { "a/b": "3" }));
  assertEquals((await loadAfterRestart(files)).length, 2);
});

Deno.test("source store: rejects a file whose name does not match its source", async () => {
  const files = new SimulatedDisk();
  {
    await using store = await open(files);
    await store.save(stored("edge-1", { "a/b": "1" }));
  }
  const [name] = files.names(RECEIVED);
  await files.rename(`${RECEIVED}/${name}`, `${RECEIVED}/0123456789abcdef.source`);
  await using store = await open(files);
  assertEquals(await store.load(), []);
  assertStringIncludes(store.findings()[0]!.message, "does not match its source");
});

Deno.test("source store: preserves a newer release's file, even when its source returns", async () => {
  const files = new SimulatedDisk();
  {
    await using store = await open(files);
    await store.save(stored("edge", { "a/b": "1" }));
  }
  const [name] = files.names(RECEIVED);
  const newer = new TextEncoder().encode("pinnace-source 4 -\nwhatever");
  files.corrupt(`${RECEIVED}/${name}`, () => newer);
  await using store = await open(files);
  assertEquals(await store.load(), []);
  assertEquals(store.findings().map(({ rule }) => rule), ["store/newer"]);
  await store.remove("edge");
  assertEquals(await files.read(`${RECEIVED}/${name}`), newer);
  const own = stored("edge", { "a/b": "2" });
  await store.save(own);
  assertEquals(await files.read(`${RECEIVED}/${name}.newer`), newer);
  assertEquals(await loadAfterRestart(files), [contentOf(own)]);
});

Deno.test("source store: skips an unreadable file without setting it aside", async () => {
  const files = new SimulatedDisk();
  {
    await using store = await open(files);
    await store.save(stored("edge", { "a/b": "1" }));
  }
  const next = files.afterKill();
  next.fault = (operation) => {
    if (operation === "read") throw new Error("EIO");
  };
  await using store = await open(next);
  assertEquals(await store.load(), []);
  assertEquals(store.findings().map(({ rule }) => rule), ["store/unreadable"]);
  assertEquals((await loadAfterRestart(next)).length, 1);
});

Deno.test("source store: a full disk at any step leaves a complete set and allows a retry", async () => {
  const [one, two] = [stored("edge", { "a/b": "1" }), stored("edge", { "a/b": "2" })];
  for (const hasJournal of [true, false]) {
    for (let at = 1, failed = true; failed; at++) {
      const files = new SimulatedDisk();
      {
        await using first = await open(files);
        await first.save(one);
        await using other = await open(files);
        await other.load();
        const store = hasJournal ? first : other;
        let count = 0;
        files.fault = (operation) => {
          if (operation === "remove" || ++count !== at) return;
          throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
        };
        failed = await store.save(two).then(() => false, (error) => {
          assert(error instanceof StoreError);
          assertStringIncludes(error.message, "edge");
          return true;
        });
        files.fault = () => {};
        const [left] = await loadIgnoringFindings(files);
        assert([one, two].map((s) => JSON.stringify(contentOf(s))).includes(JSON.stringify(left)));
        // The file's content is unknown after the failure, so the previous set is rewritten too.
        await store.save(one);
        assertEquals(await loadIgnoringFindings(files), [contentOf(one)]);
        await store.save(two);
        assertEquals(await loadIgnoringFindings(files), [contentOf(two)]);
        assertEquals(files.names(RECEIVED).length, 1);
      }
    }
  }
});

/** Returns the sets that a restart would load, ignoring findings. */
async function loadIgnoringFindings(files: SimulatedDisk): Promise<unknown[]> {
  await using store = await open(files.afterKill());
  return (await store.load()).map(contentOf);
}

Deno.test("source store: rejects new sources over the limit and still saves existing ones", async () => {
  const files = new SimulatedDisk();
  const maxSources = 10;
  const openLimited = () => FileSourceStore.open(dirname(RECEIVED), { files, maxSources });
  await using store = await openLimited();
  for (let i = 0; i < maxSources; i++) await store.save(stored(`edge-${i}`, { "a/b": "1" }));
  const error = await assertRejects(() => store.save(stored("one more", {})), StoreError);
  assertStringIncludes(error.message, "receive.keep");
  await store.save(stored("edge-3", { "a/b": "2" }));
  await store.remove("edge-4");
  await store.save(stored("one more", { "a/b": "1" }));
  assertEquals((await loadAfterRestart(files)).length, maxSources);
  await using unaware = await openLimited();
  await unaware.save(stored("yet another", { "a/b": "1" }));
  await using next = await openLimited();
  assertEquals((await next.load()).length, maxSources);
  assertEquals(next.findings().map(({ rule }) => rule), ["store/too-many"]);
  assertEquals(files.names(RECEIVED).length, maxSources + 1);
});

Deno.test("source store: a file that is written during a check does not count as missing", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  const list = files.list.bind(files);
  files.list = async (folder) => {
    const names = await list(folder);
    await store.save(stored("edge", { "a/b": "1" }));
    return names;
  };
  assertEquals(await store.check(), true);
});

Deno.test("source store: names the folder when it cannot be created", async () => {
  const files = new SimulatedDisk();
  files.fault = (operation) => {
    if (operation === "makeFolder") throw new Deno.errors.PermissionDenied("no");
  };
  const error = await assertRejects(() => open(files), StoreError);
  assertStringIncludes(error.message, RECEIVED);
});

Deno.test("source store: reports a folder that cannot be listed and still saves new sets", async () => {
  const files = new SimulatedDisk();
  await using store = await open(files);
  files.fault = (operation) => {
    if (operation === "list") throw new Error("Input/output error (os error 5)");
  };
  assertEquals(await store.load(), []);
  const [finding] = store.findings();
  assertEquals([finding?.rule, finding?.position?.file], ["store/unreadable", RECEIVED]);
  assertStringIncludes(finding!.message, "os error 5");
  files.fault = () => {};
  const one = stored("edge", { "a/b": "1" });
  await store.save(one);
  assertEquals(await loadAfterRestart(files), [contentOf(one)]);
});
