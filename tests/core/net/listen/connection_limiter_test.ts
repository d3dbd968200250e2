import { assertEquals } from "@std/assert";
import {
  ConnectionLimiter,
  type PortQuota,
} from "../../../../lib/core/net/listen/connection_limiter.ts";

/** Takes slots until the port is refused or has 1,000, and returns their number. */
function fill(port: PortQuota): number {
  let count = 0;
  while (count < 1000 && port.take()) count++;
  return count;
}

Deno.test("connection limiter: the limit applies to all ports together", () => {
  const limiter = new ConnectionLimiter(100);
  const ports = [limiter.port(), limiter.port(), limiter.port()];
  for (let i = 0; i < 3000; i++) ports[i % 3]!.take();
  assertEquals([limiter.taken, ports.map((port) => port.take())], [100, [false, false, false]]);
  ports[1]!.release();
  assertEquals([ports[0]!.take(), ports[1]!.take(), limiter.taken], [true, false, 100]);
});

Deno.test("connection limiter: reserves slots for the other ports", () => {
  const limiter = new ConnectionLimiter(100);
  const [one, two, three] = [limiter.port(), limiter.port(), limiter.port()];
  assertEquals(fill(one), 84); // 8 are reserved for each of the others
  assertEquals([fill(two), fill(three)], [8, 8]);
  assertEquals(limiter.taken, 100);
});

Deno.test("connection limiter: a closed port takes no slots and holds its own until released", () => {
  const limiter = new ConnectionLimiter(40);
  const [one, two] = [limiter.port(), limiter.port()];
  assertEquals(fill(one), 35);
  one.close();
  assertEquals([one.take(), fill(two), limiter.taken], [false, 5, 40]);
  for (let i = 0; i < 35; i++) one.release();
  assertEquals([fill(two), limiter.taken], [35, 40]);
});

Deno.test("connection limiter: never refuses if the limit is infinite", () => {
  const limiter = new ConnectionLimiter(Infinity, { capacity: () => Infinity });
  const [one] = [limiter.port(), limiter.port()];
  assertEquals(fill(one), 1000);
});

Deno.test("connection limiter: under a low file limit, each share leaves room for the others", () => {
  const limiter = new ConnectionLimiter(20_000, { capacity: () => 832 });
  const [ports, tunnelled, peers] = [limiter.port(1 / 4), limiter.port(1 / 2), limiter.port()];
  assertEquals([fill(ports), fill(tunnelled), fill(peers)], [624, 139, 69]);
});
