/** Checks the budgets of clients on real sockets. The scheduler's clock is frozen. */
import { assertEquals } from "@std/assert";
import { until } from "../sockets.ts";
import { Bench, client, mutual } from "../tls/tls_bench.ts";
import { Turns } from "./turns.ts";

Deno.test("client budgets: a TLS handshake waits for its address, and later input for its identity", async () => {
  const turns = new Turns();
  turns.exhaust("127.0.0.1");
  await using bench = await Bench.open(mutual, { scheduler: turns.scheduler, maxUnfinished: 1 });
  await using first = bench.dial(client);
  await using second = bench.dial(client);
  const address = turns.scheduler.join("127.0.0.1");
  const hasSentHello = () => first.socket.localPort !== undefined && !second.socket.connecting;
  await until(() => address.starts.size === 2 && hasSentHello(), "both connections wait");
  await new Promise((resolve) => setTimeout(resolve, 50)); // the sockets buffer the ClientHello
  for (const count of [1, 2]) {
    turns.run();
    await until(() => bench.filters.length === count, "the connection needs no further turn");
  }
  assertEquals(bench.events, [], "a waiting connection takes no handshake slot");
  assertEquals(turns.scheduler.join("spiffe://example.org/ns/edge/sa/fra").connections, 3);
});
