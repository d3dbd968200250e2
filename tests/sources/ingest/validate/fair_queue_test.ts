import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { FairQueue } from "../../../../lib/sources/ingest/validate/fair_queue.ts";

function drain<T>(queue: FairQueue<T>): T[] {
  const out: T[] = [];
  for (let one = queue.take(); one !== undefined; one = queue.take()) out.push(one);
  return out;
}

Deno.test("fair queue: takes smaller items first, and equal ones in arrival order", () => {
  const queue = new FairQueue<string>();
  for (const [name, size] of [["a", 9], ["b", 2], ["c", 9], ["d", 1]] as const) {
    queue.add(name, size);
  }
  queue.delete("b");
  assertEquals([queue.size, drain(queue), queue.size], [3, ["d", "a", "c"], 0]);
});

Deno.test("fair queue: a backlog in one queue does not block the others", () => {
  const queue = new FairQueue<string>();
  for (let i = 0; i < 4; i++) queue.add(`a${i}`, 5, "a");
  for (let i = 0; i < 2; i++) queue.add(`b${i}`, 7, "b");
  queue.add("alone", 6);
  assertEquals(drain(queue), ["a0", "alone", "b0", "a1", "b1", "a2", "a3"]);
  queue.add("a4", 5, "a");
  queue.add("other", 5);
  assertEquals(drain(queue), ["a4", "other"], "completed work does not count");
});

interface Item {
  readonly size: number;
  readonly of: number;
  /** The item's size plus that of the items ahead of it in its queue. */
  readonly asked: number;
  /** The total size of the items that overtook this one, by queue. */
  readonly overtaken: Map<number, number>;
}

Deno.test("fair queue: no queue overtakes an item by more than the item's own backlog", async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: 1 });
  const some = fc.array(sizes, { minLength: 2, maxLength: 8 });
  await fc.assert(fc.property(some, fc.integer({ min: 1, max: 4 }), (parties, atOnce) => {
    const queue = new FairQueue<Item>();
    const waiting: Item[] = [];
    const enqueueNext = (of: number) => {
      const size = parties[of]!.shift();
      if (size === undefined) return;
      const ahead = waiting.filter((one) => one.of === of);
      const asked = ahead.reduce((sum, one) => sum + one.size, size);
      const item = { size, of, asked, overtaken: new Map() };
      queue.add(item, size, `${of}`);
      waiting.push(item);
    };
    for (let i = 0; i < atOnce; i++) for (const of of parties.keys()) enqueueNext(of);
    for (let one = queue.take(); one !== undefined; one = queue.take()) {
      const place = waiting.indexOf(one);
      waiting.splice(place, 1);
      for (const other of waiting.slice(0, place)) {
        const by = (other.overtaken.get(one.of) ?? 0) + one.size;
        other.overtaken.set(one.of, by);
        assert(by <= other.asked, `${by} before ${other.asked}`);
      }
      enqueueNext(one.of);
    }
    assertEquals(waiting, []);
  }));
});
