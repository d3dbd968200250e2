import { assertEquals } from "@std/assert";
import { ConnectionTraffic } from "../../../../lib/core/net/http2/traffic.ts";
import { UnackedWatch } from "../../../../lib/core/server/session/unacked_watch.ts";

for (const [window, id] of [["stream", 1], ["connection", 0]] as const) {
  Deno.test(`traffic: ${window} credit counts as progress only after bulk data was sent`, () => {
    const traffic = new ConnectionTraffic(() => 0);
    const stream = traffic.of(1);
    traffic.sent(1, 25);
    traffic.credit(id, 1_000_000);
    traffic.sent(1, 50_000);
    assertEquals(stream.sendIdle, Infinity);
    traffic.credit(id, 20_000);
    assertEquals([stream.sendIdle, stream.delivered], [0, 20_025]);
  });
}

Deno.test("traffic: a busy stream does not keep a stalled one alive", () => {
  let now = 0;
  const traffic = new ConnectionTraffic(() => now);
  const [stalled, busy] = [traffic.of(1), traffic.of(3)];
  for (const id of [1, 3, 3]) {
    now += 1000;
    traffic.sent(id, 10_000);
    traffic.credit(0, 10_000);
  }
  assertEquals([stalled.sendIdle, busy.sendIdle], [2000, 0]);
});

Deno.test("traffic: a marker PING confirms earlier bytes, and pending markers are bounded", () => {
  const traffic = new ConnectionTraffic(() => 0);
  const stream = traffic.of(1);
  assertEquals([traffic.takeMarker(), traffic.pingAnswered()], [false, false]);
  traffic.pinged();
  let markers = 0;
  for (let i = 0; i < 100; i++) {
    traffic.sent(1, 300_000);
    if (traffic.takeMarker()) markers++;
  }
  assertEquals(markers, 63);
  assertEquals([traffic.pingAnswered(), stream.delivered], [true, 0]);
  assertEquals([traffic.pingAnswered(), stream.delivered], [true, 300_000]);
});

Deno.test("traffic: limits.unacked starts at delivery, and later pushes do not extend it", () => {
  const watch = new UnackedWatch(1000);
  const subscriptions = () => [{ type: "a", pending: true, acks: 0, nacks: 0, parked: 0 }];
  const session = { oldestUnacked: 1, bytesSent: 300, subscriptions };
  const overdue = [0, 1, 2, 3, 4].map((i) => watch.isOverdue(session, 1000 * i, 100 * i));
  assertEquals(overdue, [false, false, false, false, true]);
});
