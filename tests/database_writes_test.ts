import { assertEquals } from "@std/assert";
import { describeFailures, outageOf, type Write, WRITERS } from "./interop/databases/writes.ts";

/** Returns a write of each writer for each of 100 seconds. `resultAt` may leave one out. */
function writes(resultAt: (second: number, writer: number) => object | undefined): Write[] {
  return Array.from({ length: 100 * WRITERS }).flatMap((_, index) => {
    const [second, writer] = [Math.floor(index / WRITERS), index % WRITERS];
    const result = resultAt(second, writer);
    return result === undefined ? [] : [{ writer, at: second * 1000, ...result }];
  });
}

const GOOD = { server: "192.0.2.21" };
const FAILED = { error: "read-only" };

Deno.test("database writes: an outage lasts until the last failure within the observed time", () => {
  const failingAt = (...seconds: number[]) => writes((at) => seconds.includes(at) ? FAILED : GOOD);
  assertEquals(outageOf(failingAt(2, 99), 5000, 95_000), 0);
  assertEquals(outageOf(failingAt(2, 6, 7, 50, 99), 5000, 95_000), 45);
  assertEquals(describeFailures(failingAt(2, 6, 7, 50, 99), 5000, 95_000), [
    "1.0 to 2.0 s, read-only",
    "45.0 to 45.0 s, read-only",
  ]);
});

Deno.test("database writes: one writer that hangs makes the outage last to the end", () => {
  const hanging = writes((second, writer) => writer === 1 && second > 5 ? undefined : GOOD);
  assertEquals(outageOf(hanging, 5000, 95_000), 90);
});
