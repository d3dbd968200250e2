/** A hold of the guard must survive the replica that has reported it. */
import { assertEquals } from "@std/assert";
import { entry } from "../../../comparison/tls_service.ts";
import { World } from "../../../comparison/world.ts";

function many(count: number) {
  return Array.from({ length: count }, (_, at) => entry("10.200.0.1", `s${at}`, [`s${at}.test`]));
}

Deno.test("replica receiver: the Lease has each hold that the source is told of", async () => {
  await using world = new World("replica");
  await world.receiver.start();
  const stream = await world.connect("a", many(20));
  await world.publish(stream, many(12));
  // More changes than the limit on a Lease's other writes allows.
  for (const count of [4, 12, 4, 12, 4]) {
    await world.publish(stream, many(count));
    const isSaved = JSON.stringify(await world.cluster.list("leases")).includes("pinnace/held");
    assertEquals([stream.blocks.hasRefusal, isSaved], [count === 4, count === 4]);
  }
});
