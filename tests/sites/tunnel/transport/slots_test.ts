import { assertEquals, assertStringIncludes } from "@std/assert";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import { Session } from "../../../../lib/sites/tunnel/transport/http2/session.ts";
import type { Link } from "../../../../lib/sites/tunnel/transport/link.ts";
import { Pacer } from "../../../../lib/sites/tunnel/transport/pacer.ts";
import type { Relay } from "../../../../lib/sites/tunnel/transport/relay.ts";
import { TunnelState } from "../../../../lib/sites/tunnel/transport/tunnel_state.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { until } from "../../../core/net/sockets.ts";
import { echo, TunnelPair } from "./tunnel_pair.ts";

for (
  const [name, hub, site] of [
    ["a site", { connectionsPerSite: 4 }, {}],
    ["the receiver", { limiter: new ConnectionLimiter(8) }, {}],
    ["the edge", {}, { limiter: new ConnectionLimiter(8) }],
  ] as const
) {
  Deno.test(`tunnel slots: a hung backend gives way at the limit of ${name}`, async () => {
    await using pair = await TunnelPair.start(hub);
    await pair.site(site);
    const hung = await pair.backend((socket) => socket.resume());
    const healthy = await pair.backend(echo);
    const waiting = [1, 2, 3, 4].map(() => pair.connect(hung));
    for (const { socket } of waiting) socket.end("request");
    await until(() => pair.accepted.size === 4, "the backend has every slot");
    const backends = [...pair.accepted];
    const served = [await pair.connect(healthy).echoes(), await pair.connect(healthy).echoes()];
    assertEquals(await pair.connect(hung).outcome(), "ECONNRESET");
    for (const caller of served) await caller.echoes();
    for (const socket of backends) socket.end("late");
    const outcomes = await Promise.all(waiting.map(async (one) => await one.outcome() + one.text));
    assertEquals(outcomes.sort(), ["ECONNRESET", "ECONNRESET", "endlate", "endlate"]);
  });
}

/** Two sites with 100 slots between them, and connections that have no sockets. */
function sharedQuota() {
  const quota = new ConnectionLimiter(100).port();
  const session = new Session("hub", { established() {}, goAway() {} });
  const watched = new Set<Relay>();
  const link = {
    session,
    watched,
    pacer: new Pacer(),
    clock: new FakeClock(),
    flush() {},
  } as unknown as Link;
  return {
    first: new TunnelState("hub", quota),
    second: new TunnelState("hub", quota),
    /** Connects until it is refused, and returns the number of connections. */
    fill(site: TunnelState, target: string): number {
      let count = 0;
      for (; site.admit(target) === undefined; count++) {
        site.relay(link, session.open(target)!, target);
      }
      return count;
    },
    hangAll(): void {
      for (const relay of [...watched, ...watched]) relay.tick();
    },
  };
}

Deno.test("tunnel slots: one backend may use all, and then sites and backends get equal parts", () => {
  const { first, second, fill } = sharedQuota();
  assertEquals([fill(first, "a:1"), fill(second, "a:1"), fill(second, "b:1")], [100, 50, 25]);
  assertEquals([first.connections, second.connections, fill(first, "a:1")], [50, 50, 0]);
  assertStringIncludes(first.status().lastError!.message, "a connection to a:1 was reset");
});

Deno.test("tunnel slots: several hung backends leave most to a healthy one, at any site", () => {
  for (const [site, expected] of [["first", 80], ["second", 95]] as const) {
    const all = sharedQuota();
    const hung = ["a:1", "b:1", "c:1", "d:1"];
    for (const target of hung) all.fill(all.first, target);
    all.hangAll();
    assertEquals(all.fill(all[site], "healthy:1"), expected);
    assertEquals(hung.map((target) => all.fill(all.first, target)), [0, 0, 0, 0]);
  }
});
