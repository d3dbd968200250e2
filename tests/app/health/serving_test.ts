import { assert, assertEquals, assertMatch, assertStrictEquals } from "@std/assert";
import { MAX_ALERTS } from "../../../lib/app/health/report.ts";
import { UNHEALTHY_LABEL } from "../../../lib/base/model/shared_hosts.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { entriesOf } from "../../../lib/core/rollout/overlay.ts";
import { encodeJsonFile } from "../../../lib/core/store/json_file.ts";
import { ModelSink, wavesOf } from "../../core/rollout/site.ts";
import { CHECK, checked, HealthSite, NOTICED, plain } from "./site.ts";
import { HEALTH_STATE } from "../../../lib/core/store/state_file.ts";

const MANUAL = wavesOf([1, 2], { waves: { advance: "manual", hold: 0 } });
const PATH = `/store/${HEALTH_STATE.file}`;

Deno.test("health: a change reaches every wave, and keeps the rollout's bookkeeping", async () => {
  await using site = await HealthSite.start(MANUAL);
  await site.publish([checked("a", [1, 2])]);
  await site.publish([checked("a", [1, 2, 3])]);
  await site.clock.advance(1000);
  const before = site.rollout.status();
  assertEquals(site.phases, ["manual", "settled"]);
  await site.fail(2, 3);
  assertEquals([site.served("a", 1), site.served("a", 2)], [[1], [1]]);
  assertEquals(site.rollout.status(), before);
  for (const wave of [1, 2]) {
    const [given, served] = [site.rollout.of(wave)!, site.overlay.of(wave)!];
    assertEquals([served.snapshot.id, served.step], [given.snapshot.id, given.step]);
    assert(served.changedAt > given.changedAt);
  }
  await site.rollout.promote({});
  assertEquals(site.served("a", 2), [1]);
  await site.fail();
  assertEquals(site.served("a", 2), [1, 2, 3]);
  assertStrictEquals(site.overlay.of(2)!.snapshot, site.rollout.of(2)!.snapshot);
  assertEquals(site.disk.names("/store"), ["rollout"]);
});

Deno.test("health: a pin has its own checks, and the newest endpoints are known at its end", async () => {
  await using site = await HealthSite.start();
  const unchecked = await site.publish([plain("a", [1, 2])]);
  const old = await site.publish([checked("a", [1, 2])]);
  await site.publish([checked("a", [1, 3])]);
  await site.rollout.pin(old);
  await site.fail(2, 3);
  assertEquals(site.served("a"), [1]);
  await site.rollout.pin(unchecked);
  assertEquals(site.served("a"), [1, 2]);
  await site.rollout.unpin();
  assertEquals(site.served("a"), [1]);
});

Deno.test("health: a wave or a pin from before the check gets the newest results", async () => {
  await using site = await HealthSite.start(MANUAL);
  const unchecked = await site.publish([plain("a", [1, 2, 4])]);
  await site.publish([checked("a", [3, 2, 1])]);
  await site.fail(2, 3, 4);
  assertEquals([site.served("a", 1), site.served("a", 2)], [[1], [1, 4]]);
  await site.rollout.pin(unchecked);
  assertEquals([site.served("a", 1), site.checks.alerts()], [[1, 4], []]);
  await site.restart();
  assertEquals(site.served("a"), [1, 4]);
  await site.publish([plain("a", [3, 2, 1])]);
  assertEquals(site.served("a"), [1, 2, 4]);
});

Deno.test("health: a flapping endpoint that passes is preferred to a dead one", async () => {
  await using site = await HealthSite.start();
  await site.publish([checked("a", [1, 2])]);
  for (let flap = 0; flap < 4; flap++) {
    await site.fail(2);
    while (site.served("a")!.length < 2) await site.fail();
  }
  await site.fail(2);
  const logged = site.logged.length;
  await site.fail();
  assertEquals([site.served("a"), site.logged.length], [[1], logged]);
  await site.fail(1);
  assertEquals([site.served("a"), site.checks.alerts().length], [[2], 1]);
  await site.restart();
  assertEquals(site.served("a"), [2]);
  await site.fail(2);
  await site.fail(1, 2);
  assertEquals(site.served("a"), [1]);
});

Deno.test("health: a peer that rejects a parked service still gets its health", async () => {
  await using site = await HealthSite.start(wavesOf([1, 2]));
  const sink = new ModelSink(1, "strict");
  sink.strict = true;
  const run = async () => {
    for (let round = 0; round < 3; round++) {
      sink.follow(site.overlay);
      site.members = [sink.member];
      await site.clock.advance(1000);
    }
  };
  await site.publish([checked("a", [1, 2]), checked("b", [3, 4])]);
  await run();
  await site.publish([checked("a", [1, 2], { labels: { is: "bad" } }), checked("b", [3, 4])]);
  await run();
  const has = () => sink.had.at(-1)!.match(/(?<=127\.0\.0\.)\d/g)!.join("");
  for (const [dead, left] of [[[4], "123"], [[], "1234"], [[2], "134"], [[], "1234"]] as const) {
    await site.fail(...dead);
    await run();
    assertEquals([has(), site.phases], [left, ["stopped", "settled"]]);
  }
});

Deno.test("health: a burst is one push, and concerns only its services", async () => {
  await using site = await HealthSite.start();
  const others = Array.from({ length: 100 }, (_, n) => checked(`s${n}`, [1]));
  await site.publish([...others, checked("a", [1, 2]), checked("b", [1, 3])]);
  await site.clock.advance(NOTICED);
  Object.assign(site, { asked: [], pushes: 0 });
  await site.fail(2, 3);
  assertEquals([site.asked.sort(), site.pushes], [["default/a", "default/b"], 1]);
  assertEquals(
    entriesOf(site.overlay.of(1)!.snapshot).diff(entriesOf(site.newest)).changed.length,
    2,
  );
});

Deno.test("health: an edit of the service or its check does not bring an endpoint back", async () => {
  await using site = await HealthSite.start();
  await site.publish([checked("a", [1, 2])]);
  await site.fail(2);
  await site.publish([checked("a", [2, 1, 3], { healthCheck: { ...CHECK, interval: 2000 } })]);
  assertEquals(site.served("a"), [1]);
  await site.restart(); // before the new check and the new endpoint are saved
  assertEquals(site.served("a"), [1, 3]);
  await site.publish([plain("a", [1, 2])]);
  site.checks.dropRestored();
  await site.clock.advance(100);
  assertEquals([site.served("a"), site.disk.names("/store")], [[1, 2], []]);
  assertEquals(site.checks.report.summary(), undefined);
});

Deno.test("health: a crash right after any push resumes with that push", async () => {
  await using site = await HealthSite.start();
  await site.publish([checked("a", [1, 2, 3])]);
  const disks: [number[], typeof site.disk][] = [];
  site.overlay.subscribe(() => disks.push([site.served("a")!, site.disk.afterPowerLoss(() => 0)]));
  for (const dead of [[1], [1, 2], [1, 2, 3], [2], []]) await site.fail(...dead);
  assertEquals(disks.map(([served]) => served.join("")), ["23", "3", "13", "123"]);
  for (const [served, disk] of disks) {
    await site.restart(disk);
    assertEquals(site.served("a"), served);
  }
});

Deno.test("health: an unusable state file is reported, and the checks start afresh", async () => {
  const file = (format: number, json: string) =>
    Uint8Array.from(encodeJsonFile("pinnace-health", format, json).flatMap((part) => [...part]));
  const cases: [(bytes: Uint8Array) => Uint8Array, string[]][] = [
    [(bytes) => bytes.subarray(0, -5), ["store/damaged"]],
    [() => new Uint8Array(0), ["store/damaged"]],
    [() => file(2, "{}"), ["store/newer"]],
    [() => file(1, '{"unhealthy":[null,{"key":3}]}'), []],
  ];
  for (const [change, rules] of cases) {
    await using site = await HealthSite.start();
    await site.publish([checked("a", [1, 2])]);
    await site.fail(2);
    site.disk.corrupt(PATH, change);
    await site.restart();
    assertEquals([site.served("a"), site.file.findings().map(({ rule }) => rule)], [[1, 2], rules]);
    await site.fail(2);
    await site.restart();
    assertEquals(site.served("a"), [1]);
  }
});

Deno.test("health: a disk that fails or hangs does not stop a withdrawal", async () => {
  await using site = await HealthSite.start();
  await site.publish([checked("a", [1, 2, 3])]);
  site.disk.fault = () => {
    throw new Error("read-only file system");
  };
  await site.fail(2);
  assertEquals([site.served("a"), await site.file.check()], [[1, 3], false]);
  const hang = Promise.withResolvers<void>();
  site.disk.fault = () => hang.promise;
  await site.fail(3);
  assertEquals(site.served("a"), [1, 2]);
  hang.resolve();
  assert(await site.file.check());
  await site.restart();
  assertEquals(site.served("a"), [1, 2]);
});

Deno.test("health: a partition serves everything, with few alerts and log lines", async () => {
  await using site = await HealthSite.start();
  const all = Array.from({ length: 50 }, (_, n) => [2 * n + 1, 2 * n + 2]);
  await site.publish(all.map((ns, n) => checked(`s${n}`, ns)));
  await site.fail(...all.flat());
  assertStrictEquals(site.overlay.of(1)!.snapshot, site.newest);
  const alerts = site.checks.alerts();
  assertEquals([alerts.length, site.logged.length], [MAX_ALERTS + 1, 20]);
  assertMatch(
    alerts[0]!.message,
    /^default\/s\d+: no endpoint is healthy.*:80 is unhealthy: cannot connect/,
  );
  assertMatch(alerts.at(-1)!.message, /^30 more services/);
  const { unhealthy, withdrawn } = site.checks.report.summary()!;
  assertEquals([unhealthy, withdrawn], [100, 0]);
  await site.fail();
  assertEquals(site.checks.alerts(), []);
});

Deno.test("health: a receiver that is added later learns that a service has failed", async () => {
  await using site = await HealthSite.start();
  const labels = () => {
    const entry = entriesOf(site.overlay.of(1)!.snapshot).get("default/a")!;
    return decodeEntry(entry)!.entry.endpoints.map((one) => Object.keys(one.labels ?? {}));
  };
  const publishWith = (sinks) => {
    site.settings = { ...site.settings, sinks };
    return site.publish([checked("a", [1])]);
  };
  await publishWith([]);
  await site.fail(1);
  assertEquals(labels(), [[]]);
  await publishWith([{ name: "hq", address: "127.0.0.1:1", wave: 1, collections: [] }]);
  assertEquals(labels(), [[UNHEALTHY_LABEL]]);
  await publishWith([]);
  assertEquals(labels(), [[]]);
});
