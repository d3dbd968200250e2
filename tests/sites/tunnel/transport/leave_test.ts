/** Tests the hand-over between a leaving edge and its hub. */
import { assert, assertEquals } from "@std/assert";
import { Session } from "../../../../lib/sites/tunnel/transport/http2/session.ts";
import { until } from "../../../core/net/sockets.ts";
import { echo, SITE, TunnelPair } from "./tunnel_pair.ts";

const ACTIVE = { process: "a1", digest: "d1" };
const STANDBY = { process: "b2", digest: "d1" };
const SERVED = { served: ACTIVE, isPublished: true };

async function start(options = {}) {
  const pair = await TunnelPair.start(options);
  pair.placement = SERVED;
  const port = await pair.backend(echo);
  const active = await pair.site({ box: () => ACTIVE });
  await pair.connect(port).echoes().then((caller) => caller.socket.end());
  await until(() => active.status().connections === 0, "the first connection has ended");
  return { pair, port, active };
}

async function addStandby(pair: TunnelPair) {
  const standby = await pair.site({ box: () => STANDBY });
  await pass(pair, 1000);
  return standby;
}

/** Starts a hand-over. `took` is its duration on the pair's clock, once it has ended. */
function stop({ clock }: TunnelPair, edge) {
  const hurry = new AbortController();
  const startedAt = clock.now();
  const state = { successors: [], took: undefined, hurry };
  edge.handOver({ signal: hurry.signal, onSuccessor: (one) => state.successors.push(one) })
    .then(() => state.took = clock.now() - startedAt);
  return state;
}

async function pass(pair: TunnelPair, ms: number): Promise<void> {
  const end = pair.clock.now() + ms;
  await pair.advanceUntil(() => pair.clock.now() >= end, `${ms} ms have passed`, 250);
}

/** The clock stands still until the hub has the notice, so that a slow machine causes no timeout. */
async function stopAtHub(pair: TunnelPair, edge) {
  const state = stop(pair, edge);
  await until(() => pair.hub.leavingProcess(SITE) !== undefined, "the hub has the notice");
  return state;
}

async function ended(pair: TunnelPair, state): Promise<number> {
  await pair.advanceUntil(() => state.took !== undefined, "the hand-over ends", 250);
  return state.took;
}

Deno.test("leave: the standby gets new connections, and open ones finish", async () => {
  const { pair, port, active } = await start();
  await using _ = pair;
  const standby = await addStandby(pair);
  const open = await pair.connect(port).echoes();
  const state = await stopAtHub(pair, active);
  await pair.connect(port).echoes();
  assertEquals([active, standby].map((one) => one.status().totalConnections), [2, 1]);
  assertEquals(pair.hub.current(SITE).liveProcess, undefined);

  // The standby's first report has no digest yet, which would make any other box foreign.
  pair.placement = { ...SERVED, served: { process: STANDBY.process } };
  await pass(pair, 12_000);
  assertEquals([state.successors, state.took], [["standby"], undefined]);
  await open.echoes();
  open.socket.end();
  await until(() => active.status().connections === 0, "the connection has ended");
  assert(await ended(pair, state) < 15_000);
});

Deno.test("leave: a connection that never ends gets 23 s after the move", async () => {
  const { pair, port, active } = await start();
  await using _ = pair;
  let isComplete = false;
  pair.placement = { ...SERVED, succession: () => ({ successor: "sites", isComplete }) };
  const state = await stopAtHub(pair, active);
  const late = await pair.connect(port).echoes();
  await pass(pair, 10_000);
  isComplete = true;
  await pass(pair, 22_000);
  await late.echoes();
  assertEquals([state.successors, state.took], [["sites"], undefined]);
  assert(await ended(pair, state) < 40_000);
});

Deno.test("leave: a successor that never takes over is not awaited for ever", async () => {
  const { pair, port, active } = await start();
  await using _ = pair;
  await addStandby(pair);
  pair.placement = { ...SERVED, isPortPublished: () => true };
  await pair.connect(port).echoes();
  const took = await ended(pair, await stopAtHub(pair, active));
  assert(took >= 44_000 && took < 48_000, `${took}`);
  await pair.advanceUntil(() => active.isEmpty, "the hub ends a tunnel that stays", 500);
});

Deno.test("leave: an edge without a successor does not wait for its connections", async () => {
  const { pair, port, active } = await start();
  await using _ = pair;
  const open = await pair.connect(port).echoes();
  const state = await stopAtHub(pair, active);
  assert(await ended(pair, state) <= 2500);
  assertEquals(state.successors, []);
  await open.echoes();
  await pair.connect(port).echoes();
});

for (const fate of ["stops too", "dies"]) {
  Deno.test(`leave: the wait ends if the standby ${fate}`, async () => {
    const { pair, port, active } = await start();
    await using _ = pair;
    const standby = await addStandby(pair);
    await pair.connect(port).echoes();
    const first = await stopAtHub(pair, active);
    await pair.advanceUntil(() => first.successors.length > 0, "the hand-over has begun");
    await pair.connect(port).echoes();
    if (fate === "dies") await standby.drain(0);
    else {
      const second = stop(pair, standby);
      await ended(pair, second);
      assertEquals(second.successors, []);
    }
    assert(await ended(pair, first) < 10_000);
  });
}

Deno.test("leave: a second signal ends the wait and the connections", async () => {
  const { pair, port, active } = await start();
  await using _ = pair;
  await addStandby(pair);
  const open = await pair.connect(port).echoes();
  const state = await stopAtHub(pair, active);
  await pair.advanceUntil(() => state.successors.length > 0, "the hand-over has begun");
  state.hurry.abort();
  assert(await ended(pair, state) < 10_000);
  assertEquals(await open.outcome(), "ECONNRESET");
});

/** Changes the notices that either end sends. Undefined drops one. */
function editNotices(edit): Disposable {
  const { notify } = Session.prototype;
  Session.prototype.notify = function (fields) {
    const edited = edit(fields);
    if (edited !== undefined) notify.call(this, edited);
  };
  return { [Symbol.dispose]: () => Session.prototype.notify = notify };
}

Deno.test("leave: the wait for an answer replaces the time of the connections", async () => {
  using _notices = editNotices((fields) => fields.leaving ? undefined : fields);
  const { pair, port, active } = await start();
  await using _ = pair;
  const open = await pair.connect(port).echoes();
  const took = await ended(pair, stop(pair, active));
  assert(took >= 2500 && took < 10_000, `${took}`);
  assertEquals(await open.outcome(), "ECONNRESET");
});
