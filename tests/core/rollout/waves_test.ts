import { assert, assertEquals, assertMatch } from "@std/assert";
import { STALLED_AFTER } from "../../../lib/core/rollout/rollout_status.ts";
import { HOLD, ModelSink, Site, wavesOf } from "./site.ts";

const THROUGH = 4 * HOLD;
const MANUAL = { waves: { advance: "manual", hold: HOLD } } as const;

/** Returns a site where `b=bad` has passed wave 1 and `2c` has rejected it. */
async function stopped(push: Parameters<typeof Site.start>[0] = {}): Promise<Site> {
  const site = await Site.start(push);
  site.sink("2c").strict = true;
  await site.publish({ a: "1", b: "bad" });
  await site.run(THROUGH);
  return site;
}

Deno.test("waves: a change advances after the previous wave ACKs it and the hold ends", async () => {
  await using site = await Site.start();
  await site.publish({ a: "2" });
  await site.run(HOLD - 100);
  assertEquals([site.served, site.phases[0]], [["a=2", "a=1", "a=1"], "holding"]);
  await site.run(400);
  assertEquals(site.served, ["a=2", "a=2", "a=1"]);
  await site.run(2 * HOLD);
  assertEquals(site.phases, ["settled", "settled", "settled"]);
  for (const { had } of site.sinks) assertEquals(had, ["a=1", "a=2"]);
});

Deno.test("waves: a single wave without rollback gets changes at once and stores nothing", async () => {
  await using site = await Site.start({}, [1]);
  site.sink("1a").strict = true;
  await site.publish({ a: "bad" });
  assertEquals(site.served, ["a=bad"]);
  await site.run(HOLD);
  assertEquals([site.alerts, site.disk.log], [["refused"], ["list rollout"]]);
});

Deno.test("waves: waits for an unresponsive peer, names it and then alerts", async () => {
  await using site = await Site.start();
  site.sink("1b").frozen = true;
  await site.publish({ a: "2" });
  await site.run(HOLD);
  assertEquals([site.rollout.status().waves[0]!.waitingFor, site.alerts], [["1b"], []]);
  assertMatch((await site.rollout.promote({})).message, /^1b in wave 1 has not accepted/);
  await site.run(STALLED_AFTER);
  assertEquals([site.served[1], site.alerts], ["a=1", ["waveStalled"]]);
  site.sink("1b").frozen = false;
  await site.run(HOLD - 100);
  assertEquals(site.served[1], "a=1", "the hold starts at the last ACK");
});

Deno.test("waves: a NACK keeps the change from later waves while other changes advance", async () => {
  await using site = await stopped();
  assertEquals([site.phases, site.alerts], [["settled", "stopped", "settled"], ["waveStopped"]]);
  assertEquals(site.rollout.status().waves[1]!.parked?.resources, ["ServiceEntry b"]);
  await site.publish({ a: "2", b: "bad" });
  await site.run(THROUGH);
  assertEquals(site.served, ["a=2 b=bad", "a=2 b=bad", "a=2"]);
  await site.publish({ a: "2", b: "good" });
  await site.run(THROUGH);
  assertEquals(site.alerts, []);
  for (const name of ["2c", "3a"]) assertEquals(site.sink(name).had, ["a=1", "a=2", "a=2 b=good"]);
});

Deno.test("waves: a change stays parked when the rejecting peer reconnects or leaves", async () => {
  await using site = await stopped();
  await site.publish({ a: "2", b: "bad" });
  await site.run(1.5 * HOLD);
  site.sink("2c").reconnect();
  await site.run(THROUGH);
  site.sinks = site.sinks.filter(({ strict }) => !strict);
  await site.run(THROUGH);
  assertEquals(site.sink("3a").had, ["a=1", "a=2"]);
});

Deno.test("waves: a returning peer is served without parked changes and can NACK new ones", async () => {
  for (const wait of [0, 1.5 * HOLD]) { // before the second bad change reaches wave 2, and during its hold
    await using site = await stopped();
    const strict = site.sink("2c");
    site.sinks = site.sinks.filter((one) => one !== strict);
    await site.publish({ a: "1", b: "bad", c: "bad" });
    await site.run(wait);
    strict.reconnect();
    site.sinks.push(strict);
    await site.run(THROUGH);
    await site.publish({ a: "2", b: "bad", c: "bad" });
    await site.run(THROUGH);
    for (const { had } of [strict, site.sink("3a")]) assertEquals(had, ["a=1", "a=2"]);
  }
});

Deno.test("rollback: a new peer that NACKs two changes before its first ACK stops both", async () => {
  await using site = await Site.start({ rollback: "auto" });
  const strict = Object.assign(site.sink("1a"), { strict: true });
  strict.reconnect();
  await site.publish({ a: "bad" });
  strict.follow(site.rollout);
  await site.publish({ a: "bad", b: "bad" });
  await site.clock.advance(0);
  await site.run(THROUGH);
  assertEquals(site.served, ["a=1", "a=1", "a=1"]);
});

Deno.test("waves: an edit that fixes only part of a parked change stops the wave again", async () => {
  await using site = await Site.start();
  site.sink("1a").strict = true;
  for (const a of ["2", "3", "2"]) {
    await site.publish({ a, b: "bad" });
    await site.run(THROUGH);
    assertEquals([site.phases[0], site.served[1]], ["stopped", "a=1"]);
  }
});

Deno.test("waves: a rejected change that is made again beside another NACK stops again", async () => {
  await using site = await Site.start();
  const strict = Object.assign(site.sink("1a"), { strict: true });
  const edits: Record<string, string>[] = [
    { a: "bad", b: "2" },
    { a: "1", b: "2" },
    { a: "1", b: "2", c: "bad" },
    { a: "bad", b: "2", c: "bad" },
  ];
  for (const entries of edits) {
    await site.publish(entries);
    await site.run(THROUGH);
    assert(!site.served[1]!.includes("bad"), site.served[1]);
  }
  assertEquals(strict.had.at(-1), "a=1 b=2");
});

Deno.test("waves: a joining peer gets its wave's snapshot, and its NACK in the hold counts", async () => {
  await using site = await Site.start();
  await site.publish({ a: "bad" });
  await site.run(HOLD / 2);
  site.sinks.push(new ModelSink(1, "1f"), new ModelSink(2, "2f"), new ModelSink(1, "1g"));
  site.sink("1g").strict = true;
  await site.run(THROUGH);
  assertEquals([site.sink("1f").had, site.sink("2f").had], [["a=bad"], ["a=1"]]);
});

Deno.test("waves: a mistake that is corrected within the hold never reaches the next wave", async () => {
  await using site = await Site.start();
  await site.publish({ a: "oops" });
  await site.run(HOLD - 200);
  await site.publish({ a: "2" });
  await site.run(THROUGH);
  assertEquals(site.sink("2a").had, ["a=1", "a=2"]);
});

Deno.test("waves: a constantly changing resource does not starve later waves", async () => {
  await using site = await Site.start();
  for (let edit = 2; edit < 40; edit++) {
    await site.publish({ a: `${edit}`, b: "new" });
    await site.run(HOLD / 5);
  }
  assertMatch(site.served[2]!, /b=new/);
});

Deno.test("waves: manual waves wait for promotion, optionally of a specific snapshot", async () => {
  await using site = await Site.start(MANUAL);
  assertEquals(await site.rollout.promote({}), {
    ok: false,
    message: "nothing to promote",
  });
  const seen = await site.publish({ a: "2" });
  const id = await site.publish({ a: "3" });
  await site.run(THROUGH);
  assertEquals([site.served[1], site.alerts], ["a=1", ["waveWaiting"]]);
  assertEquals(
    (await site.rollout.promote({ id: seen })).message,
    `no matching change; pending: ${id} in wave 1`,
  );
  assert((await site.rollout.promote({ id: id.slice(0, 6) })).ok);
  await site.run(THROUGH);
  assertEquals(site.served, ["a=3", "a=3", "a=1"]);
});

Deno.test("waves: only force promotes a rejected change, and the wave then continues", async () => {
  await using site = await stopped();
  assertMatch(
    (await site.rollout.promote({})).message,
    /^2c in wave 2 rejected the change: no; use --force/,
  );
  assert((await site.rollout.promote({ wave: 2, force: true })).ok);
  await site.publish({ a: "2", b: "bad" });
  await site.run(THROUGH);
  assertEquals([site.served[2], site.alerts], ["a=2 b=bad", ["refused"]]);
});

Deno.test("waves: a new or renumbered wave does not get a change early", async () => {
  await using site = await Site.start({}, [1]);
  for (const waves of [[1, 5], [1, 3]]) {
    site.settings = wavesOf(waves, MANUAL);
    await site.publish({ a: "2" });
    assertEquals(site.served[1], "a=1");
    await site.run(HOLD);
    assertEquals(site.served, ["a=2", "a=1"]);
  }
});

Deno.test("waves: peer rules apply everywhere at once, and view settings wave by wave", async () => {
  await using site = await Site.start();
  const { envoy } = site.settings;
  site.settings = { ...wavesOf([3, 2, 1]), envoy: { ...envoy, portOffset: 1 } };
  await site.publish({ a: "1" });
  assertEquals(site.rollout.of(3)!.snapshot.settings, { ...site.settings, envoy });
  await site.run(THROUGH);
  assertEquals(site.rollout.of(3)!.snapshot.settings, site.settings);
});

Deno.test("rollback: the wave returns to its last ACKed state and gets other changes", async () => {
  await using site = await stopped({ rollback: "auto" });
  await site.publish({ a: "2", b: "bad" });
  await site.run(THROUGH);
  assertEquals(site.sink("2a").had, ["a=1", "a=1 b=bad", "a=1", "a=2"]);
  assertEquals(site.served, ["a=2 b=bad", "a=2", "a=2"]);
});

Deno.test("rollback: keeps an ACKed change that is not yet promoted", async () => {
  await using site = await Site.start({ ...MANUAL, rollback: "auto" });
  site.sink("1a").strict = site.sink("1b").strict = true;
  await site.publish({ a: "2" });
  await site.run(HOLD);
  await site.publish({ a: "2", b: "bad" });
  await site.run(HOLD);
  assertEquals(site.served, ["a=2", "a=1", "a=1"]);
});

Deno.test("pin: applies to every wave at once, and unpinning rolls out the newest by wave", async () => {
  await using site = await Site.start();
  const id = await site.publish({ a: "2" });
  await site.publish({ a: "3" });
  assertEquals([(await site.rollout.pin("x")).ok, (await site.rollout.unpin()).ok], [false, false]);
  assert((await site.rollout.pin(id.slice(0, 8))).ok);
  for (const a of "4567") await site.publish({ a }); // more than the history keeps
  await site.restart();
  await site.run(THROUGH);
  assertEquals([site.served, site.alerts], [["a=2", "a=2", "a=2"], ["pinned"]]);
  await site.rollout.unpin();
  assertEquals(site.served, ["a=7", "a=2", "a=2"]);
});
