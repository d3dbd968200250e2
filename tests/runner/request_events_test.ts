/** Checks the table and the decisions of `interop/requests_test.ts`, which needs a Kubernetes node. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { EVENTS } from "../interop/requests/events.ts";
import { fullPlan, namedPlan, nameOf } from "../interop/requests/plan.ts";
import { forbidden, type Request, timeline, type Window } from "../interop/requests/verdict.ts";
import { SEED } from "../seed.ts";
import { ROOT } from "../source_files.ts";

const NAMES: string[] = EVENTS.map(({ name }) => name);

const WINDOW: Window = { hosts: ["fra"], from: 10, to: 20, atMost: Infinity, cutsOpen: false };

function failure(sent: number, ended: number = sent): Request {
  return { host: "fra", takes: 0, sent, ended, error: "503" };
}

Deno.test("request events: the manual's table agrees with the test's", () => {
  const sections = Deno.readTextFileSync(`${ROOT}/docs/reference/tunnel.md`).split(/^## /m);
  const lines = sections.find((text) => text.startsWith("Failures\n"))!.match(/^\|.*/gm)!;
  const documented = lines.slice(2).map((line) => {
    const [, name, open, requests] = line.split(/ *\| */);
    return [name, open!.startsWith("Stay open"), /none fail/i.test(requests!)];
  });
  assertEquals(
    documented,
    EVENTS.map((one) => [one.name, !("mayCut" in one), !("mayFail" in one)]),
  );
});

Deno.test("request events: the full plan has every event, and pairs that follow the seed", () => {
  const plan = fullPlan(SEED);
  assertEquals(plan.filter(({ length }) => length === 1).map(nameOf), NAMES);
  assert(
    plan.findLastIndex(({ length }) => length === 2) < plan.findIndex(([one]) => one!.isFinal),
  );
  assertEquals(fullPlan(SEED), plan);
  assert(fullPlan(SEED + 1).map(nameOf).join() !== plan.map(nameOf).join());
});

Deno.test("request events: any plan can be repeated by its names", () => {
  const plan = fullPlan(SEED);
  assertEquals(namedPlan(plan.map(nameOf).join(", ")), plan);
  assertThrows(() => namedPlan("Pod"), Error, 'no event "Pod"');
});

Deno.test("request events: an allowance is bounded by time, host and count", () => {
  const outside: Request[] = [failure(9), failure(21), { ...failure(15), host: "ams" }];
  assertEquals(forbidden([...outside, failure(10), failure(20, 25)], [WINDOW]), outside);
  assertEquals(forbidden([failure(11), failure(12)], [{ ...WINDOW, atMost: 1 }]), [failure(12)]);
});

Deno.test("request events: a request in flight may fail only if connections may end", () => {
  assertEquals(forbidden([failure(5, 12)], [WINDOW]), [failure(5, 12)]);
  assertEquals(forbidden([failure(5, 12)], [{ ...WINDOW, cutsOpen: true }]), []);
});

Deno.test("request events: the timeline joins like failures", () => {
  const failed = [failure(11), failure(19), failure(20), failure(21)];
  assertEquals(timeline(failed, forbidden(failed, [WINDOW]), 10), [
    "1.0 to 1.0 s, fra, allowed: 1 × 503",
    "9.0 to 10.0 s, fra, allowed: 2 × 503",
    "11.0 to 11.0 s, fra, NOT ALLOWED: 1 × 503",
  ]);
});
