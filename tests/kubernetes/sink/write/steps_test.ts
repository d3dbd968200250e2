import { assertEquals } from "@std/assert";
import { problem, RULES } from "../../../../lib/kubernetes/sink/findings.ts";
import { ObjectIndex } from "../../../../lib/kubernetes/sink/live/object_index.ts";
import { firstPhase } from "../../../../lib/kubernetes/sink/order/phases.ts";
import type { ClusterPlan } from "../../../../lib/kubernetes/sink/plan/plan.ts";
import { type Change, Retries } from "../../../../lib/kubernetes/sink/write/retries.ts";
import { scopesOf } from "../../../../lib/kubernetes/sink/live/scopes.ts";
import { withStaleMarks } from "../../../../lib/kubernetes/sink/order/stale_endpoints.ts";
import { Steps } from "../../../../lib/kubernetes/sink/write/steps.ts";
import type { Failure } from "../../../../lib/kubernetes/sink/write/writer.ts";
import { desiredOf, entry, handMade, names, planOf, remote, stored } from "../objects.ts";

const CREATE: Change = { kind: "ServiceEntry", name: "shop/a", verb: "create", target: "v1" };

function failure(type: Failure["type"]): Failure {
  return { type, problem: problem(RULES.rejected, CREATE, type, "") };
}

const NO_WORKLOADS = {
  desired: new Map(),
  objects: new ObjectIndex(),
  steps: [],
  problems: [],
  inlineOf: (entry) => entry,
};

function stepsOf(plan: ClusterPlan, retries = new Retries()): Steps {
  return new Steps({
    plan,
    review: { hold: undefined, removable: plan.orphans, problems: [] },
    workloads: NO_WORKLOADS,
    unwatched: [],
    progress: { retries, running: new Map(), tested: new WeakSet(), unchangedBy: new WeakMap() },
    time: 0,
  });
}

Deno.test("steps: routes are written last and deleted first", () => {
  const plan = planOf([entry("shop/a"), entry("shop/b")], []);
  const writes = [{ ...plan.writes[0]!, kind: "VirtualService" }, plan.writes[1]!];
  assertEquals(names(firstPhase(stepsOf({ ...plan, writes }).ready())), ["shop/b"]);
  const orphans = [stored(entry("shop/a")), { ...stored(entry("shop/b")), kind: "VirtualService" }];
  assertEquals(names(firstPhase(stepsOf({ ...plan, writes: [], orphans }).ready())), ["shop/b"]);
});

Deno.test("steps: a removed object stays while its replacement is rejected", () => {
  const plan = planOf(
    [entry("shop/new", { hosts: ["old.example.org"] })],
    [stored(entry("shop/old"))],
  );
  const retries = new Retries();
  retries.record(stepsOf(plan).ready()[0]!, failure("rejected"), 0);
  const steps = stepsOf(plan, retries);
  const { problems, blocked } = steps.outcome();
  assertEquals([steps.ready(), steps.nextDue, names(blocked)], [[], 500, ["shop/new", "shop/old"]]);
  assertEquals(problems.map(({ rule }) => rule), [
    "kubernetes/rejected",
    "kubernetes/removal-deferred",
  ]);
});

Deno.test("steps: a name conflict keeps only the removed entry with the same host", () => {
  const renamed = entry("shop/taken", { hosts: ["old.example.org"] });
  const live = [
    stored(entry("shop/old")),
    stored(entry("shop/gone")),
    handMade(entry("shop/taken")),
  ];
  assertEquals(names(stepsOf(planOf([renamed], live)).ready()), ["shop/gone"]);
});

Deno.test("steps: invalid metadata blocks nothing but the removal of the same host", () => {
  const old = entry("shop/old");
  for (
    const invalid of [
      remote(old, "shop/old.DEFAULT-GROUP.public"),
      remote(old, "../new"),
      remote(old, "shop/new", { labels: { methods: "a,b" } }),
      remote(old, "shop/new", { annotations: { "a b": "" } }),
    ]
  ) {
    const [other, live] = [entry("shop/other"), [stored(old), stored(entry("shop/gone"))]];
    assertEquals([...scopesOf(desiredOf([invalid, other])).keys()], ["ServiceEntry/shop"]);
    assertEquals(names(firstPhase(stepsOf(planOf([invalid, other], live)).ready())), [
      "shop/other",
    ]);
    const steps = stepsOf(planOf([invalid, other], [...live, stored(other)]));
    assertEquals(names(steps.ready()), ["shop/gone"]);
    assertEquals(steps.outcome().problems.map(({ rule }) => rule), [
      "kubernetes/invalid-metadata",
      "kubernetes/removal-deferred",
    ]);
  }
});

Deno.test("steps: a rejected entry gets all new endpoints, or else as many as are accepted", () => {
  const at = (...hosts) => ({ endpoints: hosts.map((host) => ({ address: `192.0.2.${host}` })) });
  const plan = planOf(
    [entry("shop/a", at(1, 3, 4), { bad: "yes" })],
    [stored(entry("shop/a", at(1, 2)))],
  );
  const retries = new Retries();
  const tried = [];
  while (stepsOf(plan, retries).ready().length > 0) {
    const [step] = stepsOf(plan, retries).ready();
    tried.push(step.endpoints?.map(({ address }) => address.at(-1)).join("") ?? "whole");
    retries.record(step, failure("rejected"), 0);
  }
  assertEquals(tried, ["whole", "134", "1", "13", "14"]);
  const { blocked } = stepsOf(plan, retries).outcome();
  assertEquals(withStaleMarks(blocked, { plan, workloads: NO_WORKLOADS })[0].staleEndpoints, true);
});

Deno.test("steps: an entry beyond the CRD's limit gets the endpoints that fit in one write", () => {
  const all = Array.from({ length: 4200 }, (_, at) => ({ address: `10.0.${at >> 8}.${at % 256}` }));
  const desired = entry("shop/a", { endpoints: all });
  const afterRefusal = (endpoints: readonly object[]) => {
    const plan = planOf([desired], [stored(entry("shop/a", { endpoints }))]);
    const retries = new Retries();
    retries.record(stepsOf(plan).ready()[0]!, failure("rejected"), 0);
    return stepsOf(plan, retries);
  };
  const fitting = [...all.slice(0, 4094), ...all.slice(-2)];
  assertEquals(afterRefusal(all.slice(-2)).ready()[0]!.endpoints, fitting);
  const full = afterRefusal(fitting);
  assertEquals([full.ready(), names(full.outcome().blocked)], [[], ["shop/a"]]);
});

Deno.test("steps: the entry that takes over a host is tested before the other gives it up", () => {
  const old = entry("shop/a", { hosts: ["a.example.org", "b.example.org"] });
  const steps = stepsOf(planOf([entry("shop/a"), entry("shop/b")], [stored(old)]));
  assertEquals(firstPhase(steps.ready()).map(({ name, isDryRun }) => [name, isDryRun]), [[
    "shop/b",
    true,
  ]]);
});

Deno.test("retries: the delay grows to 10 s, and new content is tried at once", () => {
  const retries = new Retries();
  const delays = [];
  for (let now = 0; delays.length < 7; now += delays.at(-1)!) {
    retries.record(CREATE, failure("rejected"), now);
    delays.push(retries.dueAt(CREATE) - now);
  }
  assertEquals(delays, [500, 1000, 2000, 4000, 8000, 10_000, 10_000]);
  assertEquals(retries.dueAt({ ...CREATE, target: "v2" }), -Infinity);
});

Deno.test("retries: a failure of a scope delays that verb for all its objects", () => {
  const retries = new Retries();
  for (const name of ["shop/a", "shop/b"]) retries.record({ ...CREATE, name }, failure("scope"), 0);
  const dueAt = (change: Partial<Change>) => retries.dueAt({ ...CREATE, ...change });
  assertEquals(
    [dueAt({ name: "shop/c" }), dueAt({ name: "lab/a" }), dueAt({ verb: "delete" })],
    [500, -Infinity, -Infinity],
  );
  retries.record(CREATE, undefined, 500);
  assertEquals(dueAt({ name: "shop/c" }), -Infinity);
});

Deno.test("retries: a server error is reported only if it persists", () => {
  const retries = new Retries();
  const reported = [0, 1, 2, 3].map((second) => {
    retries.record(CREATE, failure("transient"), 1000 * second);
    return retries.problemOf(CREATE) !== undefined;
  });
  assertEquals(reported, [false, false, false, true]);
});

Deno.test("retries: constant drift is slowed and reported, but occasional drift is not", () => {
  for (
    const [interval, rule] of [[1000, "kubernetes/other-writer"], [60_000, undefined]] as const
  ) {
    const retries = new Retries();
    for (let count = 0; count < 10; count++) retries.record(CREATE, undefined, count * interval);
    assertEquals(
      [retries.problemOf(CREATE)?.rule, retries.dueAt(CREATE) > 0],
      [rule, rule !== undefined],
    );
  }
});
