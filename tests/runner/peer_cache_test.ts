import { assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { existsSync } from "node:fs";
import { folder } from "../app/cli/command.ts";
import { cached, hashFolder, prune } from "../interop/lib/peer_cache.ts";

const DAY = 24 * 3_600_000;

Deno.test("peer cache: makes a peer once for each input, also for concurrent callers", async () => {
  await using cache = await folder({});
  const made = [];
  const get = (version) =>
    cached(cache.path, "peer", version, async (path) => {
      made.push(version);
      await Deno.writeTextFile(path, version);
    });
  const paths = [...await Promise.all([get("1"), get("1")]), await get("2"), await get("1")];
  assertEquals(made, ["1", "2"]);
  assertEquals(paths.map((path) => Deno.readTextFileSync(path)), ["1", "1", "2", "1"]);
});

Deno.test("peer cache: does not use what a failed build left", async () => {
  await using cache = await folder({});
  const fail = async (path) => {
    await Deno.writeTextFile(path, "half");
    throw new Error("disk full");
  };
  await assertRejects(() => cached(cache.path, "peer", 1, fail), Error, "disk full");
  const path = await cached(cache.path, "peer", 1, (path) => Deno.writeTextFile(path, "whole"));
  assertEquals(Deno.readTextFileSync(path), "whole");
});

Deno.test("peer cache: prunes only its own entries, a month after their last use", async () => {
  await using cache = await folder({ "notes.txt": "" });
  const path = await cached(cache.path, "peer", 1, (path) => Deno.writeTextFile(path, ""));
  await prune(cache.path, Date.now() + 29 * DAY);
  assertEquals(existsSync(path), true);
  await prune(cache.path, Date.now() + 31 * DAY);
  assertEquals([existsSync(path), existsSync(`${cache.path}/notes.txt`)], [false, true]);
});

Deno.test("peer cache: a folder's hash follows its files, and not its place", async () => {
  await using one = await folder({ "go.mod": "a" });
  await using other = await folder({ "go.mod": "a" });
  assertEquals(hashFolder(one.path), hashFolder(other.path));
  await Deno.writeTextFile(`${other.path}/go.mod`, "b");
  assertNotEquals(hashFolder(one.path), hashFolder(other.path));
});
