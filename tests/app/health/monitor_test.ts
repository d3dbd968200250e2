import { assert, assertEquals } from "@std/assert";
import type { Clock } from "../../../lib/base/util/clock.ts";
import { whenAborted } from "../../../lib/base/util/until_aborted.ts";
import { HealthMonitor } from "../../../lib/app/health/monitor.ts";
import type { SavedTarget } from "../../../lib/app/health/monitor_types.ts";
import {
  type Attempt,
  blocked,
  connectFailure,
  failed,
  PASSED,
  type ProbeResult,
} from "../../../lib/app/health/probe/result.ts";
import type { CheckTarget } from "../../../lib/app/health/target.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { targetsOf } from "./targets.ts";

const REFUSED = connectFailure({ code: "ECONNREFUSED" });

/** Returns checks of `count` addresses in 127.`net`.0.0/16, once a second. */
function targets(net: number, count = 1, check = "tcp: true", name = "a"): readonly CheckTarget[] {
  const endpoints = Array.from({ length: count }, (_, i) => `127.${net}.${i >> 8}.${i & 255}`);
  const timing = check.includes("interval") ? "" : ", interval: 1s";
  return targetsOf(`name: ${name}\nendpoints: [${endpoints}]\nhealthCheck: { ${check}${timing} }`);
}

type Answer = ProbeResult | "hang" | Promise<ProbeResult>;

/** A monitor with a fake clock and network. */
class Rig implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly monitor: HealthMonitor;
  readonly changes: (readonly string[])[] = [];
  readonly reasons = new Set<string>();
  readonly starts = new Map<CheckTarget, number[]>();
  answer: (target: CheckTarget, attempt: Attempt) => Answer = () => PASSED;
  mostRunning = 0;
  /** Milliseconds that passed without timers running. */
  stalled = 0;

  constructor(options: { sockets?: number; restored?: readonly SavedTarget[] } = {}) {
    const clock: Clock = {
      now: () => this.clock.now() + this.stalled,
      sleep: (ms, signal) => this.clock.sleep(ms, signal),
    };
    let random = 0;
    this.monitor = new HealthMonitor({
      folder: ".",
      clock,
      restored: options.restored ?? [],
      changed: (keys) => this.changes.push(keys),
      blocked: (reason) => this.reasons.add(reason),
    }, {
      sockets: options.sockets ?? 16,
      random: () => random = (random + 0.618_034) % 1,
      probe: async (target, attempt) => {
        this.starts.set(target, [...this.starts.get(target) ?? [], clock.now()]);
        this.mostRunning = Math.max(this.mostRunning, this.monitor.counters().running);
        const timeout = whenAborted(attempt.signal).then(() => failed("timed out"));
        const answer = this.answer(target, attempt);
        return await (answer === "hang" ? timeout : Promise.race([timeout, answer]));
      },
    });
  }

  add(list: readonly CheckTarget[]): CheckTarget {
    for (const target of list) this.monitor.add(target);
    return list[0]!;
  }

  gaps(list: readonly CheckTarget[]): number[] {
    return list.flatMap((target) => {
      const starts = this.starts.get(target)!;
      return starts.slice(1).map((at, index) => at - starts[index]!);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.monitor.close();
    assertEquals([this.clock.sleeping, this.monitor.counters().running], [0, 0]);
  }
}

Deno.test("monitor: reports a withdrawal and a recovery, and keeps the last error", async () => {
  await using rig = new Rig();
  const { key } = rig.add(targets(1));
  await rig.clock.advance(500);
  assertEquals([rig.monitor.healthOf(key)?.state, rig.changes], ["healthy", []]);
  rig.answer = () => failed(`a\n\x1b[0m${"x".repeat(500)}`);
  await rig.clock.advance(2000);
  assert(!rig.monitor.isUnhealthy(key));
  await rig.clock.advance(1000);
  assertEquals([rig.monitor.isUnhealthy(key), rig.changes], [true, [[key]]]);
  rig.answer = () => PASSED;
  await rig.clock.advance(2000);
  assertEquals([rig.monitor.saved(), rig.changes], [[], [[key], [key]]]);
  const { lastError = "" } = rig.monitor.healthOf(key)!;
  assertEquals([lastError.slice(0, 13), lastError.length], ["a\\n\\u{1b}[0mx", 300]);
  const { passed, failed: failures } = rig.monitor.counters();
  assertEquals([passed, failures], [3, 3]);
});

Deno.test("monitor: shows until when a flapping target is held", async () => {
  await using rig = new Rig();
  const results = [..."---++---+++++"];
  rig.answer = () => results.shift() === "-" ? REFUSED : PASSED;
  const { key } = rig.add(targets(1));
  await rig.clock.advance(9500);
  const { state, checkedAt, dampedUntil } = rig.monitor.healthOf(key)!;
  assertEquals([state, dampedUntil], ["unhealthy", checkedAt! + 2000]);
  assertEquals(rig.monitor.saved()[0]!.flaps, 1);
});

Deno.test("monitor: equal checks run once, and the last removal stops the timer", async () => {
  await using rig = new Rig();
  assertEquals(rig.clock.sleeping, 0);
  rig.answer = () => "hang";
  const { key } = rig.add([...targets(1), ...targets(1, 1, "tcp: true", "b")]);
  rig.monitor.remove(key);
  await rig.clock.advance(500);
  assertEquals([rig.starts.size, rig.monitor.counters().running], [1, 1]);
  rig.monitor.remove(key);
  await settle();
  assertEquals([rig.clock.sleeping, rig.monitor.healthOf(key)], [0, undefined]);
  assertEquals(Object.values(rig.monitor.counters()), [0, 0, 0, 0, 0, 0]);
});

Deno.test("monitor: a new target is checked soon while others wait for an hour", async () => {
  await using rig = new Rig();
  rig.add(targets(1, 1, "tcp: true, interval: 1h"));
  await rig.clock.advance(60_000);
  rig.add(targets(2, 1, "tcp: true, interval: 1h"));
  await rig.clock.advance(200);
  assertEquals(rig.monitor.counters().passed, 2);
});

Deno.test("monitor: restores unhealthy targets, and drops no other check of the address", async () => {
  const [sick, neighbour] = ["a", "b"].map((name) => targets(1, 1, "http: /", name)[0]!);
  const saved = { key: sick!.key, since: 7, goodUntil: 3, lastError: "HTTP status 503", flaps: 0 };
  const gone = { ...saved, key: targets(2)[0]!.key };
  await using rig = new Rig({ restored: [saved, gone] });
  rig.add([sick!, neighbour!]);
  assertEquals(rig.monitor.saved(), [saved, gone]);
  rig.monitor.dropRestored();
  await rig.clock.advance(500);
  assertEquals(rig.monitor.saved(), [saved]);
  await rig.clock.advance(1000);
  assertEquals([rig.monitor.saved(), rig.changes], [[], [[sick!.key]]]);
});

Deno.test("monitor: an edited check does not bring a dead endpoint back", async () => {
  await using rig = new Rig();
  rig.answer = ({ address }) => address.startsWith("127.1.") ? REFUSED : failed("HTTP status 503");
  rig.add([...targets(1), ...targets(2, 1, "http: /")]);
  await rig.clock.advance(3000);
  const edits = [
    targets(1, 1, "http: /new"),
    targets(2, 1, "http: /, interval: 1m"),
    targets(2, 1, "http: /new"),
  ].map((list) => rig.add(list).key);
  const unhealthy = () => edits.map((key) => rig.monitor.isUnhealthy(key));
  assertEquals(unhealthy(), [true, true, false]);
  await rig.clock.advance(200);
  assertEquals(unhealthy(), [true, true, true]);
  // With a later last pass, the endpoint would return if the new check failed everywhere.
  assertEquals(new Set(edits.map((key) => rig.monitor.healthOf(key)!.goodUntil)).size, 1);
});

Deno.test("monitor: a fault on our side changes no state", async () => {
  await using rig = new Rig();
  const { key } = rig.add(targets(1));
  for (const answer of [() => blocked("no CA"), () => Promise.reject(new Error("a bug"))]) {
    rig.answer = answer;
    await rig.clock.advance(5000);
  }
  const { state, failures, blocked: reason } = rig.monitor.healthOf(key)!;
  assertEquals([state, failures, reason], ["unknown", 0, "a bug"]);
  assertEquals([...rig.reasons], ["no CA", "a bug"]);
  rig.answer = () => PASSED;
  await rig.clock.advance(1500);
  assertEquals(rig.monitor.healthOf(key)!.blocked, undefined);
});

Deno.test("monitor: a stall of the process does not fail a check", async () => {
  for (const [result, counts] of [[PASSED, [1, 0, 0]], [failed("closed"), [0, 0, 1]]] as const) {
    await using rig = new Rig();
    const answer = Promise.withResolvers<ProbeResult>();
    rig.answer = () => answer.promise;
    rig.add(targets(1));
    await rig.clock.advance(200);
    rig.stalled = 60_000;
    await rig.clock.advance(100);
    answer.resolve(result);
    await settle();
    assertEquals(Object.values(rig.monitor.counters()).slice(0, 3), [...counts]);
  }
});

Deno.test("monitor: checks are spread out, and their intervals vary", async () => {
  await using rig = new Rig();
  const all = targets(1, 200);
  rig.add(all);
  await rig.clock.advance(5000);
  const ticks = Map.groupBy([...rig.starts.values()].flat(), (at) => at);
  assert([...ticks.values()].every(({ length }) => length <= 30));
  assertEquals([Math.min(...rig.gaps(all)), Math.max(...rig.gaps(all))], [900, 1100]);
});

Deno.test("monitor: endpoints that time out do not starve the others", async () => {
  await using rig = new Rig();
  const [live, dark] = [targets(1, 5), targets(2, 300, "tcp: true, interval: 10s")];
  rig.add([...dark, ...live]);
  await rig.clock.advance(11_000);
  rig.answer = (target) => live.includes(target) ? PASSED : "hang";
  // At first, a live endpoint cannot be told from the others, and waits behind some of them.
  for (const [period, longest] of [[8000, 5000], [90_000, 2000]] as const) {
    rig.starts.clear();
    await rig.clock.advance(period);
    assert(Math.max(...rig.gaps(live)) <= longest, String(rig.gaps(live)));
  }
  assertEquals(rig.mostRunning, 16);
  assert(dark.every(({ key }) => rig.monitor.healthOf(key)!.failures > 0));
});

Deno.test("monitor: targets that fail together were good until the same round", async () => {
  await using rig = new Rig();
  rig.add(targets(1, 100));
  await rig.clock.advance(3000);
  rig.answer = () => "hang";
  await rig.clock.advance(40_000);
  const saved = rig.monitor.saved();
  const spread = (times: readonly number[]) => Math.max(...times) - Math.min(...times);
  assertEquals(saved.length, 100);
  assert(spread(saved.map(({ since }) => since)) > 5000);
  assert(spread(saved.map(({ goodUntil }) => goodUntil!)) <= 1200);
});

Deno.test("monitor: long-dead endpoints do not delay the verdict on another", async () => {
  const dead = targets(2, 300);
  const restored = dead.map(({ key }) => ({ key, since: 0, lastError: "timed out", flaps: 0 }));
  await using rig = new Rig({ restored });
  const victim = rig.add([...targets(1), ...dead]);
  rig.answer = (target) => target === victim ? PASSED : "hang";
  await rig.clock.advance(20_000);
  rig.answer = () => "hang";
  await rig.clock.advance(7000);
  assert(rig.monitor.isUnhealthy(victim.key));
});

Deno.test("monitor: a check that gives up its socket is repeated with its full timeout", async () => {
  await using rig = new Rig({ sockets: 4 });
  rig.answer = (_, { signal }) => rig.clock.sleep(600, signal).then(() => PASSED);
  const slow = targets(1, 12);
  rig.add(slow);
  await rig.clock.advance(8000);
  assertEquals(rig.monitor.counters().failed, 0);
  assert(slow.every(({ key }) => rig.monitor.healthOf(key)!.state === "healthy"));
});

Deno.test("monitor: gives half of its sockets back when descriptors run out", async () => {
  await using rig = new Rig({ sockets: 512 });
  const isFull = () => rig.monitor.counters().running > 40;
  rig.answer = () => isFull() ? connectFailure({ code: "EMFILE" }) : "hang";
  rig.add(targets(1, 100));
  await rig.clock.advance(3000);
  rig.mostRunning = 0;
  await rig.clock.advance(10_000);
  assert(rig.mostRunning > 8 && rig.mostRunning < 30, String(rig.mostRunning));
});

Deno.test("monitor: resets connections only where local ports would run out", async () => {
  await using rig = new Rig();
  const resets = new Set<string>();
  rig.answer = ({ address }, { reset }) => (resets.add(`${address} ${reset}`), PASSED);
  const often = (net: number, name: string) => targets(net, 1, "http: /, interval: 100ms", name);
  rig.add([...often(1, "a"), ...[..."abcdef"].flatMap((name) => often(2, name))]);
  await rig.clock.advance(300);
  assertEquals([...resets].sort(), ["127.1.0.0 false", "127.2.0.0 true"]);
});

Deno.test("monitor: a target whose check has stopped returns to service", async () => {
  await using rig = new Rig();
  const { key } = rig.add(targets(1));
  rig.answer = () => REFUSED;
  await rig.clock.advance(5000);
  assert(rig.monitor.isUnhealthy(key));
  rig.answer = () => ({ ...blocked("it is unchecked"), isStopped: true });
  await rig.clock.advance(5000);
  const { state, blocked: reason } = rig.monitor.healthOf(key)!;
  assertEquals([state, reason, rig.monitor.saved()], ["unknown", "it is unchecked", []]);
  assertEquals([rig.changes, [...rig.reasons]], [[[key], [key]], ["it is unchecked"]]);
});
