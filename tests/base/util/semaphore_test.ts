import { assertEquals, assertRejects } from "@std/assert";
import { forEachConcurrently, Semaphore } from "../../../lib/base/util/semaphore.ts";
import { settle } from "./fake_clock.ts";

Deno.test("semaphore: passes a slot to the first waiter that is not aborted", async () => {
  const semaphore = new Semaphore(1);
  const [keep, leave] = [new AbortController(), new AbortController()];
  const started: string[] = [];
  const slot = await semaphore.acquire(keep.signal);
  const left = semaphore.acquire(leave.signal);
  for (const name of ["a", "b"]) void semaphore.acquire(keep.signal).then(() => started.push(name));
  leave.abort(new Error("gone"));
  await assertRejects(() => left, Error, "gone");
  slot[Symbol.dispose]();
  await settle();
  assertEquals(started, ["a"]);
});

Deno.test("forEachConcurrently: after an error, finishes running tasks and starts no more", async () => {
  const finished: number[] = [];
  const all = forEachConcurrently([1, 2, 3, 4], 2, async (item) => {
    if (item === 1) throw new Error("first");
    await settle();
    finished.push(item);
  });
  await assertRejects(() => all, Error, "first");
  assertEquals(finished, [2]);
});
