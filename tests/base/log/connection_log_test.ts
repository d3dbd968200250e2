import { assertEquals, assertMatch } from "@std/assert";
import { ConnectionLog, type ConnectionPlace } from "../../../lib/base/log/connection_log.ts";
import { Log } from "../../../lib/base/log/log.ts";
import type { ClosedConnection } from "../../../lib/base/model/tunnel.ts";
import { FakeClock, settle } from "../util/fake_clock.ts";

const ON = { level: "error", format: "json", connections: true } as const;
const CONNECTION: ClosedConnection = {
  backend: "db:5432",
  client: "10.0.0.7:40000",
  bytesToSite: 3,
  bytesFromSite: 4,
  duration: 12.4,
  outcome: "closed",
};

class Bench {
  readonly clock = new FakeClock();
  readonly lines: string[] = [];
  readonly log = new Log({ ...ON, sink: (line) => this.lines.push(line) });
  readonly connections = new ConnectionLog(this.log, this.clock, () => this.dropped++);
  dropped = 0;

  /** Records `count` connections, and returns the number of lines that were written. */
  record(count: number, place: ConnectionPlace, more: Partial<ClosedConnection> = {}): number {
    const before = this.lines.length;
    for (let at = 0; at < count; at++) this.connections.record(place, { ...CONNECTION, ...more });
    return this.lines.length - before;
  }

  reportedDrops(): number[] {
    return this.lines.flatMap((line) => JSON.parse(line).dropped ?? []);
  }
}

Deno.test("connection log: follows its own setting and the format, but not the level", () => {
  const bench = new Bench();
  bench.log.configure({ level: "debug", format: "text" });
  assertEquals([bench.record(2000, { site: "fra" }), bench.dropped], [0, 0]);
  bench.log.configure({ ...ON, format: "text" });
  bench.record(1, { site: "fra", sink: "hq" }, { outcome: "failed", reason: "a\nb" });
  assertEquals(bench.lines.length, 1);
  assertMatch(
    bench.lines[0]!,
    /Z INFO {2}tunnel.connection {2}connection ended {2}site=fra sink=hq backend=db:5432 client=10.0.0.7:40000 bytesToSite=3 bytesFromSite=4 ms=12 outcome=failed reason="a\\nb"$/,
  );
  bench.log.configure({ ...ON, connections: false });
  assertEquals(bench.record(1, { site: "fra" }), 0);
});

Deno.test("connection log: a busy site leaves room for others, and drops are reported", async () => {
  const bench = new Bench();
  assertEquals(bench.record(700, { site: "fra" }), 500);
  assertEquals(bench.record(1, { site: "fra" }, { backend: "web:80" }), 0);
  assertEquals(bench.record(400, { site: "ams" }), 400);
  assertEquals(bench.record(400, { site: "lis" }), 100);
  await bench.clock.advance(9999);
  assertEquals([bench.dropped, bench.reportedDrops()], [501, []]);
  await bench.clock.advance(1);
  assertEquals(bench.reportedDrops(), [501]);

  assertEquals(bench.record(502, { site: "fra" }), 500);
  bench.connections[Symbol.dispose]();
  await settle();
  assertEquals([bench.dropped, bench.reportedDrops(), bench.clock.sleeping], [503, [501, 2], 0]);
});

Deno.test("connection log: on an edge, a busy backend leaves room for others", () => {
  const bench = new Bench();
  const place = { site: "fra", sink: "hq" };
  assertEquals(bench.record(700, place), 500);
  assertEquals(bench.record(1, place, { backend: "web:80" }), 1);
});
