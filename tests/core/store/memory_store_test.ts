import { assertEquals, assertRejects } from "@std/assert";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";

const { signal } = new AbortController();
const numbered = (i: number) => snapshotOf({ "a/b": String(i) });

Deno.test("memory store: keeps the newest snapshots in order and skips a repeated save", async () => {
  await using store = new MemoryStore({ keep: 3, now: () => 42 });
  assertEquals(await store.load(), undefined);
  for (const i of [0, 1, 2, 3, 3]) await store.save(numbered(i), { signal });
  assertEquals((await store.load())?.snapshot.id, numbered(3).id);
  assertEquals(
    (await store.list()).map(({ id, sequence, savedAt, resources }) => [
      id,
      sequence,
      savedAt,
      resources,
    ]),
    [3, 2, 1].map((i) => [numbered(i).id, i + 1, 42, 1]),
  );
  assertEquals((await store.read(numbered(1).id))?.sequence, 2);
  assertEquals(await store.read(numbered(0).id), undefined);
});

Deno.test("memory store: starts from its seed and continues the sequence", async () => {
  const seed = { snapshot: numbered(0), savedAt: 1, sequence: 9 };
  await using store = new MemoryStore({ keep: 3, now: () => 2, seed });
  assertEquals(await store.load(), seed);
  await store.save(numbered(1), { signal });
  assertEquals((await store.load())?.sequence, 10);
});

Deno.test("memory store: saves nothing if the signal is already aborted", async () => {
  await using store = new MemoryStore({ keep: 3, now: () => 2 });
  const aborted = AbortSignal.abort(new Error("given up"));
  await assertRejects(() => store.save(numbered(0), { signal: aborted }), Error, "given up");
  assertEquals(await store.load(), undefined);
});
