import { assert, assertEquals } from "@std/assert";
import { EventLog } from "../../../lib/app/admin/events.ts";
import { eventSchema } from "../../../lib/app/admin/event_schema.ts";
import { type Cause, MAX_CAUSES, mergeCauses } from "../../../lib/base/model/cause.ts";
import { snapshotOf } from "../../core/snapshot/snapshots.ts";

const file = (name: string): Cause => ({ kind: "file", name, what: "changed" });

function bench(limit?: number) {
  let now = 1000;
  const events = new EventLog({ now: () => now, ...(limit === undefined ? {} : { limit }) });
  const publish = (entries: Readonly<Record<string, string>>, ...causes: Cause[]) =>
    events.published({ snapshot: snapshotOf(entries), changedAt: now, causes });
  return { events, publish, pass: (ms: number) => now += ms };
}

Deno.test("events: lists added, changed and removed resources", () => {
  const { events, publish } = bench();
  publish({ "a/1": "x", "a/2": "x" }, { kind: "start" });
  const event = publish({ "a/2": "y", "a/3": "x" }, file("shop.yaml"));
  assertEquals([event.seq, events.newest], [2, 2]);
  assertEquals(event.services, {
    added: { count: 1, names: ["a/3"] },
    changed: { count: 1, names: ["a/2"] },
    removed: { count: 1, names: ["a/1"] },
  });
  assertEquals(event.resources.changed.names, ["ServiceEntry/a/2"]);
  assertEquals(eventSchema.strict().parse(event), event);
  assertEquals(events.list().map(({ seq }) => seq), [2, 1]);
  assertEquals(events.list()[1]!.services.added, { count: 2, names: ["a/1", "a/2"] });
});

Deno.test("events: keeps merged causes up to the limit and counts the rest", () => {
  const { publish } = bench();
  let causes: readonly Cause[] = [];
  for (let i = 0; i < 250; i++) causes = mergeCauses(causes, [file(`${i % 120}.yaml`)]);
  const event = publish({ "a/1": "x" }, ...causes);
  assertEquals(event.causes.length, MAX_CAUSES + 1);
  assertEquals(event.causes[0], file("0.yaml"));
  assert(event.causes.at(-1)!.kind === "more");
  assertEquals(eventSchema.parse(event), event);
});

Deno.test("events: lists at most 50 names, counts all, and truncates long names", () => {
  const { publish } = bench();
  const many = Object.fromEntries(Array.from({ length: 3000 }, (_, i) => [`a/${i}`, "x"]));
  const event = publish(many, { kind: "source", name: "s".repeat(100_000) });
  assertEquals([event.services.added.count, event.services.added.names.length], [3000, 50]);
  assert(JSON.stringify(event).length < 10_000);
});

Deno.test("events: evicts the oldest events and ignores responses to them", () => {
  const { events, publish } = bench(3);
  for (let i = 0; i < 5; i++) publish({ "a/1": String(i) });
  assertEquals(events.list().map(({ seq }) => seq), [5, 4, 3]);
  assertEquals(events.list({ after: 4 }).map(({ seq }) => seq), [5]);
  assertEquals(events.list({ limit: 2 }).map(({ seq }) => seq), [5, 4]);
  assertEquals(events.list({ limit: 0 }), []);
  events.sent([1, 2]);
  events.answered([1, 2], "ack");
  for (const { answers } of events.list()) assertEquals([answers.acks, answers.pending], [0, 0]);
});

Deno.test("events: counts responses and measures the slowest from the time of the change", () => {
  const { events, publish, pass } = bench();
  publish({ "a/1": "x" });
  events.sent([1]);
  events.sent([1]);
  events.sent([1]);
  events.sent([1]);
  pass(20);
  events.answered([1], "ack");
  pass(50);
  events.answered([1], "nack");
  pass(100);
  events.answered([1], "lost");
  const [{ answers }] = events.list() as [ReturnType<typeof publish>];
  assertEquals(answers, { acks: 1, nacks: 1, lost: 1, pending: 1, slowestMs: 70 });
});

Deno.test("events: lists later events, optionally only those that changed a kind", () => {
  const { events, publish } = bench();
  publish({ "a/1": "x" });
  publish({ "a/1": "y" });
  publish({ "a/1": "y" }); // No resource changes.
  publish({ "a/1": "z" });
  assertEquals(events.since(1, "ServiceEntry"), [2, 4]);
  assertEquals(events.since(1, "Gateway"), []);
  assertEquals(events.since(1), [2, 3, 4]);
});

Deno.test("events: takes the timestamp before comparing snapshots", () => {
  const { events, pass } = bench();
  const slow = new Proxy(snapshotOf({ "a/1": "x" }), {
    get(snapshot, key) {
      pass(5);
      return Reflect.get(snapshot, key);
    },
  });
  assertEquals(Date.parse(events.published({ snapshot: slow, changedAt: 0 }).at), 1000);
});
