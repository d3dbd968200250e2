import { assertEquals, assertRejects } from "@std/assert";
import { watchFirstHere } from "../../../../lib/core/config/watch/first_watch.ts";
import type { FsEvents } from "../../../../lib/core/config/watch/watch.ts";

/** Returns a `watchFs` on these native events, which then stop without an end. */
function watching(events: Iterable<Deno.FsEvent | Error>, now = () => 0) {
  const calls: string[] = [];
  const source = events[Symbol.iterator]();
  const iterator: AsyncIterator<Deno.FsEvent> = {
    next: () => {
      const { done, value } = source.next();
      if (done) return new Promise(() => {});
      return value instanceof Error ? Promise.reject(value) : Promise.resolve({ value });
    },
    return: () => {
      calls.push("close");
      return Promise.resolve({ done: true, value: undefined });
    },
  };
  const watchFs = watchFirstHere({
    inWorker: () => (calls.push("worker"), {} as FsEvents),
    open: () => (calls.push("here"), { [Symbol.asyncIterator]: () => iterator }),
    now,
  });
  return { watchFs, calls };
}

const writes = (count: number): Deno.FsEvent[] =>
  Array(count).fill({ kind: "modify", paths: ["/a/log"] });

Deno.test("first watch: runs here and is never closed; later ones run in workers", async () => {
  const { watchFs, calls } = watching([{ kind: "access", paths: ["/a/b.yaml"] }]);
  const events = watchFs(["/a"]);
  const seen: unknown[] = [];
  for await (const event of events) {
    seen.push(event);
    events.close();
  }
  assertEquals(seen, [{ paths: ["/a/b.yaml"], writes: new Map([["/a/b.yaml", "closed"]]) }]);
  watchFs(["/a"]);
  assertEquals(calls, ["here", "worker"]);
});

Deno.test("first watch: many folders go to a worker, and so does every watch after them", () => {
  const { watchFs, calls } = watching([]);
  watchFs([..."abcdefghi"]);
  watchFs(["a"]);
  assertEquals(calls, ["worker", "worker"]);
});

Deno.test("first watch: a flood ends it, and any path may have changed", async () => {
  const { watchFs, calls } = watching(writes(1001));
  assertEquals(await Array.fromAsync(watchFs(["/a"])), [{ paths: [] }]);
  assertEquals(calls, ["here"]);
});

Deno.test("first watch: events that are spread out are no flood", async () => {
  let time = 0;
  const events = watching(writes(3000), () => time += 1).watchFs(["/a"]);
  assertEquals((await events[Symbol.asyncIterator]().next()).value.paths, ["/a/log"]);
  events.close();
});

Deno.test("first watch: reports a failure without closing the watch", async () => {
  const { watchFs, calls } = watching([new Error("made to fail")]);
  await assertRejects(() => Array.fromAsync(watchFs(["/a"])), Error, "made to fail");
  assertEquals(calls, ["here"]);
});
