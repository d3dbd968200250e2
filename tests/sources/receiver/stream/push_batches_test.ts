import { assertEquals, assertRejects } from "@std/assert";
import { BATCH_SIZE, PushBatches } from "../../../../lib/sources/receiver/stream/push_batches.ts";
import { settle } from "../../../core/net/fakes.ts";

Deno.test("push batches: overlapping saves come to a stop after each batch", async () => {
  const batches = new PushBatches();
  const started: PromiseWithResolvers<void>[] = [];
  const push = () =>
    batches.run(() => {
      started.push(Promise.withResolvers());
      return started.at(-1)!.promise;
    });
  const first = push();
  for (let count = 1; count < 3 * BATCH_SIZE; count++) void push();
  for (const { resolve } of started.slice(1)) resolve();
  await settle();
  assertEquals(started.length, BATCH_SIZE, "one save is still running");
  started[0]!.reject(new Error("failed"));
  await assertRejects(() => first, Error, "failed");
  await settle();
  assertEquals(started.length, 2 * BATCH_SIZE);
});
