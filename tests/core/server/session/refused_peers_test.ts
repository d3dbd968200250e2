import { assertEquals } from "@std/assert";
import { RefusedPeers } from "../../../../lib/core/server/session/refused_peers.ts";

function start() {
  const clock = { time: 1000, now: () => clock.time };
  const peers = new RefusedPeers(clock);
  const session = (id: string, more = {}) => (
    { address: `10.0.0.1:${clock.time}`, peer: { id }, openedAt: clock.time, ...more }
  );
  const nodes = (...live: object[]) => peers.list(() => live).map(({ node }) => node);
  return { clock, peers, session, nodes };
}

Deno.test("refused peers: a client counts once, until two minutes after its last attempt", () => {
  const { clock, peers, session, nodes } = start();
  peers.closed(session("left"));
  peers.closed(session("sink", { refusal: "no", sink: "hub" }));
  for (const _ of [1, 2]) {
    peers.closed(session("a", { refusal: "no" }));
    clock.time += 119_000;
    assertEquals(nodes(), ["a"]);
  }
  clock.time += 1000;
  assertEquals(nodes(), []);
});

Deno.test("refused peers: only a later stream that lasts ends a refusal", () => {
  const { clock, peers, session, nodes } = start();
  const earlier = session("a");
  peers.closed(session("a", { refusal: "no" }));
  clock.time += 10_000;
  const later = session("a");
  assertEquals(nodes(earlier, later), ["a"]);
  clock.time += 3000;
  assertEquals([nodes(earlier, later), nodes()], [[], []]);
});

Deno.test("refused peers: only the latest are kept", () => {
  const { peers, session, nodes } = start();
  for (let at = 0; at < 100; at++) peers.closed(session(`n${at}`, { refusal: "no" }));
  assertEquals([nodes().length, nodes().at(-1)], [20, "n99"]);
});
