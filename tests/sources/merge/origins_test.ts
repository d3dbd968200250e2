/**
 * Tests that a snapshot records the source of each resource, and that this restores ownership after
 * a restart.
 */
import { assertEquals, assertStrictEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import type { MergeMode } from "../../../lib/base/model/settings.ts";
import { limitToNames } from "../../../lib/sources/ingest/limit_set.ts";
import { Origins, servedBySource } from "../../../lib/sources/merge/origins.ts";
import { Union } from "../../../lib/sources/merge/union.ts";
import { entries, entry } from "./entries.ts";
import { runs } from "../../scale.ts";
import type { Collections } from "../../../lib/core/snapshot/collection.ts";

/** Returns the source of each served resource, except local ones. */
function owners(origins: Collections): Record<string, string> {
  const all = [...origins.values()].flatMap((collection) => [...collection]);
  return Object.fromEntries(all.map(({ name, version }) => [name, version]));
}

Deno.test("origins: tracks the source of each resource and omits local ones", () => {
  const union = new Union({ merge: "refuse" });
  const origins = new Origins(union);
  const now = () => owners(origins.current());
  union.set("", entries(entry("own/o")));
  union.set("edge", entries(entry("e/a"), entry("e/b")));
  assertEquals(now(), { "e/a": "edge", "e/b": "edge" });
  union.set("other", entries(entry("e/a", { hosts: ["another.example.com"] }), entry("o/z")));
  assertEquals(now(), { "e/a": "edge", "e/b": "edge", "o/z": "other" });
  union.set("edge", entries(entry("e/b")));
  assertEquals(now(), { "e/a": "other", "e/b": "edge", "o/z": "other" });
  union.set("", entries(entry("own/o"), entry("e/b", { hosts: ["mine.example.com"] })));
  assertEquals(now(), { "e/a": "other", "o/z": "other" });
  const before = origins.current();
  assertStrictEquals(origins.current(), before, "nothing changed");
});

Deno.test("origins: recovers each source's served resources from a snapshot", () => {
  const union = new Union({ merge: "refuse" });
  union.set("", entries(entry("own/o")));
  union.set("edge", entries(entry("e/a"), entry("e/b")));
  union.set("other", entries(entry("e/a", { hosts: ["another.example.com"] }), entry("o/z")));
  const found = servedBySource(union.collections, new Origins(union).current());
  const names = [...found].map(([source, kinds]) =>
    `${source}: ${Array.from(kinds.get("ServiceEntry")!, ({ name }) => name).join(" ")}`
  );
  assertEquals(names.sort(), ["edge: e/a e/b", "other: o/z"]);
});

/** Schedules per test. For more, set `TEST_FULL=1 MODEL_RUNS=20000`. */
const RUNS = Number(Deno.env.get("MODEL_RUNS") ?? 300);

const PARTS = ["", "a", "b", "c"];

const step = fc.record({
  part: fc.constantFrom(...PARTS),
  gives: fc.option(fc.uniqueArray(
    fc.record({
      name: fc.constantFrom("n/v", "n/w", "n/x", "n/y"),
      hosts: fc.uniqueArray(fc.constantFrom("h1.example", "h2.example", "h3.example"), {
        minLength: 1,
        maxLength: 2,
      }),
      address: fc.constantFrom("10.0.0.1", "10.0.0.2"),
    }),
    { maxLength: 4, selector: ({ name }) => name },
  )),
});

for (const merge of ["refuse", "endpoints"] satisfies MergeMode[]) {
  Deno.test(`origins: a restart in any order preserves ownership (${merge})`, async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 20 }),
        fc.shuffledSubarray(PARTS.slice(1), {
          minLength: 3,
        }),
        (steps, order) => {
          const union = new Union({ merge });
          const origins = new Origins(union);
          const parts = new Map<string, Collections>();
          for (const { part, gives } of steps) {
            const given = gives?.map(({ name, hosts, address }) =>
              entry(name, { hosts, endpoints: [{ address }] })
            );
            const collections = given && entries(...given);
            if (collections === undefined) parts.delete(part);
            else parts.set(part, collections);
            union.set(part, collections ?? (part === "" ? entries() : undefined));
            origins.current();
          }
          const before = owners(origins.current());
          const bySource = servedBySource(union.collections, origins.current());
          const again = new Union({ merge, served: union.collections });
          again.set("", parts.get("") ?? entries());
          const there = order.filter((part) => parts.has(part));
          for (const part of there) {
            again.set(part, limitToNames(parts.get(part)!, bySource.get(part) ?? new Map()));
          }
          for (const part of there) again.set(part, parts.get(part)!);
          again.finishRestore();
          const after = owners(new Origins(again).current());
          assertEquals({ ...after, ...before }, after);
        },
      ),
      runs(RUNS),
    );
  });
}
