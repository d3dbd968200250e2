import { assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { type Linked, LinkedQueue } from "../../../../lib/core/net/http2/linked_queue.ts";
import { runs } from "../../../scale.ts";

interface Item extends Linked<Item> {
  readonly id: number;
}

Deno.test("linked queue: keeps the order of a Set", async () => {
  const steps = fc.array(fc.tuple(fc.constantFrom("add", "delete"), fc.nat(4)), { size: "large" });
  await fc.assert(
    fc.property(steps, (steps) => {
      const items = [0, 1, 2, 3, 4].map((id): Item => ({
        id,
        previous: undefined,
        next: undefined,
      }));
      const [queue, set] = [new LinkedQueue<Item>(), new Set<number>()];
      for (const [operation, id] of steps) {
        queue[operation](items[id]!);
        set[operation](id);
        const ids = [];
        for (let item = queue.first; item !== undefined; item = item.next) ids.push(item.id);
        assertEquals(ids, [...set]);
      }
    }),
    runs(1000),
  );
});
