import { assertEquals } from "@std/assert";
import { Meters, type Reading } from "../../lib/admin/meters.ts";

async function samples(meters: Meters): Promise<string[]> {
  return (await meters.render()).split("\n").filter((line) => line.startsWith("level"));
}

Deno.test("meters: a gauge moves on when the clock is set back", async () => {
  await using meters = new Meters();
  let value = 0;
  meters.gauge("level", "A level.", () => [{ value: ++value }]);
  assertEquals(await samples(meters), ["level 1"]);
  const { now } = Date;
  Date.now = () => now() - 3_600_000;
  try {
    assertEquals(await samples(meters), ["level 2"]);
  } finally {
    Date.now = now;
  }
});

Deno.test("meters: a gauge no longer shows labels that are gone", async () => {
  await using meters = new Meters();
  let reading: Reading = { value: 1, labels: { of: "old" } };
  meters.gauge("level", "A level.", () => [reading]);
  await meters.render();
  reading = { value: 2, labels: { of: "new" } };
  assertEquals(await samples(meters), ['level{of="new"} 2']);
});
