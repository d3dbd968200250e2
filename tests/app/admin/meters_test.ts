import { assertEquals } from "@std/assert";
import { Meters, type MetricReading } from "../../../lib/app/admin/meters.ts";

async function samples(meters: Meters): Promise<string[]> {
  return (await meters.render()).split("\n").filter((line) => line.startsWith("level"));
}

Deno.test("meters: a gauge keeps updating after the clock is set back", async () => {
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

Deno.test("meters: a gauge drops series that are no longer reported", async () => {
  await using meters = new Meters();
  let reading: MetricReading = { value: 1, labels: { of: "old" } };
  meters.gauge("level", "A level.", () => [reading]);
  await meters.render();
  reading = { value: 2, labels: { of: "new" } };
  assertEquals(await samples(meters), ['level{of="new"} 2']);
});

Deno.test("meters: control characters in labels are escaped, and series stay distinct", async () => {
  await using meters = new Meters();
  const values = ["\x1b", "\\u{1b}", "\\\x1b", "\r\0\x9b\u202e\u2028\ud800", '"\n\\é😀'];
  meters.gauge("level", "A level.", () => values.map((of) => ({ value: 1, labels: { of } })));
  meters.histogram("level_seconds", "A time.", []).record(1, { of: "\r" });
  const lines = await samples(meters);
  assertEquals(lines[0], String.raw`level_seconds_count{of="\\u{d}"} 1`);
  assertEquals(lines.slice(-values.length), [
    String.raw`level{of="\\u{1b}"} 1`,
    String.raw`level{of="\\u{5c}u{1b}"} 1`,
    String.raw`level{of="\\\\u{1b}"} 1`,
    String.raw`level{of="\\u{d}\\u{0}\\u{9b}\\u{202e}\\u{2028}\\u{d800}"} 1`,
    String.raw`level{of="\"\n\\é😀"} 1`,
  ]);
});
