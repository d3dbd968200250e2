/** When `ping --from` tries again. */
import { assertEquals, assertMatch } from "@std/assert";
import { untilAgreed } from "../../../../../lib/app/cli/ping/caller/caller.ts";
import { CallerError } from "../../../../../lib/app/cli/ping/caller/caller_error.ts";
import { pingReport } from "../../../../../lib/app/daemon/ping/report.ts";
import { isInStages } from "../../../../../lib/app/daemon/ping/stages.ts";
import {
  type CheckStep,
  failed,
  ok,
  warning,
} from "../../../../../lib/core/plugin/diagnosis/step.ts";
import { failureOf } from "../rig.ts";

const TIMEOUT = 15_000;
const AGREES = ok("caller", "it agrees");
const DIFFERS = failed("caller", "it differs", "wait");

/** Both functions get the time since the start, in milliseconds. */
async function run(
  compare: (time: number) => CheckStep,
  editAt: (time: number) => string | undefined = () => undefined,
  followTime = 0,
  stepsAt: (time: number) => CheckStep[] = () => [ok("delivery", "")],
) {
  let time = 0;
  const clock = { now: () => time, sleep: (ms: number) => Promise.resolve(void (time += ms)) };
  const endpoint = { site: "fra", servicePort: 80, address: "a", port: 1, detail: "" };
  const endpoints = [{ ...endpoint, status: "ok" }];
  const follow = () => {
    time += followTime;
    const base = pingReport({ service: "a/b", steps: stepsAt(time), endpoints });
    return Promise.resolve({ ...base, served: {}, edit: editAt(time) });
  };
  const reader = { name: "web/app", observed: [], compare: () => Promise.resolve([compare(time)]) };
  const notices: string[] = [];
  const onWait = (notice: string) => Promise.resolve(void notices.push(notice));
  const ping = { timeout: TIMEOUT, follow, onWait, waitRemedy: "run status --wait" };
  const report = await untilAgreed(ping, reader, clock, new AbortController().signal);
  return { report, time, notices };
}

Deno.test("ping --from: waits for an edit, and fails if a difference remains", async () => {
  const prompt = await run(() => AGREES);
  assertEquals(prompt.time, 0);
  assertEquals(prompt.report.steps.map(({ step }) => step), ["delivery", "caller", "endpoint"]);
  assertEquals("served" in prompt.report, false);
  assertEquals((await run((time) => time < 14_500 ? DIFFERS : AGREES)).report.ok, true);

  const { report, time } = await run(() => DIFFERS);
  assertEquals([report.result, failureOf(report)], ["failed", "caller: it differs; wait"]);
  assertEquals(Math.ceil(time / 1000), TIMEOUT / 1000);
});

Deno.test("ping --from: waits for no edit while every site is disconnected", async () => {
  const away = warning("site", "fra declares it, but is disconnected", "start its edge");
  const waits = async (...sites: CheckStep[]) =>
    (await run(() => DIFFERS, undefined, 0, () => sites)).time > 0;
  assertEquals([await waits(away), await waits(away, ok("site", "ams"))], [false, true]);
  assertEquals(await waits({ ...away, status: "failed" }), false);
});

Deno.test("ping --from: does not pass while an edit is in stages", async () => {
  const ended = await run(() => AGREES, (time) => time < 5000 ? "staged" : undefined);
  assertEquals([ended.report.ok, ended.time >= 5000], [true, true]);
  const { report } = await run(() => AGREES, () => "staged");
  assertMatch(failureOf(report), /^caller: .* still in stages.*; run status --wait$/);
  const differing = await run(() => DIFFERS, () => "staged");
  assertEquals(differing.report.steps, report.steps);
  const unloaded = await run(() => AGREES, () => "unloaded");
  assertEquals([unloaded.report.ok, unloaded.time > 10_000], [true, true]);
});

Deno.test("ping --from: says once what it waits for, unless the wait is short", async () => {
  assertEquals((await run((time) => time < 1500 ? DIFFERS : AGREES)).notices, []);
  const { notices } = await run(() => DIFFERS, (time) => time < 5000 ? "staged" : undefined);
  assertEquals(notices, [
    "Trying again for up to 14s, because an edit of the service is still in stages.",
    "Trying again for up to 10s, in case an edit is on its way: it differs.",
  ]);
});

Deno.test("ping --from: says if it was too slow to confirm a difference", async () => {
  const statuses = async (step: CheckStep, followTime: number) => {
    const { report } = await run(() => step, undefined, followTime);
    return report.steps.filter((one) => one.step === "caller").map(({ status }) => status);
  };
  assertEquals(await statuses(DIFFERS, 6000), ["failed", "unverified"]);
  assertEquals(await statuses(DIFFERS, 1000), ["failed"]);
  assertEquals(await statuses(AGREES, 6000), ["ok"]);
});

Deno.test("ping --from: stops at an error, and keeps a difference past the timeout", async () => {
  const fail = (error: Error): never => {
    throw error;
  };
  const denied = await run(() => fail(new CallerError("forbidden", "ask")));
  assertEquals([failureOf(denied.report), denied.time], ["caller: forbidden; ask", 0]);
  const late = new DOMException("late", "TimeoutError");
  assertMatch(failureOf((await run(() => fail(late))).report), /web\/app could not be read in/);
  const cut = await run((time) => time === 0 ? DIFFERS : fail(late));
  assertEquals(failureOf(cut.report), "caller: it differs; wait");
});

Deno.test("ping --from: a quiet moment does not undo the finding that requests fail", async () => {
  const failing = { ...failed("caller", "they fail", "look"), isFinal: true };
  const { report, time } = await run((time) => time === 0 ? failing : AGREES);
  assertEquals([time, report.steps[1]], [0, failed("caller", "they fail", "look")]);
});

Deno.test("ping --from: never passes a newer answer with an older reading of the proxy", async () => {
  const compare = (time: number): CheckStep => {
    if (time > 0) throw new DOMException("late", "TimeoutError");
    return AGREES;
  };
  const stepsAt = (time: number) => time === 0 ? [failed("delivery", "blocked", "ask")] : [];
  const { report } = await run(compare, undefined, 0, stepsAt);
  assertEquals(failureOf(report), "delivery: blocked; ask");
});

Deno.test("ping --from: a difference that an earlier step explains has no remedy", async () => {
  const remediesAfter = async (first: CheckStep) => {
    const effect = { ...DIFFERS, mayBeEffect: true };
    const { report } = await run(() => effect, undefined, 0, () => [first]);
    return report.steps.flatMap(({ remedy }) => remedy ?? []);
  };
  assertEquals(await remediesAfter(failed("site", "stopped", "start it")), ["start it"]);
  assertEquals(await remediesAfter(ok("site", "connected")), ["wait"]);
});

Deno.test("ping --from: only the stages of the service itself count", () => {
  const service = { name: "pay", namespace: "shop", hosts: ["pay.example"] };
  const rules = [{ kind: "VirtualService", name: "web/own", spec: { hosts: ["pay.example"] } }];
  const counts = (kind: string, name: string, code = "staged") =>
    isInStages({ service, rules }, [{ blocks: { listed: [{ kind, name, code }] } }]);
  assertEquals(counts("ServiceEntry", "shop/pay"), true);
  assertEquals(counts("DestinationRule", "shop/pay-host-2"), true);
  assertEquals(counts("VirtualService", "web/own"), true);
  assertEquals(counts("ServiceEntry", "shop/pay", "rejected"), false);
  assertEquals(counts("ServiceEntry", "shop/other"), false);
  assertEquals(counts("ServiceEntry", "web/pay"), false);
  assertEquals(counts("WorkloadEntry", "shop/pay"), false);
});
